"""Fencing put into force: in which order, and when not."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any, cast

import pytest

from fabfile.core.fencing.configuration import Configured, configured, fenced_properties
from fabfile.core.fencing.device import Device, Fencing
from fabfile.core.pacemaker.formation import UNFENCED
from fabfile.core.result import Result
from fabfile.core.spec.node import Node
from fabfile.flows.fencing import setup
from fabfile.flows.session import Session
from tests.builders import nodes, spec
from tests.core.fencing.test_configuration import ONE_EACH, cib

from ..fakes import QUORATE, FakeProvider, opened
from ..scripted import Scripted

NAMES = ["node0", "node1", "node2"]
DEVICE = Device(id="fencing", agent="fence_test", targets={name: name for name in NAMES}, timeout=5)
WORKS = "1\t0\t\n2\t0\t\n"
ACTIONS = '<action name="off"/><action name="status"/>'
META_DATA = f"<resource-agent><parameters/><actions>{ACTIONS}</actions></resource-agent>"
WAITS = '<parameters><parameter name="disable_timeout"/></parameters>'
# The words of the scripts, in the order in which a cluster is first fenced.
WORDS = {
    "base64 -d": "secrets",
    "-o metadata": "compare",
    '"$seconds" "/usr/sbin/$agent"': "ask",
    '--query "$device"': "known",
}
WORDS |= {"crm_diff": "devices"}


@dataclass
class Fencer(FakeProvider):
    """Machines whose power a device can cut."""

    fences: Fencing = field(default_factory=lambda: Fencing(devices=(DEVICE,), files={"/etc/key": b"secret"}))

    def fencing(self, key: str) -> Fencing:
        return self.fences

    def prepare_fencing(self, key: str) -> None:
        self.done.append("prepare")


class Nodes(Scripted):
    """Nodes whose configuration is `cib`, and whose devices say `said`."""

    def __init__(self, there: str = "", said: str = WORKS, meta_data: str = META_DATA) -> None:
        super().__init__({})
        self.cib = there or cib(Fencing(), NAMES, dict(UNFENCED))
        self.said, self.meta_data, self.inputs = said, meta_data, list[bytes]()
        self.configured: list[Configured] = []

    def sudo(self, node: Node, script: str, **options: Any) -> Result:
        self.scripts.append((node.name, script))
        self.inputs.append(options.get("stdin", b""))
        if "-o metadata" in script:
            return Result(0, f"agent fence_test\n{self.meta_data}\n", "")
        if "/usr/sbin/$agent" in script:
            return Result(0, self.said, "")
        if "crm_diff" in script:
            mark = script.partition("mark=")[2].partition("\n")[0]
            self.cib = options["stdin"].decode().partition(f"\n{mark}\n")[2]
            self.configured.append(configured(self.cib))
            return Result(0, f"changed\nreached\n{QUORATE}", "")
        return Result(0, self.cib if script == "cibadmin --query" else "", "")

    def steps(self) -> list[str]:
        """What was done, each once."""
        relies = iter(self.configured)
        found = [
            step if step != "devices" else "rely" if next(relies).enabled else step
            for _, script in self.scripts
            for word, step in WORDS.items()
            if word in script
        ]
        return list(dict.fromkeys(found))


def clustered(remote: Nodes, machines: Sequence[Node] = (), **changes: Any) -> Session:
    provider = {"fences": changes.pop("fences")} if "fences" in changes else {}
    session = opened(spec(**changes), machines or nodes(), Fencer, **provider)
    return replace(session, remote=cast(Any, remote))


def test_devices_are_asked_before_the_cluster_relies_on_them() -> None:
    remote = Nodes()
    session = clustered(remote)
    assert setup.reconcile_fencing(session) == ["enabled fencing"]
    assert remote.steps() == ["compare", "secrets", "ask", "devices", "known", "rely"]
    assert {name for name, script in remote.scripts if '"$seconds"' in script} == set(NAMES)
    assert session.provider.done == ["prepare"]  # type: ignore[attr-defined]


def test_no_secret_is_part_of_a_script_or_of_the_configuration() -> None:
    remote = Nodes()
    setup.reconcile_fencing(clustered(remote))
    told = [script for _, script in remote.scripts]
    told.append(remote.cib)
    assert not [text for text in told if "secret\n" in text or "c2VjcmV0" in text]


def test_a_cluster_that_has_its_fencing_is_left_alone() -> None:
    there = cib(Fencing(devices=(DEVICE,)), NAMES, fenced_properties(Fencing(), 3))
    remote = Nodes(there)
    assert setup.reconcile_fencing(clustered(remote)) == []
    assert remote.steps() == ["compare", "secrets", "ask"]


def test_a_cluster_that_runs_gets_what_its_agents_must_be_told() -> None:
    there = cib(Fencing(devices=(DEVICE,)), NAMES, fenced_properties(Fencing(), 3))
    remote = Nodes(there, meta_data=META_DATA.replace("<parameters/>", WAITS))
    assert setup.reconcile_fencing(clustered(remote)) == ["changed the fence devices"]
    assert 'name="disable_timeout" value="0"' in remote.cib


@pytest.mark.parametrize(
    ("said", "fences", "why"),
    [
        ("1\t1\tno route\n2\t0\t\n", None, "fence_test failed: no route"),
        ("1\t0\t\n2\t2\t\n", None, "is off while it is running"),
        (WORKS, Fencing(problems=("node1 has no fence device",)), "node1 has no fence device"),
    ],
    ids=["no answer", "another machine", "no device"],
)
def test_what_cannot_be_relied_on_is_a_warning(said: str, fences: Fencing | None, why: str) -> None:
    remote = Nodes(said=said)
    session = clustered(remote, **({"fences": fences} if fences else {}))
    assert setup.reconcile_fencing(session) == []
    assert not {"devices", "rely"} & set(remote.steps())
    (warning,) = session.report.warnings  # type: ignore[attr-defined]
    assert "failovers are slower" in warning
    assert why in warning


def test_what_an_agent_does_not_take_is_a_warning_and_no_device_is_asked() -> None:
    remote = Nodes()
    session = clustered(remote, fences=Fencing(devices=(replace(DEVICE, parameters={"usr": "x"}),)))
    assert setup.reconcile_fencing(session) == []
    assert remote.steps() == ["compare"]
    assert "fencing: fence_test has no parameter 'usr'" in session.report.warnings[0]  # type: ignore[attr-defined]


@pytest.mark.parametrize(("ip", "done"), [("192.0.2.1", False), ("192.0.2.9", True)])
def test_a_node_that_joins_does_not_have_the_device_of_a_former_one(ip: str, done: bool) -> None:
    remote = Nodes(cib(ONE_EACH, NAMES, fenced_properties(ONE_EACH, 3)))
    device = replace(ONE_EACH.devices[2], parameters={"ip": ip})
    session = clustered(remote, fences=replace(ONE_EACH, devices=(*ONE_EACH.devices[:2], device)))
    setup.retire(session, nodes()[:2], nodes()[2:])
    assert ("_fencing.node2" in remote.cib) is not done
    assert [name for name, script in remote.scripts if "nodes=node2\n" in script], "it is waited for"


def test_a_device_that_fails_later_does_not_switch_fencing_off() -> None:
    there = cib(Fencing(devices=(DEVICE,)), NAMES, fenced_properties(Fencing(), 3))
    remote = Nodes(there, said="1\t1\tno route\n2\t1\tno route\n")
    session = clustered(remote)
    assert setup.reconcile_fencing(session) == []
    assert not {"devices", "rely"} & set(remote.steps())
    (warning,) = session.report.warnings  # type: ignore[attr-defined]
    assert "fencing does not work now" in warning
    assert "twice" not in warning, "nothing is started before it is fenced"


def test_fencing_that_was_switched_off_stays_off() -> None:
    there = cib(Fencing(devices=(DEVICE,)), NAMES, fenced_properties(Fencing(), 3))
    remote = Nodes(there)
    assert setup.reconcile_fencing(clustered(remote, fencing=False)) == ["fencing is off"]
    assert remote.steps() == ["compare", "devices"]


def test_hosts_that_are_released_are_no_longer_fenced_by_those_that_remain() -> None:
    there = cib(Fencing(devices=(DEVICE,)), NAMES, fenced_properties(Fencing(), 3))
    remote = Nodes(there)
    session = clustered(remote)
    setup.suspend(session, session.machines())
    assert remote.steps() == ["devices"]
    assert "primitive" not in remote.cib


def test_devices_of_another_tool_are_left_to_it() -> None:
    foreign = '<cib><resources><primitive id="apc" class="stonith" type="fence_apc"/></resources></cib>'
    remote = Nodes(foreign)
    assert setup.reconcile_fencing(clustered(remote)) == []
    assert remote.steps() == []
