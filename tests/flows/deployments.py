"""A simulated cluster with a real home, on which services have processes, releases and secrets.

A service fails to start if its variable MODE is `exits`, if one of its secrets is `wrong`, or if its node
lacks its release or secrets, or if another service has its port there.  With MODE `hangs`, its start blocks
its node for a while, and then fails.
"""

import hashlib
import io
import json
import re
import shlex
import shutil
import tarfile
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, cast

import pytest

from fabfile.core.errors import NodeError
from fabfile.core.pacemaker import edit
from fabfile.core.pacemaker.cib import PREVIOUS, parse_services
from fabfile.core.pacemaker.status import STATUS_COMMAND
from fabfile.core.result import Result
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.node import Node
from fabfile.core.spec.service import Service
from fabfile.effects import waiting
from fabfile.effects.ssh.options import Access
from fabfile.effects.store import files
from fabfile.effects.store.store import Store
from fabfile.flows import session as sessions
from fabfile.flows.services import switch
from fabfile.flows.session import Session
from tests.builders import nodes

from .scripted import master
from .simulated import CONFIGURE, Cluster

NODES = ("node0", "node1", "node2")
_EMPTY_CIB = "<cib><configuration><resources/><constraints/></configuration></cib>"

# A service's id and a node's name.
Place = tuple[str, str]


class Killed(BaseException):
    """The end of a command that can clean nothing up."""


class Clock:
    """A time that passes only while somebody waits."""

    now = 0.0

    def monotonic(self) -> float:
        return self.now

    def wait(self, seconds: float) -> bool:
        self.now += max(seconds, Service.min_uptime)  # few looks make a quick test
        return False


@dataclass
class Process:
    """A start of a service.  `state`: running, starting or failed.  `deadline`: when it fails; 0: never."""

    parameters: dict[str, str]
    number: int
    state: str
    deadline: float = 0


@dataclass
class Deployments(Cluster):
    """A cluster that keeps its whole configuration, and a Puppet master.

    delivered   the manifest of the nodes; `manifest` is the master's
    received    the checksums of the archives that the master has got
    staged      the releases and files of secrets that the nodes have
    migrations  the service and the script of each migration that ran
    stops       the id of the service of each process that ran and was stopped
    changes     the number of changes of the cluster and the home
    patience    the number of changes after which the command is killed; negative: it is not
    meanwhile   what happens during each build and each migration
    """

    machines: list[Node] = field(default_factory=lambda: [*nodes(), master()])
    clock: Clock = field(default_factory=Clock)
    cib: str = _EMPTY_CIB
    processes: dict[Place, Process] = field(default_factory=dict)
    failures: dict[Place, int] = field(default_factory=dict)
    manifest: bytes = b""
    delivered: bytes = b""
    received: set[str] = field(default_factory=set)
    staged: dict[str, Any] = field(default_factory=dict)
    migrations: list[tuple[str, str]] = field(default_factory=list)
    migrated: set[tuple[str, str]] = field(default_factory=set)
    stops: list[str] = field(default_factory=list)
    starts: int = 0
    patience: int = -1
    commands: int = 0
    changes: int = 0
    access: Access = field(default_factory=Access)
    meanwhile: Callable[[], object] = lambda: None

    @property
    def session(self) -> Session:
        return self.open(Store(self.spec.name).spec())

    def open(self, spec: ClusterSpec, *_: object) -> Session:
        part = cast(Any, self)
        return Session(spec, Store(spec.name), part, part, self.report)

    @property
    def saved(self) -> ClusterSpec:
        return self.session.spec

    def running(self, service_id: str) -> list[dict[str, str]]:
        """The parameters of each process of a service that runs."""
        return [
            process.parameters
            for (owner, _), process in sorted(self.processes.items())
            if owner == service_id and process.state == "running"
        ]

    def secrets_of(self, service_id: str) -> list[dict[str, str]]:
        """The secret variables of each process of a service that runs."""
        return [self.staged[f"{service_id}.{run['secrets_version']}"] for run in self.running(service_id)]

    def edit(self, change: Callable[[ET.Element], object]) -> None:
        """Change the configuration as another tool would."""
        root = ET.fromstring(self.cib)
        change(root)
        self._configure(ET.tostring(root, encoding="unicode"))

    def killed(self, command: Callable[[], object], after: int) -> bool:
        """Run a command, and kill it after that many changes.  Returns whether it had more to do."""
        self.patience = after
        try:
            command()
        except Killed:
            return True
        finally:
            self.patience = -1
        return False

    def snapshot(self) -> Callable[[], None]:
        """A function that returns the cluster and its home to their present state."""
        state = deepcopy({name: value for name, value in vars(self).items() if name != "clock"})
        folder = Store(self.spec.name).folder
        copy = folder.parents[2] / "snapshot"
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(folder, copy)

        def restore() -> None:
            vars(self).update(deepcopy(state))
            shutil.rmtree(folder)
            shutil.copytree(copy, folder)

        return restore

    @property
    def changed(self) -> object:
        """As with real connections, answers are cached until a command may have changed something."""
        return self.commands

    def look(self, node: Node, scripts: Sequence[str], *, timeout: float) -> list[Result]:
        commands = self.commands
        results = super().look(node, scripts, timeout=timeout)
        self.commands = commands
        return results

    def count_change(self) -> None:
        if self.patience == 0:
            raise Killed
        self.patience -= 1
        self.changes += 1

    def watch(self, node: Node, script: str, on_output: object, **options: Any) -> Result:
        return self.sudo(node, script, **options)

    def forget(self, node: Node) -> None: ...

    def sudo(self, node: Node, script: str, *, stdin: Any = b"", check: bool = True, **_: Any) -> Result:
        self.commands += 1
        summary = getattr(script, "summary", "")
        if script.startswith(STATUS_COMMAND):
            return Result(0, self._status(), "")
        if "master-checksum" in summary:
            return Result(0, hashlib.sha256(self.manifest).hexdigest(), "")
        if "lacks.sh" in summary:
            return Result(0, self._lacking(summary), "")
        if "archive-receive" in summary:
            self.received.update(re.findall(r"([0-9a-f]{64}):", summary))
        if "archive-" in summary or "last-error" in summary:
            return Result(0, "", "")
        if "master-publish" in summary:
            self.count_change()
            self.manifest = stdin
            return Result(0, "", "")
        if "depot/put.sh" in summary:
            with tarfile.open(fileobj=io.BytesIO(stdin)) as tar:
                [member] = tar.getmembers()
                self.delivered = cast(Any, tar.extractfile(member)).read()
            return Result(0, "1", "")
        if "releases/run.sh" in summary:
            self.count_change()
            if not stdin:
                return self._synchronize(prunes="--keep" not in summary)
            request = json.loads(stdin)
            if "--prepare" not in summary:
                return self._migrate(node, request)
            self.meanwhile()
            return self._stage(request)
        return super().sudo(node, script, stdin=stdin, check=check)

    def _lacking(self, summary: str) -> str:
        [needs] = [word.removeprefix("needs=") for word in shlex.split(summary) if word.startswith("needs=")]
        delivered = [need for need in needs.splitlines() if need.startswith(("release ", "secrets "))]
        return "".join(f"{need}\n" for need in delivered if need.partition(" ")[2] not in self.staged)

    def _synchronize(self, *, prunes: bool) -> Result:
        manifest = json.loads(self.delivered)
        for name in list(self.staged):
            version = name.replace("/", ".").rpartition(".")[2]
            if prunes and name not in manifest["kept_releases"] and f'value="{version}"' not in self.cib:
                del self.staged[name]
        return self._stage(manifest)

    def _stage(self, manifest: dict[str, Any]) -> Result:
        for release in manifest["releases"]:
            assert self.received.issuperset(release["archives"]), "the Puppet master responds with status 404"
        self.staged |= manifest["secrets"]
        self.staged |= {f"{release['service']}/{release['id']}": {} for release in manifest["releases"]}
        return Result(0, "{}", "")

    def _migrate(self, node: Node, request: dict[str, Any]) -> Result:
        parameters, service_id = request["parameters"], request["service"]
        if version := parameters.get("secrets_version"):
            assert f"{service_id}.{version}" in self.staged, "the migration lacks its secrets"
        if release := parameters.get("release"):
            assert f"{parameters.get('extends', service_id)}/{release}" in self.staged, "it lacks its release"
        self.meanwhile()
        if request["script"] == "poweroff":
            raise NodeError(node.name, "was silent for 30 s")
        if request["script"] == "false":
            return Result(1, "no such column", "")
        if (request["service"], request["deployment"]) not in self.migrated:
            self.migrated.add((request["service"], request["deployment"]))
            self.migrations.append((request["service"], request["script"]))
        return Result(0, "", "")

    def _act(self, name: str, node: Node, values: dict[str, str], stdin: str) -> None:
        ids = values.get("ids", "").split()
        if name == CONFIGURE:
            self.count_change()
            self._configure(stdin.partition(f"\n{values['mark']}\n")[2])
        elif name == "services/abort":
            for (service_id, _), process in self.processes.items():
                if service_id in ids:
                    process.deadline = min(process.deadline, self.clock.now + 1)
        elif name == "pacemaker/forget":
            self.count_change()
            for place in [place for place in self.failures if place[0] in ids]:
                del self.failures[place]
                if place in self.processes and self.processes[place].state == "failed":
                    del self.processes[place]
        elif name == "pacemaker/until":
            starting = [process for process in self.processes.values() if process.state == "starting"]
            self.clock.now = max([self.clock.now, *(process.deadline for process in starting)])

    def _configure(self, cib: str) -> None:
        self.cib = cib
        self.present = parse_services(cib, self.machines)
        primitives = ET.fromstring(cib).iter("primitive")
        self.stopped = {
            each.attrib["id"] for each in primitives if edit.meta(each, "target-role") == "Stopped"
        }
        self._start()

    def _cib(self) -> str:
        return self.cib

    def _start(self) -> None:
        """Bring the processes in line with the configuration."""
        wanted = self._wanted()
        for place, process in list(self.processes.items()):
            if process.state != "failed" and 0 < process.deadline <= self.clock.now:
                process.state = "failed"
                self.failures[place] = process.number
            if process.state != "starting" and process.parameters != wanted.get(place):
                del self.processes[place]
                if process.state == "running":
                    self.stops.append(place[0])
        for place in sorted(wanted.keys() - self.processes.keys()):
            self.processes[place] = self._launch(place, wanted[place])

    def _wanted(self) -> dict[Place, dict[str, str]]:
        wanted = {}
        root = ET.fromstring(self.cib)
        for primitive in edit.primitives(root, self.present.keys() - self.stopped):
            service = self.present[primitive.attrib["id"]]
            sets = {}
            for attributes in primitive.iterfind("instance_attributes"):
                pairs = {pair.attrib["name"]: pair.attrib["value"] for pair in attributes.iter("nvpair")}
                sets[attributes.attrib["id"].partition(PREVIOUS)[2]] = pairs
            for name in self._nodes_of(service):
                if not _is_banned(root, service.id, name):
                    wanted[service.id, name] = sets.get(name, sets[""])
        return wanted

    def _nodes_of(self, service: Service) -> tuple[str, ...]:
        if service.copies:
            return NODES
        if not service.failover:
            return (f"node{service.on}",)
        # A single one stays where it is, and else ends on the first node that has its port free.
        own = [node for owner, node in self.processes if owner == service.id]
        taken = {
            node
            for (owner, node), process in self.processes.items()
            if owner != service.id and process.parameters.get("port") == str(service.port)
        }
        return (next((node for node in (*own, *NODES) if node not in taken), NODES[0]),)

    def _launch(self, place: Place, parameters: dict[str, str]) -> Process:
        self.starts += 1
        if "MODE=hangs" in parameters.get("env", ""):
            return Process(parameters, self.starts, "starting", self.clock.now + Service.start_timeout / 2)
        release = parameters.get("release")
        version = parameters.get("secrets_version")
        secrets = self.staged.get(f"{place[0]}.{version}") if version else {}
        has_release = not release or f"{parameters.get('extends', place[0])}/{release}" in self.staged
        exits = "MODE=exits" in parameters.get("env", "")
        neighbours = [other for (_, node), other in self.processes.items() if node == place[1]]
        taken = {other.parameters.get("port") for other in neighbours if other.state == "running"}
        exits = exits or parameters.get("port", "none") in taken
        if has_release and not exits and secrets is not None and "wrong" not in secrets.values():
            return Process(parameters, self.starts, "running")
        self.failures[place] = self.starts
        return Process(parameters, self.starts, "failed")

    def _status(self) -> str:
        self._start()
        root = ET.fromstring(super()._status())
        resources = root.find("resources")
        assert resources is not None
        resources.clear()
        history = ET.SubElement(root, "node_history")
        histories = {name: ET.SubElement(history, "node", name=name) for name in NODES}
        failures = ET.SubElement(root, "failures")

        for service in self.present.values():
            target = "Stopped" if service.id in self.stopped else ""
            for name in self._nodes_of(service):
                resource = ET.SubElement(
                    resources, "resource", id=service.id, role="Stopped", target_role=target
                )
                past = ET.SubElement(histories[name], "resource_history", id=service.id)
                process = self.processes.get((service.id, name))
                if process and process.state != "failed":
                    resource.set("role", "Started" if process.state == "running" else "Starting")
                    resource.set("active", "true")
                    ET.SubElement(resource, "node", name=name)
                    ET.SubElement(past, "operation_history", task="start", call=str(process.number))
                if number := self.failures.get((service.id, name)):
                    past.set("fail-count", "INFINITY")
                    details = {"task": "start", "exitreason": "it exited", "last-rc-change": str(number)}
                    ET.SubElement(failures, "failure", details, id=service.id, node=name)
        return ET.tostring(root, encoding="unicode")


def _is_banned(cib: ET.Element, service_id: str, node: str) -> bool:
    """Whether a rule about the names of nodes keeps the copies of a service off that one."""
    for rule in cib.iterfind(f".//rsc_location[@rsc='{service_id}.copies']/rule"):
        tests = rule.findall("expression[@attribute='#uname']")
        results = [(test.get("value") == node) == (test.get("operation") == "eq") for test in tests]
        if results and (any if rule.get("boolean-op") == "or" else all)(results):
            return True
    return False


@contextmanager
def deployments(home: Path) -> Iterator[Deployments]:
    """A new cluster, whose home is in that folder."""
    cluster = Deployments()
    replace_file = files.replace

    def replace_unless_killed(path: Path, content: Any) -> Path:
        if path.name != "replica.json":  # the lease's thread writes it, and no kill ends that thread alone
            cluster.count_change()
        return replace_file(path, content)

    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("SIRIKATA_CLUSTER_HOME", str(home))
        patch.setattr(sessions, "_open", cluster.open)
        patch.setattr(files, "replace", replace_unless_killed)
        patch.setattr(files.os, "fsync", lambda descriptor: None)
        patch.setattr(waiting, "_ending", cluster.clock)
        patch.setattr(waiting, "time", cluster.clock)
        patch.setattr(switch, "time", cluster.clock)
        Store(cluster.spec.name).save_spec(cluster.spec)
        yield cluster
