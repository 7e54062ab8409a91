"""Machines on this host: systemd-nspawn, each with a network namespace and an overlay of its own.

Everything that needs root is in `data/local/machine`, which is run directly or through sudo.
"""

import platform
import shutil
import sys
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from pathlib import Path
from typing import cast

from ....core.errors import ClusterError, NodeError, Preflight, Problem, named
from ....core.fencing.device import Device, Fencing
from ....core.preview import Step
from ....core.printable import plural
from ....core.report import Report
from ....core.result import Result
from ....core.spec.access import NetworkAccess
from ....core.spec.cluster import THIS_MACHINE, ClusterSpec
from ....core.spec.node import MASTER_INDEX, MASTER_NAME, Node, Role, State, machine_name, node_name
from ....core.templates import ROOT
from ....node.shared.contract import FENCING_KEY
from ... import changes, host
from ...ssh.fan_out import at_once, fan_out
from ..base import ROLES, Provider, UserData

SCRIPT = ROOT / "data" / "local" / "machine"
# Host parts of addresses in a cluster's /24: the host is .1, its Puppet master .2, its nodes from .10, its
# services from .100.
MASTER_HOST, FIRST_HOST, SERVICE_HOSTS = 2, 10, range(100, 250)
PUPPET_PORT = 8140
# Where the host listens for a cluster that fences: `fencing_port` in data/local/fencing.bash.
FENCING_PORT = 5470
# Made at first contact: templates/machines/first-contact.sh.
HOST_KEY = "/etc/ssh/ssh_host_ed25519_key.pub"
# Seconds: 0.3 to cut a machine's power, and up to 15 that the agent waits for it.
FENCING_TIMEOUT = 20
# Alternatives for systems that cannot run machines.
_INSTEAD = (
    "A container that can run them: docker run -it --privileged -v /var/lib/sirikata-cluster -v"
    " /var/cache/sirikata-cluster debian:13. Clusters on EC2 and of your own hosts work on any system: fab"
    " up NAME --provider=ec2, or fab adhoc.create NAME --host=HOST"
)
# The script's verbs that change nothing.
_LOOKS = ("access", "changes", "check", "clusters", "data", "databases", "exec", "list", "notes")
# With 24 members on 2 processors a cluster forms, and stays when those are busy; with 32 it did not form.
_NODES_A_PROCESSOR = 12
# Bytes of a node while Puppet runs on it, and of a Puppet master beside the host's own.
_NODE, _MASTER = 300 * 2**20, 1536 * 2**20


class LocalProvider(Provider):
    """Real Debian machines on this host."""

    boot_timeout = 180.0
    users_keys = False

    def __init__(self, spec: ClusterSpec, key: Path) -> None:
        self.spec, self._key = spec, key
        self._network = ""  # as the last list of machines shows it: 198.18.2
        self._layer = ""  # with the packages of new nodes

    def preflight(self, roles: Collection[Role] = ROLES) -> list[str]:
        found = problems(self.spec.suite, outbound=self.spec.outbound)
        changes.announce(*(Step("this host", text) for text in found))
        return [] if changes.active() else found  # a dry run works on any system

    def launching(self, machines: Sequence[tuple[Role, int]]) -> list[Step]:
        boot = f"boot a machine of Debian {self.spec.suite} on this host"
        steps = image_steps(self.spec.suite) if machines and not problems(self.spec.suite) else []
        return [*steps, *(Step(machine_name(index), boot) for _, index in machines)]

    def build_image(self, report: Report) -> None:
        with report.step(f"image of {self.spec.suite}"):
            image(self.spec.suite, report)

    def preinstall(self, script: str, report: Report) -> None:
        """Give the nodes of the next boot what a script installs.  If that fails, each installs it later."""
        self.build_image(report)
        try:
            with report.step("install the packages once for all nodes"):
                self._layer = _machine("packages", self.spec.suite, stdin=script.encode()).out.strip()
        except ClusterError as error:
            report.note(f"each node installs its packages by itself, since {error}")

    def boot(self, user_data: UserData, report: Report, roles: Collection[Role] = ROLES) -> Sequence[Node]:
        image(self.spec.suite, report)
        running = {node.name for node in self.nodes() if node.running}
        hosts = {node_name(index): FIRST_HOST + index for index in self.spec.indexes}
        if self.spec.own_master:
            hosts[MASTER_NAME] = MASTER_HOST
        prefix = _prefix(self.master_address())
        machines = [_node(self.spec, name, f"{prefix}.{number}", "pending") for name, number in hosts.items()]
        planned = [node for node in machines if node.name not in running and node.role in roles]
        texts = {role: user_data(role).encode() for role in {node.role for node in planned}}
        self.serve_archive()
        self.reconcile_outbound()
        if not self.spec.own_master and self.spec.puppet_master != THIS_MACHINE:
            _machine("relay", self.spec.id, str(PUPPET_PORT), self.spec.puppet_master)

        def start(node: Node) -> None:
            report.node(node.name, "starting")
            arguments = [self.spec.id, node.name, node.address, self.spec.suite]
            if self._layer and node.role == "node":
                arguments.append(self._layer)
            _machine("boot", *arguments, stdin=texts[node.role], node=node.name)

        # More starts at once than this only make each slower: 16 machines on 2 cores are up in 7 s.
        fan_out(planned, "boot", start, max_workers=8)
        return self.nodes()

    def nodes(self) -> Sequence[Node]:
        nodes = [
            replace(_node(self.spec, name, address, cast(State, state)), switched_off=wish == "off")
            for name, address, state, _, wish in rows("list", self.spec.id)
        ]
        self._network = _prefix(nodes[0].address) if nodes else ""
        return sorted(nodes, key=lambda node: node.index)

    def explain(self, node: Node) -> str:
        return f"to see its console output: {SCRIPT} console {self.spec.id} {node.name}"

    def terminate(self, nodes: Sequence[Node], report: Report) -> Sequence[Node]:
        def remove(node: Node) -> None:
            _machine("remove", self.spec.id, node.name, node=node.name)
            report.node(node.name, "terminated")

        fan_out(nodes, "terminate", remove, max_workers=8)
        return nodes

    def release(self, report: Report) -> Sequence[Node]:
        _machine("release", self.spec.id)
        return ()

    def leftovers(self) -> list[Step]:
        known = self.spec.id in [cluster for cluster, *_ in rows("clusters")]
        return [Step(self.spec.id, "remove its network on this host")] if known else []

    def notes(self) -> dict[str, str]:
        if _unsupported() or host.root_problems():
            return {}
        return {known: text for known, text in rows("notes") if known.rpartition("-")[0] == self.spec.name}

    def leave_note(self, cluster_id: str, text: str) -> None:
        _machine("note", cluster_id, stdin=text.encode())

    def power_off(self, node: Node) -> None:
        _machine("off", self.spec.id, node.name, node=node.name)

    def power_on(self, node: Node) -> None:
        _machine("on", self.spec.id, node.name, node=node.name)

    def reboot(self, node: Node, while_off: Callable[[], None]) -> None:
        self.power_off(node)
        while_off()
        self.power_on(node)

    def unused_address(self, nodes: Sequence[Node], taken: Collection[str]) -> str:
        start = _prefix(nodes[0].address)
        return next(ip for host in SERVICE_HOSTS if (ip := f"{start}.{host}") not in taken)

    def fencing(self, key: str) -> Fencing:
        """The host's listener, once there are machines: their network decides where it listens.

        In a cluster of two nodes the listener lets only one of them win: it cuts one machine at a time, and
        none for a machine that was cut itself.
        """
        if not (self._network or self.nodes()):
            return Fencing()
        address = f"{self._network}.1:{FENCING_PORT}"
        device = Device(
            id="fencing",
            agent="fence_sirikata_local",
            parameters={"address": address, "cluster": self.spec.id},
            targets={name: name for name in self.spec.node_names},
            timeout=FENCING_TIMEOUT,
        )
        return Fencing(devices=(device,), files={FENCING_KEY: f"{key}\n".encode()})

    def prepare_fencing(self, key: str) -> None:
        _machine("listen", self.spec.id, stdin=f"{key}\n".encode())

    def second_network(self, *, wanted: bool) -> str:
        return _machine("second", self.spec.id, "on" if wanted else "off").out.strip()

    def access(self) -> NetworkAccess:
        """What the machines can reach now."""
        archive, outbound = rows("access", self.spec.id)[0]
        return NetworkAccess(archive == "on", outbound)

    def serve_archive(self) -> None:
        """Start the cluster's package server, and point apt on its machines to it.  Works offline."""
        _machine("archive", self.spec.id)

    def reconcile_outbound(self) -> None:
        """Turn outbound access on or off, as specified, also for running machines."""
        _machine("outbound", self.spec.id, "on" if self.spec.outbound else "off")

    def share(self, folder: str) -> None:
        """Give all machines of the cluster a folder of this host, at the same path, also after a restart."""
        _machine("share", self.spec.id, folder)

    def host_keys(self, node: Node) -> list[str]:
        """The machine's own public host key, read from its disk."""
        done = _machine("exec", self.spec.id, node.name, "cat", HOST_KEY, node=node.name)
        return [" ".join(done.out.split()[:2])] if done.out.strip() else []

    def master_address(self) -> str:
        """The host's own address in the cluster's network, which is created if it is missing."""
        return rows("network", self.spec.id)[0][1]

    def ssh_key(self) -> Path | None:
        return self._key


def require() -> None:
    """Raise Preflight unless this system can have machines, and this user act as root."""
    if found := _unsupported() or host.root_problems():
        raise Preflight(found)


def room_problems(size: int) -> list[Problem]:
    """Why this host cannot run that many nodes; empty if it can."""
    processors, memory = host.processors(), host.memory()
    most = min(processors * _NODES_A_PROCESSOR, max(1, (memory - _MASTER) // _NODE))
    text = (
        f"this host has resources for {plural(most, 'node')}, not {size}: {processors}"
        f" processor{'s' * (processors > 1)} and {memory / 2**30:.0f} GiB of memory: choose a smaller"
        f" {named('size')}, or add {named('force')}"
    )
    return [Problem("", "size", text)] if size > most else []


def problems(suite: str = "trixie", *, outbound: bool = False) -> list[str]:
    """Why this host cannot run machines now, each with the next step.  Changes nothing."""
    packages, others = lacking(suite, outbound=outbound)
    if packages:
        command = "fab local.prepare --outbound" if outbound else "fab local.prepare"
        others.append(f"packages are not installed: {', '.join(packages)}. To install them: {command}")
    return others


def lacking(suite: str = "trixie", *, outbound: bool = False) -> tuple[list[str], list[str]]:
    """The packages that this host lacks; and what else keeps it from running machines, a sentence each."""
    if found := _unsupported() or list(map(str, host.root_problems())):
        return [], found
    packages, others = [], []
    for kind, what, why in rows("check", suite, *_features(outbound)):
        if kind == "package":
            packages.append(what)
        else:
            others.append(f"{why}. {_INSTEAD}" if what == "CAP_SYS_ADMIN" else f"{what}: {why}")
    return list(dict.fromkeys(packages)), others


def install_packages(report: Report, *, outbound: bool) -> None:
    """Install the packages that `lacking` names."""
    _machine("prepare", *_features(outbound), on_line=lambda line: report.node("host", line))


def _features(outbound: bool) -> list[str]:
    return ["outbound"] if outbound else []


def _unsupported() -> list[str]:
    """Why this system runs no machines, whatever is installed."""
    name = "macOS"
    if sys.platform != "darwin":
        if shutil.which("apt-get"):
            return []
        name = platform.freedesktop_os_release()["PRETTY_NAME"]
    return [f"this is {name}, and machines on this host need Debian. {_INSTEAD}"]


def image_steps(suite: str) -> list[Step]:
    """The steps of `image`."""
    words = {"build": f"build this image of Debian {suite}", "remove": "remove this unused image"}
    return [Step(path, words[verb]) for verb, path in rows("changes", suite)]


def image(suite: str, report: Report) -> str:
    """The path of the image of that Debian release, which is built first if it does not exist."""

    def show(line: str) -> None:
        if line.startswith("progress\t"):
            _, done, text = line.split("\t", 2)
            report.node("image", f"{done} {text}")

    return _machine("image", suite, on_line=show).out.splitlines()[-1]


def _prefix(address: str) -> str:
    return address.rsplit(".", 1)[0]


def _node(spec: ClusterSpec, name: str, address: str, state: State) -> Node:
    is_master = name == MASTER_NAME
    return Node(
        index=MASTER_INDEX if is_master else int(name.removeprefix("node")),
        name=name,
        address=address,
        ssh_host=address,
        state=state,
        id=f"{spec.id}/{name}",
        role="master" if is_master else "node",
        user=spec.user,
    )


def cluster_ids(name: str) -> list[str]:
    """The ids of the clusters of that name that have machines on this host, of whichever home."""
    if _unsupported() or host.root_problems():
        return []
    clusters = rows("clusters")
    return [known for known, _, machines in clusters if known.rpartition("-")[0] == name and machines != "0"]


def run_on_machines(cluster_id: str, script: str) -> list[str]:
    """The output of a script that changes nothing, from each running machine of a cluster, without SSH."""
    running = [name for name, _, state, *_ in rows("list", cluster_id) if state == "running"]

    def run(name: str) -> str:
        return _machine("exec", cluster_id, name, "sh", "-c", script, node=name).out

    return at_once(running, run)


def rows(*arguments: str) -> list[list[str]]:
    """The lines that data/local/machine prints with these arguments, each as its fields."""
    return [line.split("\t") for line in _machine(*arguments).out.splitlines()]


def _machine(
    *arguments: str, stdin: bytes = b"", node: str = "", on_line: Callable[[str], None] | None = None
) -> Result:
    """Run the script.  Raises NodeError if the call is about a `node`, else ClusterError."""
    changes.guard(f"{SCRIPT.name} {arguments[0]}", looks=arguments[0] in _LOOKS)
    if _unsupported():  # there are no machines
        return Result(0, "", "")
    done = host.run(host.as_root([str(SCRIPT), *arguments]), stdin=stdin, check=False, on_line=on_line)
    if done.ok:
        return done
    if not node and host.root_problems():
        raise Preflight(host.root_problems())
    problem = f"'{arguments[0]}' failed"
    raise NodeError(node, problem, done.last_words) if node else ClusterError(f"{problem}: {done.last_words}")
