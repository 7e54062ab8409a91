"""A cluster that runs, without machines: a home as `up` leaves it, and nodes that answer from memory."""

import json
import socket
import xml.etree.ElementTree as ET
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import pytest

from fabfile.core.corosync import config
from fabfile.core.pacemaker.status import STATUS_COMMAND
from fabfile.core.releases import history
from fabfile.core.result import Result
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.database import Database
from fabfile.core.spec.node import Node
from fabfile.core.spec.volume import Volume
from fabfile.core.ssh.answer import Call
from fabfile.effects import keys
from fabfile.effects.ssh.runner import Remote
from fabfile.effects.store.store import Store
from fabfile.flows.puppet import programs
from fabfile.node.fencing import local as fence_agent
from tests import builders
from tests.core.releases.test_history import CONTENT
from tests.flows import simulated

_JOB = builders.service("job", "/bin/sleep 1d", ready="tcp:8080")
_DATABASE = Database(id="db", address="198.18.0.100", version=17, databases=("db",), backup="/srv/backups")

_EVENT = {"time": 1.0, "id": "1", "kind": "node-lost", "subject": "node2", "text": "node2 was lost"}
_DUMMY = '<resource-agent name="Dummy"><shortdesc>Does nothing</shortdesc></resource-agent>'
# What all nodes print, by a file of the script.
_ANSWERS = {
    "alerts/look.sh": "installed=yes\nunit=active\n",
    "alerts/timeline.sh": f"timeline\n{json.dumps(_EVENT)}\n",
    "fencing/metadata.sh": f"agent fence_sirikata_local\n{fence_agent.META_DATA}",
    "patroni/look.sh": "installed=yes\nport=5432\ndata=yes\n",
    "postgresql/backups.sh": '[{"db": []}]',
    "puppet/master-differing.sh": "/etc/puppet/auth.conf\n",
    "nodes/action.sh": '[{"id": "a1", "time": 1, "cluster": "demo-3f2a", "tags": []}]',
    "volumes/look.sh": '{"works": true, "volumes": {"media": {}}}',
    "services/agents.sh": f"=== agent ocf:pacemaker:Dummy\n{_DUMMY}\n",
    "services/log.sh": '{"MESSAGE": "a line of the log"}\n',
}


@dataclass
class Nodes:
    """What the nodes say; a test changes it before it runs a command.

    primary      the node whose server of the database takes writes; empty: none
    unclean      the node that has lost its power, and is not fenced yet
    unconverted  whether the database is from before Patroni
    scripts      those that were sent as commands that may change something, by their files
    """

    pacemaker: simulated.Cluster = field(default_factory=simulated.Cluster)
    primary: str = "node0"
    unclean: str = ""
    unconverted: bool = False
    scripts: list[str] = field(default_factory=list)

    def answer(self, node: Node, script: str) -> Result:
        files = _summary(script).split()
        if script.startswith(STATUS_COMMAND):
            return Result(0, self._status(node), "")
        if script == programs.INSTALLED.script:
            return Result(0, f"python/{programs.package()}\n", "")
        if script.startswith("systemctl is-active"):
            return Result(3, "", "")
        if "VERSION_CODENAME" in script and "\n" not in script:
            return Result(0, "trixie\n", "")
        if "postgresql/look.sh" in files:
            return Result(0, self._server(node), "")
        if "patroni/look.sh" in files and self.unconverted:
            return Result(0, "installed=yes\nunconverted=yes\n", "")
        for file, printed in _ANSWERS.items():
            if file in files:
                return Result(0, printed, "")
        return self.pacemaker.sudo(node, script, check=False)

    def _status(self, node: Node) -> str:
        """That of the simulated Pacemaker, with a fence device that works."""
        root = ET.fromstring(self.pacemaker.sudo(node, STATUS_COMMAND).out)
        [options] = root.iter("cluster_options")
        options.set("stonith-enabled", "true")

        [resources] = root.iter("resources")
        device = {"id": "_fencing", "resource_agent": "stonith:fence_sirikata_local", "active": "true"}
        ET.SubElement(ET.SubElement(resources, "resource", device, role="Started"), "node", name="node0")

        for member in root.iterfind(f"nodes/node[@name='{self.unclean}']"):
            member.attrib.update(online="false", unclean="true")
        return ET.tostring(root, encoding="unicode")

    def _server(self, node: Node) -> str:
        server: dict[str, Any] = {"primary": False, "invalid": []}
        if node.name == self.primary:
            current = {"state": "streaming", "sync_state": "sync", "behind": 0, "replay": 0, "seconds": 0}
            copies = [{"node": standby, **current} for standby in ("node1", "node2")]
            server.update(primary=True, standby_names="2 (node1,node2)", asynchronous=[], copies=copies)
        return f"copy=complete\ndisk=900 1000\netcd=active\nserver={json.dumps(server)}\n"


def _summary(script: str) -> str:
    """The files that a script is made of, and its variables; or else its text."""
    return str(getattr(script, "summary", script))


def cluster_for(task: str) -> tuple[ClusterSpec, Nodes]:
    """The cluster `demo` with the service `job`, in a state in which that task has something to do."""
    spec = builders.spec(services=(_JOB,))
    nodes = Nodes()
    if task.startswith("adhoc."):
        spec = builders.adhoc("demo")
        nodes.pacemaker.unreachable = {"node0"}
    if task.startswith("postgresql."):
        spec = replace(spec, databases=(_DATABASE,))
    if task.startswith("volume."):
        spec = replace(spec, volumes=(Volume(name="media", backup="/srv/backups", created=True),))

    match task:
        case "cluster.members.address-list":
            spec = replace(spec, profile="cloud")
        case "fencing.confirm":
            nodes.unclean = "node1"
        case "postgresql.convert":
            nodes.unconverted = True
        case "postgresql.promote":
            nodes.primary = ""
        case "quorum.device":
            spec = replace(spec, size=4)
        case "service.rollback":
            spec = _deployed(_deployed(spec, "a"), "b")
        case "sirikata.cdn":
            spec = replace(spec, types=("default", "cdn"))
        case "sirikata.rollback":
            spec = replace(spec, sirikata_url="file:///a", sirikata_sha256="a" * 64)
            spec = replace(spec, sirikata_before_url="file:///b", sirikata_before_sha256="b" * 64)

    nodes.pacemaker.machines = builders.nodes(spec.size)
    nodes.pacemaker.with_services(*spec.services)
    return spec, nodes


def _deployed(spec: ClusterSpec, release: str) -> ClusterSpec:
    """The cluster after a deployment of `job` that ran well."""
    job = replace(_JOB, source="/app", release=release)
    spec = history.begin(spec, job, CONTENT, "2026-01-01 00:00:00")
    spec = history.settle(replace(spec, services=(job,)), ["job"], "failed")
    return history.prove(spec, ["job"])


def connect(nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let those nodes answer instead of SSH, and refuse every real connection."""

    def look(remote: Remote, node: Node, scripts: Sequence[str], *, timeout: float) -> list[Result]:
        return [nodes.answer(node, script) for script in scripts]

    def execute(remote: Remote, node: Node, call: Call, timeout: float, *, check: bool = True) -> Result:
        nodes.scripts.append(_summary(call.script))
        return nodes.answer(node, call.script)

    def refuse(connection: socket.socket, address: object) -> None:
        pytest.fail(f"a connection to {address}")

    monkeypatch.setattr(Remote, "look", look)
    monkeypatch.setattr(Remote, "_execute", execute)
    monkeypatch.setattr(Remote, "connect", lambda remote, node: None)
    monkeypatch.setattr(socket.socket, "connect", refuse)


def listing(spec: ClusterSpec, nodes: Nodes) -> dict[str, str]:
    """What the script of local machines prints about the cluster, by verb."""
    machines = []
    for name, address in _addresses(spec).items():
        state = "stopped" if name == nodes.unclean else "running"
        machines.append(f"{name}\t{address}\t{state}\t1\ton\n")
    return {"access": "on\toff\n", "clusters": f"{spec.id}\t0\t{len(machines)}\n", "list": "".join(machines)}


def _addresses(spec: ClusterSpec) -> dict[str, str]:
    return {"puppet": "198.18.0.2", **{node.name: node.address for node in builders.nodes(spec.size)}}


def save(spec: ClusterSpec) -> None:
    """Write the home of a cluster whose machines are set up."""
    store = Store(spec.name)
    store.save_spec(spec)

    private, public = keys.login_key()
    secrets = {"ssh_key": private, "ssh_key.pub": public, "authkey": b"k" * 256, "token": b"token"}
    for name, content in secrets.items():
        store.save_secret(name, content)

    store.save_text("corosync.conf", config.render(builders.spec(), builders.nodes(), config_version=1))

    addresses = _addresses(spec)
    keyed = {f"{spec.id}/{name}": address for name, address in addresses.items()}
    store.update_state(keyed=keyed, certified=tuple(keyed))
    host_key = " ".join(public.decode().split()[:2])
    store.known_hosts.write_text("".join(f"{address} {host_key}\n" for address in addresses.values()))
    if spec.provider == "adhoc":
        store.update_state(taken={str(node.index): node.address for node in builders.nodes(spec.size)})
