"""Agents in place of a command line, with their parameters: `ocf:heartbeat:nfsserver nfs_ip=10.0.3.50`.

`systemd:UNIT` is a unit of the nodes.  Pacemaker runs either directly, as it would for any other tool.
"""

import re
from collections import Counter

from ...node.shared import words
from ..errors import shown
from ..printable import is_printable

_AGENT = re.compile(r"ocf:[A-Za-z0-9_-]+:[A-Za-z0-9_.-]+|systemd:[A-Za-z0-9:_.@-]+")
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_-]*")
# Parts of the names of parameters whose values are not shown.
_SECRET = re.compile("passw|secret|token", re.IGNORECASE)


def agent_of(command: str) -> str:
    """The agent that a service has in place of a command line; empty if it has a command line."""
    return command.split(maxsplit=1)[0] if command.startswith(("ocf:", "systemd:")) else ""


def parameters(command: str) -> dict[str, str]:
    """The parameters of an agent, by name."""
    pairs = (word.partition("=") for word in words.split(command)[1:])
    return {name: value for name, _, value in pairs}


def written(agent: str, values: dict[str, str]) -> str:
    """An agent and its parameters as one text."""
    return words.join([agent, *(f"{name}={value}" for name, value in values.items())])


def visible(command: str) -> str:
    """The same text without the values of secret parameters."""
    if not agent_of(command) or not _SECRET.search(command):
        return command
    values = {name: "…" if _SECRET.search(name) else value for name, value in parameters(command).items()}
    return written(agent_of(command), values)


def problems(command: str) -> list[str]:
    """Why a text is not an agent with parameters; whether the nodes have it is not checked."""
    agent, *rest = words.split(command)
    if not _AGENT.fullmatch(agent):
        return [f"must name an agent as ocf:PROVIDER:NAME or systemd:UNIT, got {shown(agent)}"]
    if agent.startswith("ocf:sirikata:"):
        return [f"must not be {agent}, which runs what service.add and postgresql.add define"]
    names = [word.partition("=")[0] for word in rest]
    if agent.startswith("systemd:") and names:
        return [f"gives parameters to {agent}, but units have none"]

    texts = [f"expects KEY=VALUE after the agent, got {shown(word)}" for word in rest if "=" not in word]
    for name in names:
        if not _NAME.fullmatch(name):
            texts.append(f"has an invalid name of a parameter: {shown(name)}")
    for name, count in Counter(names).items():
        if count > 1:
            texts.append(f"sets {name} {count} times: keep one")
    for name, word in zip(names, rest, strict=True):
        if not is_printable(word):
            texts.append(f"sets {name} to a text with characters beyond printable ASCII")
    return texts
