"""First contact: machines that run, whose host keys are known here, each where the others are."""

import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.errors import ClusterError, NodeError, NodeFailures
from fabfile.core.spec.node import Node
from fabfile.core.ssh.hostkeys import KEYS_BEGIN, KEYS_END, shown_keys
from fabfile.core.templates import script
from fabfile.flows.machines import contact
from fabfile.flows.nodes import credentials
from tests.builders import node, nodes, spec
from tests.flows.fakes import SwitchedProvider, opened

KEY = "ssh-ed25519 AAAAown"
OTHER = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJc9RwwXwO8hAeYBh0RMjAeE9F1T5d2FwJtqzQbmD5hh"


def test_machines_that_run_are_returned_by_index() -> None:
    session = opened(spec(), reversed(nodes()))  # type: ignore[arg-type]
    assert [each.name for each in contact.wait_running(session, {"id0", "id2"}, 0.0)] == ["node0", "node2"]


def test_a_machine_that_does_not_run_is_named_with_what_to_look_at() -> None:
    machines = [node(0), node(1, state="pending")]
    with pytest.raises(NodeFailures) as caught:
        contact.wait_running(opened(spec(), machines), {"id0", "id1", "id9"}, 0.0)
    said = {name: str(error) for name, error in caught.value.failures.items()}
    assert caught.value.succeeded == ["node0"]
    assert said["node1"] == "node1: is still pending: look at its console"
    assert "does not list it" in said["id9"]


def test_a_machine_that_died_is_named_at_once_with_the_reason() -> None:
    machines = [
        node(0),
        node(1, state="pending"),
        node(2, state="terminated", reason="its zone has no capacity"),
    ]
    began = time.monotonic()
    with pytest.raises(NodeFailures) as caught:
        contact.wait_running(opened(spec(), machines), {"id0", "id1", "id2"}, 60.0)
    assert time.monotonic() - began < 60
    assert str(caught.value).splitlines() == [
        "boot: 1 of 3 nodes failed",
        "  node2: was terminated while it booted (its zone has no capacity). Boot it again: fab"
        " cluster.nodes.boot demo",
    ]


def test_a_refused_connection_is_reported_only_when_waiting_has_failed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def refuse(machine: Node) -> None:
        raise NodeError(machine.name, "refused the connection")

    session = opened(spec(), nodes())
    progress = []
    monkeypatch.setattr(session.remote, "connect", refuse, raising=False)
    monkeypatch.setattr(session.report, "node", lambda name, text: progress.append(text))
    with pytest.raises(NodeError, match="refused the connection"):
        contact.reach(session, node(0), 0.0)
    assert progress == ["waiting for SSH"]


def test_the_host_key_is_shown_at_first_contact_and_at_each_boot_after(tmp_path: Path) -> None:
    key, log, each_boot = tmp_path / "key", tmp_path / "log", tmp_path / "per-boot"
    key.with_suffix(".pub").write_text(f"{OTHER} root@node0\n")
    each_boot.mkdir()
    values = {"begin": KEYS_BEGIN, "end": KEYS_END, "each_boot": each_boot, "key": key, "log": log}
    given = {name: str(value) for name, value in values.items()}
    show = script("machines/show-host-key.sh", console="/none", **given) + "show_host_key\n"
    subprocess.run(["sh", "-c", show], check=True)
    assert shown_keys(log.read_text()) == [OTHER]
    log.unlink()
    for program in each_boot.iterdir():  # as cloud-init does
        subprocess.run([program], check=True)
    assert shown_keys(log.read_text()) == [OTHER]
    assert "per-boot" in contact.first_contact_script(1.0)


class Displacing(SwitchedProvider):
    """On EC2, where an older machine is found to have a place."""

    def displaced(self, report: Any) -> set[str]:
        return {"id1"}


@pytest.mark.parametrize(("foreign", "step"), [(True, "fab cluster.adopt demo"), (False, "the same command")])
def test_a_machine_whose_place_an_older_one_has_is_not_waited_for(foreign: bool, step: str) -> None:
    session = opened(spec(provider="ec2"), [node(0), node(1, id="older", foreign=foreign)], Displacing)
    with pytest.raises(ClusterError, match=step):
        contact.wait_running(session, {"id0", "id1"}, 60.0)


def test_of_a_new_machine_only_its_own_host_key_stays_known() -> None:
    session: Any = opened(spec(), nodes(2))
    session.remote.out = f"{KEY}\n"
    credentials.make(session)
    session.store.update_state(keyed={"id0": "198.18.0.10"})
    contact.greet(session, nodes(2), 1.0)
    assert session.store.known_hosts.read_text() == f"198.18.0.11 {KEY}\n"
    assert session.store.state().keyed == {"id0": "198.18.0.10", "id1": "198.18.0.11"}
    dropped = [name for name, script in session.remote.scripts if script == contact.drop_key_script()]
    assert dropped == ["node1"]


def test_a_machine_with_another_address_keeps_its_key() -> None:
    session = opened(spec(), nodes(1))
    session.store.known_hosts.write_text(f"198.18.0.99 {KEY}\n")
    session.store.update_state(keyed={"id0": "198.18.0.99"})
    contact.greet(session, nodes(1), 1.0)
    assert session.store.known_hosts.read_text() == f"198.18.0.10 {KEY}\n"


def test_a_machine_that_was_named_by_its_address_is_named_by_its_id() -> None:
    session = opened(spec(), nodes(1, known_as="id0"))
    session.store.known_hosts.write_text(f"203.0.113.5 {KEY}\n")
    session.store.update_state(keyed={"id0": "203.0.113.5"})
    (found,) = session.machines()
    assert found.host_pattern == "203.0.113.5", "until then it is known by the address that it had"
    contact.greet(session, [found], 1.0)
    assert session.store.known_hosts.read_text() == f"id0 {KEY}\n"
    assert session.machines()[0].host_pattern == "id0"


class Shown(SwitchedProvider):
    """Machines whose host keys their provider shows, except the last one's."""

    def host_keys(self, node: Node) -> list[str]:
        return [] if node.index == 2 else [KEY]


def test_host_keys_that_are_lost_here_are_learnt_where_the_provider_shows_them() -> None:
    session: Any = opened(spec(), nodes(2), Shown)
    session.store.update_state(keyed={"id0": "198.18.0.10", "id1": "198.18.0.11"})
    session.store.known_hosts.write_text(f"198.18.0.10 {OTHER}\n")
    contact.learn_host_keys(session, nodes(2))
    known = session.store.known_hosts.read_text()
    assert known == f"198.18.0.10 {OTHER}\n198.18.0.11 {KEY}\n", "a key that is known stays"
    assert session.report.notes == ["node1: its host key was missing here and has been restored"]


def test_a_lost_host_key_that_is_shown_nowhere_is_a_failure_with_a_way_out() -> None:
    session = opened(spec(), nodes(3), Shown)
    session.store.update_state(keyed={"id2": "198.18.0.12"})
    with pytest.raises(ClusterError, match=r"node2: .*Restore that file; or replace .*fab down demo up demo"):
        contact.learn_host_keys(session, nodes(3))
