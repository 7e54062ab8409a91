"""redis.drain ID: takes the route from this node's server, once its monitor has ended.

A worker of Celery takes a job on one connection, and records it as unacknowledged on another.  If both closed
at once, a job between those steps would be lost.  So the connections that take jobs are closed first.
"""

import re
import time
from contextlib import suppress

from ..proxy import copies
from . import client
from .client import Client, Unavailable
from .member import Member

# A line of CLIENT LIST whose last command is a blocking pop.
_CONSUMER = re.compile(r"^id=(\d+) .* cmd=(?:b[lr]pop|b[lz]mpop|bzpopm(?:in|ax)) ", re.MULTILINE)
_LONGEST_PAUSE = 1000  # milliseconds


def close_consumers(server: Client) -> bool:
    """Close the connections that take jobs.  Returns whether there were any.  Raises Unavailable."""
    # Otherwise, a reply with a job could be dropped with its connection.
    server.call("CLIENT", "PAUSE", str(_LONGEST_PAUSE), "WRITE")
    consumers = _CONSUMER.findall(server.call("CLIENT", "LIST"))
    for consumer in consumers:
        server.call("CLIENT", "KILL", "ID", consumer)
    server.call("CLIENT", "UNPAUSE")
    return bool(consumers)


def main(arguments: list[str]) -> int:
    [redis_id] = arguments
    had_clients = copies.is_served(redis_id)
    copies.end(redis_id)

    member = Member.load(redis_id)
    with suppress(Unavailable):
        if had_clients and close_consumers(client.server(member, member.host)):
            # The proxies close the other connections after about this time.
            time.sleep(copies.NOTICE_TIME)
    return 0
