"""The fence devices of a cluster's hosts, from their definition, and the secrets of these devices.

The content of files with secrets goes to a file on every node, and the agent is given that file, or a command
that prints it: Pacemaker's configuration holds no secret.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from ....core.errors import Problem, UsageError
from ....core.fencing.device import ANSWER_TIMEOUT, Device, Fencing
from ....core.fencing.metadata import SNMP, family, metadata_problems, metadata_script, parse_printed
from ....core.files.yaml import inside
from ....core.report import listed
from ....core.spec.cluster import ClusterSpec
from ....core.spec.fence import TARGETS, Fence
from ....core.spec.node import Node, node_name
from ...files.text import read_secret
from ...ssh.fan_out import fan_out
from ...ssh.runner import Remote

TIMEOUT = 60.0  # seconds without output from a host that is checked
# Seconds by which, in a cluster of two that lost each other, one is ahead: a BMC takes some to cut the power.
HEAD_START = 10
# Seconds that hosts which start at once wait for each other: their firmware takes its time, each its own.
DEADTIME = 60
# Programs that agents of a family call with secrets on the command line, where ps shows them.  Ours of the
# same name in that folder take the path that stands there for a secret.
PROGRAMS: Final = "/usr/lib/sirikata-cluster"
_CALLED: Final[Mapping[str, tuple[str, ...]]] = {
    "ipmilan": ("ipmitool",),
    **dict.fromkeys(SNMP, ("snmpget", "snmpset", "snmpwalk")),
}
# Files whose agents take a command that prints the secret, and the parameter for it.
_PRINTED: Final[Mapping[str, str]] = {
    "password_file": "password_script",
    "passwd_file": "password_script",
    "snmp_priv_passwd_file": "snmp_priv_passwd_script",
}
# Files whose path may stand for the secret, and the parameter for it.
_CALLED_WITH: Final[Mapping[str, str]] = {
    "password_file": "password",
    "passwd_file": "password",
    "snmp_priv_passwd_file": "snmp_priv_passwd",
    "community_file": "community",
}
# Files that agents take by a parameter of another name.
_RENAMED: Final[Mapping[str, str]] = {
    f"{name}_file": name
    for name in ("kubeconfig", "serviceaccount", "cacert", "tlscert", "tlskey", "tlscacert")
}


def fencing_of(spec: ClusterSpec) -> Fencing:
    """The devices of the hosts, with the secrets that they need; and which hosts cannot be fenced."""
    devices: list[Device] = []
    files: dict[str, bytes] = {}
    problems: list[str] = []
    without_device: list[str] = []
    for index, host in spec.hosts.items():
        node = node_name(index)
        if not host.fence:
            without_device.append(f"{node} ({host})")
            continue
        secrets, wrong = _secrets(node, host.fence)
        if wrong:
            problems += [f"{node} ({host}) cannot be fenced: {problem}" for problem in wrong.values()]
        else:
            devices.append(device(node, host.fence))
            files |= secrets
    if without_device:
        problems.append(
            f"there is no fence device for {listed(without_device)}. If you have one, add 'fence:' to its"
            f" host in the cluster file, or: fab adhoc.fence {spec.name} --file=FILE up {spec.name}"
        )
    return Fencing(
        devices=tuple(devices),
        files=files,
        problems=tuple(problems),
        head_start=HEAD_START,
        deadtime=DEADTIME,
    )


def device(node: str, fence: Fence) -> Device:
    """The device that fences the node of that name."""
    parameters = {name: value for name, value in fence.parameters.items() if name not in TARGETS}
    called = {f"{name}_path": f"{PROGRAMS}/{name}" for name in _CALLED.get(family(fence.agent), ())}
    for key in fence.files:
        # The agent gets a secret by its file, or by a command that prints it.
        path = _path(node, key)
        if key in _CALLED_WITH and called and called.keys().isdisjoint(fence.parameters):
            parameters |= {_CALLED_WITH[key]: path, **called}
        elif key in _PRINTED:
            parameters[_PRINTED[key]] = f"/bin/cat {path}"
        else:
            parameters[_RENAMED.get(key, key)] = path
    return Device(
        id=f"fencing.{node}",
        agent=fence.agent,
        parameters=parameters,
        targets={node: fence.target},
        timeout=ANSWER_TIMEOUT,
    )


def _path(node: str, key: str) -> str:
    """The path of a secret on every node, by its key and the name of the device's node."""
    return f"/etc/sirikata-cluster/fencing/{node}.{key.replace('_', '-')}"


def _secrets(node: str, fence: Fence) -> tuple[dict[str, bytes], dict[str, str]]:
    """The device's secrets by their paths on the nodes; and what is wrong with them, by the key of each."""
    found: dict[str, bytes] = {}
    problems: dict[str, str] = {}
    for key, path in fence.files.items():
        try:
            found[_path(node, key)] = read_secret(path)
        except UsageError as error:
            problems[key] = str(error)
    return found, problems


def definition_problems(remote: Remote, spec: ClusterSpec, nodes: Sequence[Node]) -> list[Problem]:
    """Unreadable secrets; and parameters that an agent rejects, if one of the hosts has it already."""
    fenced = [(node_name(i), host, host.fence) for i, host in spec.hosts.items() if host.fence]
    problems = [
        Problem(str(host), inside("fence", key), text)
        for name, host, fence in fenced
        for key, text in _secrets(name, fence)[1].items()
    ]
    if not fenced or not nodes:
        return problems
    script = metadata_script({fence.agent for _, _, fence in fenced})
    printed = fan_out(
        nodes,
        "check the fence agents",
        lambda node: parse_printed(remote.sudo(node, script, timeout=TIMEOUT).out),
    )
    for name, host, fence in fenced:
        # As the first host that has the agent prints it.
        metadata = next((found[fence.agent] for found in printed.values() if found[fence.agent]), "")
        # The package of an agent that is missing is installed later, and the device is looked at then.
        if metadata or not family(fence.agent):
            found = metadata_problems(device(name, fence), metadata)
            problems += [Problem(str(host), problem.field, problem.text) for problem in found]
    return problems
