"""The fence device of a host, as the user describes it.

Secrets are in files of the user's, never in a specification.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final

from .. import limits
from ..errors import shown

# What a device calls the host is one of these parameters.
TARGETS: Final = ("plug", "port")

# Secrets, and the key that names a file of theirs, empty if agents take them in no other way.  Definition
# files of earlier releases have `community`, which `community-file` keeps out of the cluster's configuration.
_SECRETS: Final[Mapping[str, str]] = {
    "password": "password-file",
    "passwd": "password-file",
    "snmp_priv_passwd": "snmp-priv-passwd-file",
    "token": "token-file",
    "access_key": "",
    "secret_key": "",
    "apikey": "",
    "hexadecimal_kg": "",
}
_READABLE: Final = (
    "is a secret, and would be readable in the cluster's configuration:"
    " use an agent that reads it from a file"
)
# Agents that prove nothing, close a disk or a switch's port instead of cutting power, or need what is not
# set up here.
NOT_POWER: Final = frozenset(
    f"fence_{name}"
    for name in (
        *("ack_manual", "dummy", "heuristics_ping", "kdump", "crosslink", "compute", "evacuate"),
        *("brocade", "cisco_mds", "ifmib", "sanbox2", "scsi", "mpath", "sbd"),
    )
)


@dataclass(frozen=True, kw_only=True)
class Fence:
    """The device that cuts a host's power.

    agent       the name of its program in /usr/sbin: `fence_ipmilan`
    parameters  the agent's parameters, by its own names; `plug` or `port`: the device's name for the host
    files       secrets, as paths of files here, by the key that names each: `password_file`
    """

    agent: str
    parameters: Mapping[str, str] = field(default_factory=dict)
    files: Mapping[str, str] = field(default_factory=dict)

    @property
    def target(self) -> str:
        """The device's name for the host; empty if the device controls one host alone."""
        return next((self.parameters[name] for name in TARGETS if self.parameters.get(name)), "")


def fence_of(given: Mapping[str, str]) -> Fence:
    """The device that the keys and values of a definition describe."""
    parameters = {}
    files = {}
    for key, value in given.items():
        name = key.replace("-", "_")
        if name.endswith("_file") and name != "debug_file":
            files[name] = value
        else:
            parameters[name] = value
    agent = parameters.pop("agent", "")
    return Fence(agent=agent, parameters=parameters, files=files)


def fence_problems(fence: Fence) -> Iterator[tuple[str, str]]:
    """The problems of a fence device that can be found without its agent: each key, and a sentence."""
    if not re.fullmatch(r"fence_[A-Za-z0-9_]{1,40}", fence.agent):
        wanted = "fence needs the name of an agent, such as 'agent: fence_ipmilan'"
        yield "agent", f"{wanted}, got {shown(fence.agent)}"
    elif fence.agent in NOT_POWER:
        text = "does not power off a host, or cannot prove it: use the agent of a power switch"
        yield "agent", f"{fence.agent} {text}, such as fence_ipmilan or fence_redfish"
    if all(fence.parameters.get(name) for name in TARGETS):
        yield "plug", "plug and port are two names of one parameter: leave one out"
    for name, value in fence.parameters.items():
        if text := _parameter_problem(name, value):
            yield name, text
    for name, path in fence.files.items():
        if not path or not limits.is_path(path):
            yield name, f"{name.replace('_', '-')} must be the path of a file, got {shown(path)}"


def definition_problems(fence: Fence) -> Iterator[tuple[str, str]]:
    """The further problems of a definition.  Saved specifications may have these, and must still open."""
    if "api_token" in fence.parameters:
        yield "api_token", f"api-token {_READABLE}"


def _parameter_problem(name: str, value: str) -> str:
    """Why an agent cannot have that parameter; empty if it can."""
    key = name.replace("_", "-")
    problem = ""
    if not re.fullmatch(r"[A-Za-z][A-Za-z0-9_]{0,63}", name):
        problem = f"{shown(key)} cannot be a parameter of an agent"
    elif re.fullmatch(r"action|nodename|nodeid|pcmk_.*|debug|debug_file", name):
        # The last two would write passwords to a log.
        problem = f"{key} is set by the cluster itself: leave it out"
    elif file := _SECRETS.get(name):
        problem = f"{key} is a secret: write it to a file with mode 0600, and name the file: '{file}: PATH'"
    elif name in _SECRETS:
        problem = f"{key} {_READABLE}"
    elif name == "method" and value == "cycle":
        problem = "method must be onoff: with cycle the agent reports success before the host is off"
    elif not value.isascii() or not value.isprintable() or not 0 < len(value) <= 1000:
        problem = f"{key} must be 1 to 1000 printable characters of ASCII, got {shown(value)}"
    elif name in TARGETS and not re.fullmatch(r"[^\s:;=,\\]{1,200}", value):  # separators in pcmk_host_map
        wanted = "must be a name without blanks and without the characters : ; = , \\"
        problem = f"{key} {wanted}, got {shown(value)}"
    return problem
