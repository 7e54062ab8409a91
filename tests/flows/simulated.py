"""A cluster that is simulated in memory: its members answer the scripts of the flows as real ones would."""

import re
import shlex
import xml.etree.ElementTree as ET
from collections.abc import Collection, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from functools import partial
from typing import Any, cast

from fabfile.core.errors import NodeError
from fabfile.core.fencing.device import Fencing
from fabfile.core.pacemaker import edit, influence, stickiness
from fabfile.core.pacemaker.cib import QUERY, parse_services, services_xml
from fabfile.core.pacemaker.formation import UNTIL as UNTIL_FILE
from fabfile.core.pacemaker.status import STATUS_COMMAND
from fabfile.core.report import Silent
from fabfile.core.result import Result
from fabfile.core.services import suspension
from fabfile.core.services.change import halted
from fabfile.core.spec.agents import agent_of
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.node import Node
from fabfile.core.spec.service import Service
from fabfile.core.templates import ROOT
from fabfile.effects.ssh.fan_out import fan_out
from fabfile.effects.store.store import ClusterState
from fabfile.flows.session import Session
from fabfile.node.shared.contract import SUSPENDED
from tests.builders import nodes, spec

from .fakes import asked

# The scripts that change the configuration, and that wait for the cluster.
CONFIGURE, UNTIL = "pacemaker/configure", UNTIL_FILE.removesuffix(".sh")
FOLDERS = ("services", "pacemaker", "corosync", "machines")
FILES = {
    f"{folder}/{path.stem}": path.read_text()
    for folder in FOLDERS
    for path in (ROOT / "templates" / folder).glob("*.sh")
}


class Report(Silent):
    def __init__(self) -> None:
        self.steps: list[str] = []
        self.notes: list[str] = []
        self.warnings: list[str] = []

    def step(self, title: str) -> AbstractContextManager[None]:
        self.steps.append(title)
        return super().step(title)

    def note(self, text: str) -> None:
        self.notes.append(text)

    def warn(self, text: str) -> None:
        self.warnings.append(text)


@dataclass
class Cluster:
    """Its state, which a test sets and reads; it stands for the store, the provider and the connections, too.

    present      the services in its configuration, by id; those in `broken` do not run
    places       the node of each service that runs
    standby      the nodes in standby, by name, with the rolling work that each is held for
    marks        the rolling work that is done, by the names of nodes
    unmanaged    the services that Pacemaker leaves alone; maintenance: it leaves all alone
    unreachable  names of nodes that refuse connections; idle: of those where Pacemaker does not run
    lacks        by node, what it prints that it lacks
    sights       by node, how it sees an address that a service is to get; else nobody has it
    agent        what a node prints about a resource agent
    constraints  XML of constraints that other tools have made; group: one of theirs with all services
    ran          the scripts that changed something or waited, by file, with the node
    suspended    those of the stopped services that a command was going to start again
    stubborn     services that do not stop
    refuses      the file of a script that fails; loses: of one that succeeds, and whose answer is lost
    heard        how many answers of it arrive before
    secrets      the secret files of the store, by name
    """

    guard = None

    spec: ClusterSpec = field(default_factory=spec)
    machines: list[Node] = field(default_factory=nodes)
    quorate: bool = True
    present: dict[str, Service] = field(default_factory=dict)
    places: dict[str, str] = field(default_factory=dict)
    broken: set[str] = field(default_factory=set)
    stopped: set[str] = field(default_factory=set)
    suspended: set[str] = field(default_factory=set)
    unreachable: set[str] = field(default_factory=set)
    idle: set[str] = field(default_factory=set)
    lacks: dict[str, str] = field(default_factory=dict)
    agent: str = ""
    sights: dict[str, str] = field(default_factory=dict)
    standby: dict[str, str] = field(default_factory=dict)
    marks: dict[str, str] = field(default_factory=dict)
    unmanaged: set[str] = field(default_factory=set)
    maintenance: bool = False
    attributes: str = ""
    secrets: dict[str, bytes] = field(default_factory=dict)
    constraints: str = ""
    group: str = ""
    stubborn: set[str] = field(default_factory=set)
    refuses: str = ""
    loses: str = ""
    heard: int = 0
    ran: list[tuple[str, str]] = field(default_factory=list)
    report: Report = field(default_factory=Report)

    def state(self) -> ClusterState:
        return ClusterState()

    def ssh_key(self) -> None:
        """Its machines accept the user's own keys."""

    @property
    def session(self) -> Session:
        """A session on it, with the specification that was saved last."""
        part = cast(Any, self)
        return Session(self.spec, part, part, part, self.report)

    def with_services(self, *services: Service) -> Cluster:
        """Let it have those services, which run on node0 and are remembered."""
        for service in services:
            self.present[service.id] = service
        self.spec = spec(services=services)
        self._start()
        return self

    # The store and the provider

    def save_spec(self, saved: ClusterSpec) -> None:
        self.spec = saved

    def secret(self, name: str) -> bytes | None:
        return self.secrets.get(name)

    def save_secret(self, name: str, content: bytes) -> None:
        self.secrets[name] = content

    def secret_names(self, prefix: str) -> list[str]:
        return sorted(name.removeprefix(prefix) for name in self.secrets if name.startswith(prefix))

    def forget_secret(self, name: str) -> None:
        self.secrets.pop(name, None)

    def nodes(self) -> list[Node]:
        return self.machines

    def power_off(self, node: Node) -> None: ...

    def power_on(self, node: Node) -> None: ...

    def host_keys(self, node: Node) -> list[str]:
        return []

    def unused_address(self, nodes: Sequence[Node], taken: Collection[str]) -> str:
        return next(ip for host in range(100, 110) if (ip := f"198.18.0.{host}") not in taken)

    def fencing(self, key: str) -> Fencing:
        return Fencing(problems=("their power cannot be cut",))

    def prepare_fencing(self, key: str) -> None: ...

    # The connections

    fan_out = staticmethod(partial(fan_out, max_workers=1))
    ask = staticmethod(asked)

    @property
    def changed(self) -> object:
        """A test may change anything at any moment."""
        return object()

    def look(self, node: Node, scripts: Sequence[str], *, timeout: float) -> list[Result]:
        return [self.sudo(node, script, check=False) for script in scripts]

    def connect(self, node: Node) -> None:
        if node.name in self.unreachable:
            raise NodeError(node.name, "cannot be reached")

    def sudo(
        self, node: Node, script: str, *, stdin: bytes = b"", check: bool = True, timeout: float = 0
    ) -> Result:
        self.connect(node)
        if node.name in self.idle:
            if check:
                raise NodeError(node.name, "a command exited with 102", "Could not connect to the CIB")
            return Result(102, "", "")
        if script == QUERY:
            return Result(0, self._cib(), "")
        if script == STATUS_COMMAND:
            return Result(0, self._status(), "")
        files = sorted(
            (name for name, text in FILES.items() if text in script), key=lambda n: script.find(FILES[n])
        )
        names = [name for name, place in self.places.items() if place == node.name]
        units = "".join(f"/sys/fs/cgroup/system.slice/sirikata-service-{name}.service\n" for name in names)
        units += "/run/systemd/transient/sirikata-job@*.timer\n"
        answers = {"services/units": units, "services/lacks": self.lacks.get(node.name, "")}
        if asked_for := answers.keys() & set(files):
            return Result(0, answers[asked_for.pop()], "")
        if "services/addresses" in files:
            ips = dict(word.split("=", 1) for word in shlex.split(_head(script)) if "=" in word)[
                "ips"
            ].split()
            return Result(0, "".join(f"{ip} {self.sights.get(node.name, 'free')}\n" for ip in ips), "")
        if {"services/agent", "services/agents"} & {*files}:
            return Result(0, self.agent, "")
        if {"services/log", "services/last-errors", "services/reach"} & {*files}:
            return Result(0, "", "")
        actions = [name for name in files if name not in _FUNCTIONS]
        for last in (UNTIL, "pacemaker/attributes"):
            actions = [name for name in actions if name != last] or actions
        self.ran += [(name, node.name) for name in actions]
        if self.refuses in actions:
            raise NodeError(node.name, "a command exited with 1", "refused")
        values = dict(word.split("=", 1) for word in shlex.split(_head(script)) if "=" in word)
        for name in actions:
            self._act(name, node, values, stdin.decode())
        if self.loses in actions and len([name for name, _ in self.ran if name == self.loses]) > self.heard:
            raise NodeError(node.name, "the connection was lost")
        changed = "changed\n" if CONFIGURE in actions else ""
        return Result(0, f"{changed}settled\n{self._status()}" if UNTIL in files else "", "")

    def _act(self, name: str, node: Node, values: dict[str, str], stdin: str) -> None:
        ids = values.get("ids", values.get("id", "")).split()
        if name == CONFIGURE:
            self._configure(stdin.partition(f"\n{values['mark']}\n")[2])
        elif name == "services/restart":
            self.stopped -= set(ids)
            self._start()
        elif name == "services/cleanup":
            self.broken -= set(ids)
            self._start()
        elif name == "services/move":
            self.places[ids[0]] = values["node"]
        else:
            self._act_on_nodes(name, node, values)

    def _configure(self, cib: str) -> None:
        """Have another configuration, and act on it."""
        self.present = parse_services(cib, self.machines)
        self.suspended = set(suspension.suspended(ET.fromstring(cib)))
        self.stopped = halted(cib) | self.suspended
        options = {
            pair.get("name"): pair.get("value")
            for pair in ET.fromstring(cib).iterfind(".//crm_config//nvpair")
        }
        self.maintenance = options.get("maintenance-mode") == "true"
        alone = ET.fromstring(cib).iterfind(".//primitive[meta_attributes]")
        self.unmanaged = {each.get("id", "") for each in alone if edit.meta(each, "maintenance") == "true"}
        for service_id in {*self.places} - ({*self.present} - self.stopped) - self.stubborn:
            del self.places[service_id]
        self._start()

    def _act_on_nodes(self, name: str, node: Node, values: dict[str, str]) -> None:
        rolls = re.findall(r"^(\w+) reboot sirikata-roll ?(.*)$", values.get("input", ""), re.MULTILINE)
        if name == "pacemaker/standby":
            self._hold(values["node"], values["wanted"], dict(rolls).get(values["node"], ""))
        elif name == "pacemaker/attributes":
            for each, roll in rolls:
                self._mark(each, roll)
        elif name == "pacemaker/leave":
            # What lasts until the next start of its Pacemaker is gone.
            self._mark(node.name, "")
            if self.standby.get(node.name):
                del self.standby[node.name]

    def _mark(self, node: str, roll: str) -> None:
        self.marks.pop(node, None)
        self.marks |= {node: roll} if roll else {}

    def _hold(self, node: str, wanted: str, roll: str) -> None:
        self.standby.pop(node, None)
        self._mark(node, roll if wanted == "off" else "")
        if wanted == "on":
            self.standby[node] = roll
            for service_id in [each for each, place in self.places.items() if place == node]:
                del self.places[service_id]
        self._start()

    def _start(self) -> None:
        """Run what is to run on the first node that takes it."""
        able = [node.name for node in self.machines if node.running and node.name not in self.standby]
        for service_id in sorted(self.present.keys() - self.places.keys() - self.broken - self.stopped):
            service = self.present[service_id]
            kept = [f"node{service.on}"] if not service.failover else able
            if places := [name for name in able if name in kept]:
                self.places[service_id] = places[0]

    def _cib(self) -> str:
        configuration = ET.fromstring(services_xml(list(self.present.values()), self.machines))
        influence.limit(configuration)
        stickiness.keep_restarts_in_place(configuration)
        for primitive in configuration.iter("primitive"):
            if primitive.get("id") in self.stopped:
                edit.set_meta(primitive, "target-role", "Stopped")
            if primitive.get("id") in self.suspended:
                edit.set_meta(primitive, SUSPENDED, "true")
            if primitive.get("id") in self.unmanaged:
                edit.set_meta(primitive, "maintenance", "true")
        configuration.find("constraints").extend(ET.fromstring(f"<all>{self.constraints}</all>"))  # type: ignore[union-attr]
        known = "".join(
            f'<node id="{n.node_id}" uname="{n.name}">{self.attributes}</node>' for n in self.machines
        )
        configuration.append(ET.fromstring(f"<nodes>{known}</nodes>"))
        if self.maintenance:
            edit.set_option(configuration, "maintenance-mode", "true")
        return f"<cib>{ET.tostring(configuration, encoding='unicode')}</cib>"

    def _status(self) -> str:
        root = ET.Element("pacemaker-result")
        summary = ET.SubElement(root, "summary")
        with_quorum = "true" if self.quorate else "false"
        ET.SubElement(
            summary, "current_dc", present="true", name="node0", with_quorum=with_quorum, version="3.0.0-1"
        )
        options = {"maintenance-mode": "true"} if self.maintenance else {}
        ET.SubElement(summary, "cluster_options", options)
        members = ET.SubElement(root, "nodes")
        for node in self.machines:
            online = "false" if node.name in self.unreachable or not node.running else "true"
            standby = "true" if node.name in self.standby else "false"
            ET.SubElement(
                members, "node", name=node.name, id=str(node.node_id), online=online, standby=standby
            )
        marked = ET.SubElement(root, "node_attributes")
        for name, roll in {**self.standby, **self.marks}.items():
            ET.SubElement(
                ET.SubElement(marked, "node", name=name), "attribute", name="sirikata-roll", value=roll
            )
        resources = ET.SubElement(root, "resources")
        if self.group:
            resources = ET.SubElement(resources, "group", id=self.group)
        for service_id in self.present:
            place = self.places.get(service_id, "")
            role = "Started" if place else "Stopped"
            target = "Stopped" if service_id in self.stopped else ""
            resource = ET.SubElement(resources, "resource", id=service_id, role=role, target_role=target)
            if not agent_of(self.present[service_id].command):
                resource.set("resource_agent", "ocf:sirikata:service")
            if self.maintenance or service_id in self.unmanaged:
                resource.set("managed", "false")
            if place:
                resource.set("active", "true")
                ET.SubElement(resource, "node", name=place)
        return ET.tostring(root, encoding="unicode")


# Files that hold functions, or what others begin with.
_FUNCTIONS = {
    "pacemaker/cib",
    "pacemaker/watch",
    "pacemaker/daemons",
    "services/stay",
    "corosync/common",
    "corosync/status",
    "corosync/files",
}


def _head(script: str) -> str:
    """The assignments of a script: what stands between the preamble and its first file."""
    start = len((ROOT / "templates/sh/preamble.sh").read_text())
    return script[start:].partition("# shellcheck ")[0]


def actions(cluster: Cluster) -> Sequence[str]:
    """The scripts that ran, by file, without the nodes."""
    return [name for name, _ in cluster.ran]
