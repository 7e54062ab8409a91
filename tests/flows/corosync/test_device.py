"""A quorum device comes and goes without a moment in which the members have no quorum.

The members are simulated: they count votes as votequorum(5) does, after each script that runs on one of them.
"""

from contextlib import closing
from dataclasses import dataclass, replace
from itertools import count
from typing import Any, cast

import pytest

from fabfile.core.corosync import config
from fabfile.core.corosync.device import DeviceView
from fabfile.core.errors import ClusterError, NodeError, UsageError
from fabfile.core.result import Result
from fabfile.core.spec.node import Node
from fabfile.effects.changes import DryRun
from fabfile.effects.store.store import Store
from fabfile.flows import switches
from fabfile.flows.corosync import distribute, transaction
from fabfile.flows.facts.corosync import quorum_device
from fabfile.flows.machines import adopt
from fabfile.flows.membership import device
from fabfile.flows.pacemaker import quorum
from fabfile.flows.session import Session
from tests.builders import nodes, spec

from ..fakes import Told, opened
from ..scripted import Scripted, master
from ..simulated import FILES


@dataclass
class Member:
    """A node: its corosync.conf, the one that it runs with, and the certificates of its corosync-qdevice."""

    conf: str = ""
    old: str = ""
    loaded: str = ""
    given: bytes = b""
    used: bytes = b""
    starts: int = 0
    tie_breaker: bool = False


class Lab(Scripted):
    """The members, and the Puppet master with corosync-qnetd, whose certificates are `served`.

    `cut`: which of the scripts does not run any more, by Ctrl-C.  `silent`: the master does not respond;
    `mute`: corosync-qnetd does not vote.
    """

    def __init__(self, size: int = 2) -> None:
        super().__init__({})
        self.members = {node.name: Member() for node in nodes(size)}
        self.served, self.address, self.dead = b"QQ==\nQg==\n", "198.18.0.2", set[str]()
        self.cut, self.ran, self.staged = 0, 0, ""
        self.silent = self.mute = False

    def sudo(self, node: Node, script: str, *, stdin: bytes = b"", **options: Any) -> Result:
        self.ran += 1
        if self.ran == self.cut:
            raise KeyboardInterrupt
        if node.role == "master":
            if self.silent:
                raise NodeError(node.name, "cannot be reached")
            return Result(0, self.served.decode(), "")
        name = max((each for each in FILES if FILES[each] in script), key=lambda n: script.find(FILES[n]))
        member = self.members[node.name]
        printed = f"yes\n{member.conf}" if name == "corosync/show-file" else ""
        self._act(name, member, stdin)
        assert self.quorate(), f"{name} on {node.name} has cost the quorum"
        return Result(0, printed or self._status(node, member), "")

    run = sudo

    def _act(self, name: str, member: Member, stdin: bytes) -> None:
        if name == "corosync/stage":
            self.staged = stdin.decode()
        elif name == "corosync/commit":
            member.old, member.conf = member.conf, self.staged
        elif name == "corosync/rollback":
            member.conf, member.old = member.old or member.conf, ""
        elif name == "corosync/reload":
            for each in self.members.values():
                each.loaded = each.conf
        elif name == "corosync/qdevice-prepare":
            member.given = stdin
        elif name == "corosync/qdevice-stop":
            member.given = member.used = b""
        elif name == "corosync/qdevice-start" and not self.votes(member):
            member.used, member.starts = member.given, member.starts + 1
            if not self.votes(member):
                raise NodeError("node", "a command exited with 1", "the quorum device does not vote")

    def votes(self, member: Member) -> bool:
        """Whether a member has the vote of the device that its configuration names."""
        reached = config.quorum_device(member.loaded) == self.address and not (self.silent or self.mute)
        return reached and member.used == self.served

    def quorate(self) -> bool:
        """Whether all members that live have quorum (corosync's exec/votequorum.c, calculate_quorum)."""
        living = [member for name, member in self.members.items() if name not in self.dead]
        for member in living:
            expected = len(config.members(member.loaded)) + bool(config.quorum_device(member.loaded))
            needed = 1 if "quorum.two_node" in config.parse(member.loaded) else expected // 2 + 1
            if len(living) + self.votes(member) < needed:
                return False
        return True

    def _status(self, node: Node, member: Member) -> str:
        lines = [f"version={config.config_version(member.loaded)}", f"device_votes={int(self.votes(member))}"]
        lines += ["tie_breaker=yes"] if member.tie_breaker else []
        return "\n".join(["active=yes", "quorate=yes", f"node_id={node.node_id}", *lines, ""])


@pytest.fixture(autouse=True)
def fenced(monkeypatch: pytest.MonkeyPatch) -> list[bool]:
    """Whether a device decided between two nodes, each time that fencing was aligned; and no Puppet."""
    calls: list[bool] = []

    def align(session: Session) -> None:
        calls.append(bool(session.store.state().quorum_device))

    monkeypatch.setattr(device.fencing, "reconcile_fencing", align)
    monkeypatch.setattr(device.quorum, "require", lambda session: None)
    monkeypatch.setattr(transaction.puppet_master, "publish", lambda *_: None)
    return calls


def formed(lab: Lab, **changes: Any) -> Session:
    """A cluster of those members, formed without a device."""
    size = len(lab.members)
    session = opened(spec(size=size, **changes), [master(address=lab.address), *nodes(size)])
    text = distribute.save(session)
    for member in lab.members.values():
        member.conf = member.loaded = text
    return replace(session, remote=cast(Any, lab))


def again(session: Session, lab: Lab) -> Session:
    """The cluster as the next command opens it."""
    cast(Any, session.provider).machines = [master(address=lab.address), *nodes(len(lab.members))]
    session.list_machines()
    return session


def in_force(session: Session, lab: Lab) -> bool:
    """Whether everything says that there is a device, and it votes."""
    known = (session.store.spec().quorum_device, session.store.state().quorum_device)
    return known == ("own", lab.address) and all(map(lab.votes, lab.members.values()))


def gone(session: Session, lab: Lab) -> bool:
    """Whether nothing is left of a device."""
    known = (session.store.spec().quorum_device, session.store.state().quorum_device)
    left = {(config.quorum_device(each.loaded), each.given, each.used) for each in lab.members.values()}
    return known == ("", "") and left == {("", b"", b"")}


def test_either_of_two_nodes_goes_on_with_a_device_and_without_the_other(fenced: list[bool]) -> None:
    lab = Lab()
    session = formed(lab)
    found = switches.quorum_device(session, "own")
    assert found == DeviceView(host="own", address=lab.address, voting=("node0", "node1"))
    assert in_force(session, lab)
    lab.dead = {"node0"}
    assert lab.quorate()
    assert fenced == [True], "without a head start, which would only make them slower"


def test_it_goes_while_a_node_is_lost_and_the_other_keeps_its_quorum(fenced: list[bool]) -> None:
    lab = Lab()
    session = formed(lab)
    switches.quorum_device(session, "own")
    lab.dead = {"node1"}
    puppet, node0, node1 = session.machines()
    cast(Any, session.provider).machines = [puppet, node0, replace(node1, state="stopped")]
    assert switches.quorum_device(session, "off") is None
    assert "two_node: 1" in lab.members["node0"].loaded
    assert fenced == [True, False], "of two nodes that both have quorum one is ahead, before they do"


@pytest.mark.parametrize("first", ["own", "off"])
def test_whatever_is_interrupted_is_ended_by_the_same_command_its_opposite_or_up(first: str) -> None:
    for cut in count(1):
        ending = ("own", "off", "up")[cut % 3]
        lab = Lab()
        session = formed(lab)
        if first == "off":
            switches.quorum_device(session, "own")
        lab.ran, lab.cut = 0, cut
        try:
            switches.quorum_device(again(session, lab), first)
            break
        except KeyboardInterrupt:
            lab.cut = 0
        if ending == "up":
            device.reconcile_device(again(session, lab))
        else:
            switches.quorum_device(again(session, lab), ending)
        wanted = session.store.spec().quorum_device == "own"
        assert (in_force if wanted else gone)(session, lab), (cut, ending)
        session.store.remove()
    assert cut > 5


def test_up_gives_a_node_that_was_replaced_its_certificates_and_restarts_no_other() -> None:
    lab = Lab()
    session = formed(lab)
    switches.quorum_device(session, "own")
    conf = lab.members["node1"].conf
    lab.members["node1"] = Member(conf=conf, loaded=conf)
    assert device.reconcile_device(again(session, lab)) == [
        "the quorum device beside the Puppet master votes"
    ]
    assert in_force(session, lab)
    assert [member.starts for member in lab.members.values()] == [1, 1]
    assert device.reconcile_device(again(session, lab)) == []


def test_up_follows_a_master_that_was_rebuilt() -> None:
    lab = Lab()
    session = formed(lab)
    switches.quorum_device(session, "own")
    lab.served, lab.address = b"QQ==\nQw==\n", "198.18.0.3"
    device.reconcile_device(again(session, lab))
    assert in_force(session, lab)


def test_a_device_that_does_not_vote_is_removed_again() -> None:
    lab = Lab()
    session = formed(lab)
    lab.mute = True
    with pytest.raises(ClusterError, match="the quorum device does not vote"):
        switches.quorum_device(session, "own")
    assert "two_node: 1" in lab.members["node0"].loaded


def test_up_goes_on_without_a_device_whose_host_is_gone_until_it_is_back() -> None:
    lab = Lab()
    session = formed(lab)
    switches.quorum_device(session, "own")
    lab.silent = True
    assert device.reconcile_device(again(session, lab)) == []
    assert "is not active: puppet: cannot be reached" in cast(Told, session.report).warnings[-1]
    assert "two_node: 1" in lab.members["node0"].loaded
    lab.silent = False
    device.reconcile_device(again(session, lab))
    assert in_force(session, lab)


def test_members_with_a_tie_breaker_are_restarted_first(monkeypatch: pytest.MonkeyPatch) -> None:
    lab = Lab(4)
    session = formed(lab)
    lab.members["node0"].tie_breaker = lab.members["node2"].tie_breaker = True
    monkeypatch.setattr(device.roll, "restart_outdated_corosync", lambda session: [])
    with pytest.raises(ClusterError, match="on node0, node2 started with auto_tie_breaker"):
        switches.quorum_device(session, "own")

    def restarted(session: Session) -> list[str]:
        for member in lab.members.values():
            assert "auto_tie_breaker" not in member.conf
            member.tie_breaker = False
        return ["corosync restarted"]

    monkeypatch.setattr(device.roll, "restart_outdated_corosync", restarted)
    switches.quorum_device(again(session, lab), "own")
    assert in_force(session, lab)


def test_while_a_member_is_missing_nothing_is_changed() -> None:
    lab = Lab()
    session = formed(lab)
    machines = session.machines()
    cast(Any, session.provider).machines = [*machines[:2], replace(machines[2], state="stopped")]
    session.list_machines()
    with pytest.raises(ClusterError, match="node1 is not online, and the quorum could be lost"):
        switches.quorum_device(session, "own")
    assert not config.quorum_device(lab.members["node0"].loaded)


def test_half_of_four_nodes_keep_the_device_that_gives_them_their_quorum() -> None:
    lab = Lab(4)
    session = formed(lab)
    switches.quorum_device(session, "own")
    machines = session.machines()
    lost = [replace(node, state="stopped") for node in machines[3:]]
    cast(Any, session.provider).machines = [*machines[:3], *lost]
    session.list_machines()
    with pytest.raises(ClusterError, match="more than half of its 4 nodes must be online"):
        switches.quorum_device(replace(session, spec=session.store.spec()), "off")
    assert in_force(session, lab)


def test_a_cluster_without_machines_gets_it_with_them() -> None:
    session = opened(spec(size=2))
    assert switches.quorum_device(session, "own") == DeviceView(host="own", address="")
    assert session.store.spec().quorum_device == "own"
    assert switches.quorum_device(replace(session, spec=session.store.spec()), "off") is None
    assert session.store.spec().quorum_device == ""


def test_a_dry_run_says_what_comes() -> None:
    lab = Lab()
    session = formed(lab)

    def previewed(place: str) -> list[str]:
        def change() -> None:
            # A store that is opened in a dry run is a copy.
            switches.quorum_device(replace(session, store=Store("demo")), place)

        with closing(DryRun()) as run:
            return run.preview(change).lines()

    assert previewed("own") == ["demo: set up a quorum device beside the Puppet master"]
    assert gone(session, lab)
    switches.quorum_device(session, "own")
    session = again(session, lab)
    assert previewed("off") == ["demo: remove the quorum device"]
    assert in_force(session, lab)


def test_a_host_that_does_not_respond_is_named_with_what_it_keeps(monkeypatch: pytest.MonkeyPatch) -> None:
    class Dead:
        def sudo(self, script: str) -> Result:
            raise NodeError("w1", "cannot be reached")

    monkeypatch.setattr(device.host, "outside", lambda session, host: Dead())
    session = opened(spec(size=2, quorum_device="jane@w1"))
    device.forget(session)
    (warning,) = cast(Told, session.report).warnings
    assert warning.startswith("w1 still has /etc/corosync/qnetd/nssdb/cluster-demo.*, which you may delete")


def test_the_vote_of_the_device_counts_where_a_node_is_to_go(monkeypatch: pytest.MonkeyPatch) -> None:
    lab = Lab()
    session = formed(lab)
    switches.quorum_device(session, "own")
    session = again(session, lab)
    seen = quorum.pacemaker.Look(found=None, problems=(), answered=False)
    monkeypatch.setattr(quorum.pacemaker, "look", lambda session, nodes: seen)
    assert quorum.loss(session, nodes()[1]) == ""
    lab.silent = True
    assert "no quorum: 1 of 3 votes, but it needs 2" in quorum.loss(session, nodes()[1])
    found = quorum_device(session, nodes(2))
    assert found is not None
    assert found.silent == ("node0", "node1")


@pytest.mark.parametrize(
    ("address", "place"), [("198.18.0.2", "own"), ("w1.example.edu", "w1.example.edu"), ("", "")]
)
def test_an_adopted_cluster_keeps_the_device_that_its_members_have(address: str, place: str) -> None:
    session = opened(spec(size=2), [master(), *nodes(2)])
    assert adopt.with_device(session, session.machines(), address).quorum_device == place
    assert session.store.state().quorum_device == address


@pytest.mark.parametrize(
    ("host", "changes", "said"),
    [
        ("own", {"size": 3}, "'demo' has 3 nodes, but a quorum device requires an even number"),
        ("w 1", {}, r"must be own, for the machine of the Puppet master, or \[user@\]host"),
        ("w1", {"quorum_device": "own"}, "has a quorum device beside the Puppet master. Remove it first"),
        ("w1", {}, "local machines cannot reach hosts outside of their cluster"),
        ("own", {"provider": "ec2", "puppet_master": "localhost"}, "means the local host on every host"),
        ("jane@node1", {"provider": "ec2"}, "node1 is a node of 'demo'"),
    ],
)
def test_a_host_that_cannot_be_one_is_refused(host: str, changes: dict[str, Any], said: str) -> None:
    session = opened(spec(**{"size": 2, **changes}), nodes(2))
    session.store.update_state(attempts=1)  # of launches on EC2
    with pytest.raises(UsageError, match=said):
        switches.quorum_device(session, host)
