"""A new key for members that run: no interruption divides them, and the same command ends it."""

from collections.abc import Callable
from typing import Any

import pytest

from fabfile.core.errors import ClusterError
from fabfile.core.result import Result
from fabfile.core.spec.node import Node
from fabfile.flows import session as sessions
from fabfile.flows.corosync import distribute, key
from fabfile.flows.puppet import master as puppet_master
from fabfile.flows.session import Session
from fabfile.library import previews
from tests.builders import node, nodes

from .members import Cluster

NAMES = ["node0", "node1", "node2"]


class Gone(BaseException):
    """The machine that this tool runs on is gone: nothing that it would do afterwards is done."""


class Watched(Cluster):
    """Members that are never divided; the tool's machine is gone after `left` actions of any kind.

    served     the key that the Puppet master has
    token      the token by which it signs
    restarted  nodes that started anew, by themselves
    """

    left = 10_000
    served = token = b"first"
    restarted: tuple[str, ...] = ()

    def act(self) -> None:
        self.left -= 1
        if self.left < 0:
            raise Gone

    def save_text(self, name: str, text: str) -> None:
        self.act()
        super().save_text(name, text)

    def save_secret(self, name: str, content: bytes) -> None:
        self.act()
        super().save_secret(name, content)

    def forget_secret(self, name: str) -> None:
        self.act()
        super().forget_secret(name)

    def sudo(self, node: Node, script: str, **options: Any) -> Result:
        self.act()
        done = super().sudo(node, script, **options)
        stayed = {key for name, key in self.heard.items() if name not in self.restarted}
        assert len(stayed) == 1, "a reload divided the members"
        return done

    def start(self, name: str) -> None:
        """Corosync starts there, after the node has taken the key that the Puppet master has."""
        self.keys[name] = self.served
        self.restarted = (*self.restarted, name)
        super().start(name)


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Watched:
    """Three members that run, and a Puppet master that serves their files."""
    made = Watched()

    def publish(session: Session, file: str, content: bytes) -> None:
        made.act()
        made.served = content if file == "authkey" else made.served

    def configure(session: Session) -> None:
        made.token = made.secrets.get("token", b"first")

    monkeypatch.setattr(puppet_master, "publish", publish)
    monkeypatch.setattr(puppet_master, "configure", configure)
    monkeypatch.setattr(distribute.agents, "run", lambda session, machines: {})
    made.formed()
    return made


def changed(cluster: Watched) -> bool:
    """Whether everything has one and the same key, which is a new one."""
    known = {*cluster.keys.values(), *cluster.heard.values(), cluster.served, cluster.secrets["authkey"]}
    return {len(key) for key in known} == {256} and len(known) == 1 and "authkey.new" not in cluster.secrets


def actions(cluster: Watched) -> int:
    """How many actions a change of the key takes."""
    before = cluster.left
    distribute.rotate_key(cluster.session)
    return before - cluster.left


def test_every_member_and_the_master_get_a_new_key(cluster: Watched) -> None:
    done = distribute.rotate_key(cluster.session)
    assert done is not None
    assert (done.version, done.nodes) == (3, NAMES)
    assert done.differences[0] == "~ the members' key"
    assert changed(cluster)
    assert not any("miss_count_const" in text for text in cluster.loaded.values())


def test_no_machine_gets_a_certificate_with_the_former_token(cluster: Watched) -> None:
    distribute.rotate_key(cluster.session)
    assert cluster.token == cluster.secrets["token"] != b"first"


@pytest.mark.parametrize("end", [distribute.rotate_key, key.resume], ids=["rotate-key", "up"])
@pytest.mark.parametrize("restarted", ["", "node1"], ids=["", "and a node restarts"])
def test_an_interruption_anywhere_is_ended(
    cluster: Watched, end: Callable[[Session], object], restarted: str
) -> None:
    for left in range(actions(cluster)):
        cluster.left = left
        with pytest.raises(Gone):
            distribute.rotate_key(cluster.session)
        cluster.left = 10_000
        if restarted:
            cluster.start(restarted)
        end(cluster.session)
        for name in set(NAMES).difference(cluster.loaded):
            cluster.start(name)  # as `up` does next
        assert changed(cluster), f"after {left} actions"
        cluster.restarted = ()


@pytest.mark.parametrize("step", ["stage", "commit", "reload", "verify"])
def test_a_step_that_fails_leaves_the_old_key_everywhere(cluster: Watched, step: str) -> None:
    cluster.fails = (f"corosync/{step}", "node0")
    with pytest.raises(ClusterError, match="refused"):
        distribute.rotate_key(cluster.session)
    assert {*cluster.keys.values(), *cluster.heard.values(), cluster.served} == {b"first"}
    assert cluster.secrets["authkey"] == b"first"
    cluster.fails = ("", "")
    distribute.rotate_key(cluster.session)
    assert changed(cluster)


def test_a_node_that_was_just_switched_off_is_missed_first(
    cluster: Watched, monkeypatch: pytest.MonkeyPatch
) -> None:
    def meanwhile(condition: Callable[[], bool], **_: float) -> bool:
        assert not condition()
        del cluster.loaded["node2"], cluster.heard["node2"]
        return condition()

    monkeypatch.setattr(sessions, "wait_until", meanwhile)
    cluster.machines = [*nodes(2), node(2, state="stopped")]
    distribute.rotate_key(cluster.session)
    assert cluster.heard["node0"] == cluster.heard["node1"] == cluster.served != b"first"


def test_a_member_that_cannot_get_the_key_keeps_it_from_all(
    cluster: Watched, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(key, "_MISSED_TIMEOUT", 0.0)
    cluster.machines = [*nodes(2), node(2, state="stopped")]
    with pytest.raises(
        ClusterError, match="corosync runs on node2, but the new key cannot be installed there"
    ):
        distribute.rotate_key(cluster.session)
    assert set(cluster.heard.values()) == {b"first"}


def test_a_cluster_without_quorum_starts_with_the_new_key(cluster: Watched) -> None:
    cluster.left = 12
    with pytest.raises(Gone):
        distribute.rotate_key(cluster.session)
    cluster.left, cluster.quorate = 10_000, False
    assert key.resume(cluster.session) == ["the members have a new key"]
    assert len(cluster.secrets["authkey"]) == 256
    assert "authkey.new" not in cluster.secrets
    assert cluster.loaded == {}, "it runs nothing, and starts once Puppet has put the key in place"


def test_machines_that_are_booted_later_get_the_new_key(cluster: Watched) -> None:
    cluster.machines = []
    assert distribute.rotate_key(cluster.session) is None
    assert len(cluster.secrets["authkey"]) == 256
    assert len(cluster.secrets["token"]) == 64
    assert cluster.ran == []


def test_without_an_interruption_up_changes_no_key(cluster: Watched) -> None:
    assert key.resume(cluster.session) == []
    assert cluster.ran == []


def test_a_dry_run_names_the_nodes(cluster: Watched) -> None:
    steps = previews.preview(lambda: distribute.rotate_key(cluster.session)).steps
    assert [step.subject for step in steps][:3] == NAMES
    assert sum("and a new key" in step.action for step in steps) == len(NAMES)
    assert set(cluster.heard.values()) == {b"first"}
