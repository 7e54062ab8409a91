"""Lets the servers of a Redis work together while they restart, one at a time, with other passwords."""

from .. import files
from ..actions import Failure
from . import client, member
from .member import Member


def add(redis_id: str, configuration: str) -> None:
    """Give this node's server, if it runs, the logins of that new text of its server.conf.  Raises Failure.

    It also keeps the passwords that it has, since its monitor and the Sentinels use them until they restart.
    """
    commands = _commands(configuration)
    present = _commands(files.read_text(f"{member.ETC}/{redis_id}/server.conf"))
    if redis_id not in member.ids() or commands == present:
        return

    own = Member.load(redis_id)
    server = client.server(own, own.host)
    try:
        for command in commands:
            server.call(*command)
    except client.Unavailable as error:
        if not isinstance(error.__cause__, ConnectionRefusedError):
            raise Failure(f"the server of {redis_id} does not take its new passwords: {error}") from error


def _commands(configuration: str) -> list[list[str]]:
    commands = []
    for line in configuration.splitlines():
        name, *values = line.split(" ")
        if name == "user":
            commands.append(["ACL", "SETUSER", *values])
        elif name in ("masteruser", "masterauth"):
            commands.append(["CONFIG", "SET", name, *values])
    return commands
