"""Whether this node can reach the Puppet master, and its agent works."""

import socket

from ... import files, master
from ...shared.contract import PUPPET_FAILURE
from ...shared.messages import Danger

TIMEOUT = 5  # seconds
FAILURE = PUPPET_FAILURE


def dangers(node: str) -> list[Danger]:
    """There are none while the node is no agent yet."""
    settings = master.agent_settings()
    if settings is None:
        return []
    reason = silence(settings["server"], master.PORT)
    if not reason:
        return _failures(node)
    text = (
        f"{node} cannot reach the Puppet master ({settings['server']}:{master.PORT}: {reason}), so it gets no"
        " new packages, users or files"
    )
    return [Danger("master", "puppet", node, text)]


def _failures(node: str) -> list[Danger]:
    error = files.read_text(FAILURE).strip()
    text = f"the Puppet agent of {node} fails, so it gets no new packages, users or files: {error}"
    return [Danger("agent", node, node, text)] if error else []


def silence(host: str, port: int) -> str:
    """Why a server does not respond; empty if it does.

    The kernel also accepts connections for a server that hangs, but only the server closes them.  TLS would
    prove no more, and cost the monitor much memory.
    """
    try:
        with socket.create_connection((host, port), TIMEOUT) as connection:
            connection.shutdown(socket.SHUT_WR)
            connection.recv(1)
    except ConnectionResetError:
        pass
    except OSError as error:
        return error.strerror or str(error)
    return ""
