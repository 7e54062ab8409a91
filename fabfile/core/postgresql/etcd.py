"""The etcd in which Patroni elects primaries: its files, and the changes of its membership.

Members know each other by the names of their nodes, so a new address changes nothing here.
"Runtime reconfiguration" in etcd's manual.
"""

import json
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from ...node.shared.contract import ETCD_CLIENT_PORT, ETCD_FOLDER, ETCD_PEER_PORT
from ..files import answers
from ..files.contents import Files
from ..look import Question
from ..report import listed
from ..result import Result
from ..spec.database import majority
from ..templates import render, script

# Not 2379 and 2380: a host may have an etcd of its own.
CLIENT_PORT = ETCD_CLIENT_PORT
PEER_PORT = ETCD_PEER_PORT
PORTS = (CLIENT_PORT, PEER_PORT)
LOCAL = f"localhost:{CLIENT_PORT}"
_MOST_MEMBERS = 5
_UNIT = "/etc/systemd/system/sirikata-etcd.service"


@dataclass(frozen=True, kw_only=True)
class State:
    """What a node says of its etcd.

    files    checksums, by path
    data     whether it has the data of a member
    members  the members that it knows, if it runs
    keys     Patroni's keys, such as `db/leader`; None unless it is part of a majority
    refusal  why it takes no writes although it is part of a majority, in etcd's words
    """

    files: Mapping[str, str] = field(default_factory=dict)
    data: bool = False
    members: tuple[str, ...] = ()
    keys: Mapping[str, str] | None = None
    refusal: str = ""

    @property
    def healthy(self) -> bool:
        return self.keys is not None

    @property
    def writable(self) -> bool:
        return self.healthy and not self.refusal


@dataclass(frozen=True)
class Changes:
    """Members to `remove`; nodes that have data but are not to be members, to `wipe`; nodes to `join`."""

    remove: tuple[str, ...] = ()
    wipe: tuple[str, ...] = ()
    join: tuple[str, ...] = ()


def voters(nodes: Sequence[str]) -> list[str]:
    """The nodes that should be members, of all nodes in the order of their indexes."""
    return list(nodes[:_MOST_MEMBERS])


def endpoints(node: str, nodes: Sequence[str]) -> list[str]:
    """Where the clients on a node find etcd, in the order in which they try."""
    return [f"{name}:{CLIENT_PORT}" for name in sorted(voters(nodes), key=lambda name: name != node)]


def peer_url(node: str) -> str:
    return f"https://{node}:{PEER_PORT}"


def files(node: str, nodes: Sequence[str], authority: str, certificate: str) -> Files:
    """The files of a node, member or not."""
    unit = render(
        "etcd/etcd.service.j2", node=node, folder=ETCD_FOLDER, client_port=CLIENT_PORT, peer_port=PEER_PORT
    )
    return {
        f"{ETCD_FOLDER}/ca.crt": (authority, 0o644),
        f"{ETCD_FOLDER}/node.pem": (certificate, 0o600),
        f"{ETCD_FOLDER}/endpoints": ("\n".join(endpoints(node, nodes)) + "\n", 0o644),
        _UNIT: (unit, 0o644),
    }


def must_restart(state: State, wanted: Files) -> bool:
    """Whether a working member restarts when it gets those files: it reads its authorities only once."""
    return state.data and state.healthy and f"{ETCD_FOLDER}/ca.crt" in answers.outdated(state.files, wanted)


def question() -> Question[State]:
    paths = [f"{ETCD_FOLDER}/ca.crt", f"{ETCD_FOLDER}/node.pem", f"{ETCD_FOLDER}/endpoints", _UNIT]
    return Question(script("etcd/look.sh", paths=paths, endpoint=LOCAL), _state)


def _state(done: Result) -> State:
    values = answers.parse(done.out)
    running = json.loads("".join(values["state"]) or "{}")
    return State(
        files=answers.checksums(values["file"]),
        data=bool(values["data"]),
        members=tuple(running.get("members", ())),
        keys=running.get("keys"),
        refusal=running.get("refusal", ""),
    )


def agreed(states: Mapping[str, State]) -> State:
    """The state of a member that is part of a majority; an empty one if there is none."""
    return next((state for state in states.values() if state.healthy), State())


def refusal(states: Mapping[str, State]) -> str:
    """Why etcd takes no writes although it has a majority; empty if it takes them, or has none."""
    if any(state.writable for state in states.values()):
        return ""
    return agreed(states).refusal


def problems(nodes: Sequence[str], states: Mapping[str, State]) -> list[str]:
    """What is wrong with etcd on those of the nodes that answer, and what that costs."""
    members = {name: states[name] for name in voters(nodes) if name in states}
    empty = [name for name, state in members.items() if not state.data]
    failing = [name for name, state in members.items() if state.data and not state.healthy]
    sentences = []
    if reason := refusal(states):
        sentences.append(f"etcd refuses writes ({reason}), so there is no failover")
    if empty:
        sentences.append(f"etcd has no data on {listed(empty)}, so the loss of a machine can stop writes")
    if failing:
        sentences.append(f"etcd fails on {listed(failing)}, so the loss of a machine can stop writes")
    return sentences


def is_lost(states: Mapping[str, State], silent: Collection[str]) -> bool:
    """Whether no majority exists, or can ever return: too few members still have their data.

    `silent`: the nodes whose machines exist, but do not answer.  They may have data.
    """
    if agreed(states).healthy:
        return False
    keepers = {name for name, state in states.items() if state.data} | set(silent)
    memberships = [state.members for state in states.values() if state.members]
    if not memberships:
        return len(keepers) < 2
    return all(len(keepers.intersection(members)) < majority(len(members)) for members in memberships)


def changes(nodes: Sequence[str], states: Mapping[str, State]) -> Changes:
    """How the members of an etcd with a majority become the voters of these nodes.

    A member that does not work leaves and joins again.  A node that does not answer is left as it is, and
    while it is a member, etcd admits no other.
    """
    wanted = voters(nodes)
    members = agreed(states).members
    broken = [name for name, state in states.items() if not state.healthy]
    remove = [name for name in members if name not in wanted]
    wipe = [name for name, state in states.items() if state.data and name not in wanted]
    if any(name in wanted and name not in states for name in members):
        return Changes(tuple(remove), tuple(wipe))
    join = [name for name in wanted if name in broken]
    remove += [name for name in join if name in members]
    return Changes(tuple(remove), tuple(wipe), tuple(join))


def survives(states: Mapping[str, State], node: str) -> bool:
    """Whether etcd has a majority that takes writes without that node."""
    writable = [name for name, state in states.items() if state.writable and name != node]
    return len(writable) >= majority(len(agreed(states).members))
