"""Without fencing, links break, Corosync hangs and machines freeze: nothing runs twice, and no write is lost.

Only a machine that wakes may run its programs for a moment.  A slow network and busy processors kill nothing.

`CAMPAIGN_ROUNDS` (40) and `CAMPAIGN_SEED` (a new one each time, printed) choose the rounds of each release,
and `CAMPAIGN_MINUTES` (15) the time of each test without a fault.
"""

import os
import random
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from itertools import combinations, permutations
from pathlib import Path

import pytest

from fabfile.node.shared.contract import QUORUM_ISOLATED

from ..integration import splits, unfenced
from ..integration.lab import Home, eventually
from ..integration.splits import FAULTS, Watched, deaf_to, status_of, watching
from ..integration.stores import Stores
from ..integration.web import Site, node_addresses
from ..integration.website import sites
from . import wires
from .test_load import LOOPS, load

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "40"))
SEED = int(os.environ.get("CAMPAIGN_SEED", str(time.time_ns() % 1_000_000)))
MINUTES = float(os.environ.get("CAMPAIGN_MINUTES", "15"))

NODES = ("node0", "node1", "node2")
# A run of a job that never ends by itself, so that each fault meets one.
ENDLESS = ("sleep", "424244")
# All in seconds.
FLAPPING = 40
LONGEST_FLAP = 12
LATEST_REPAIR = 6  # after the others have taken over.  It is a race, so the moment varies.
AFTER_WAKING = 2


@dataclass
class Field:
    """The cluster, its websites by node, and the witnesses of its single instance and its endless job."""

    shop: Stores
    websites: dict[str, Site]
    single: Watched
    job: Watched

    @property
    def db(self) -> unfenced.Unfenced:
        return unfenced.Unfenced(self.shop.cluster)

    def await_whole(self) -> None:
        self.shop.cluster.await_online()
        self.db.await_whole()
        self.shop.await_whole()
        self.await_service(list(NODES))

    def await_service(self, nodes: list[str]) -> None:
        """Wait until those nodes serve visitors, write to all stores, and run both watched programs."""
        for server in self.db.servers:
            if server.name in nodes:
                unfenced.await_writes(server, count=1)
        self.shop.await_writes(nodes)

        def is_served() -> bool:
            return all(status_of(self.websites[node]) == 200 for node in nodes)

        def both_run() -> bool:
            return all(set(watched.places()) & set(nodes) for watched in (self.single, self.job))

        eventually(is_served, within=30, what=f"{nodes} serve the website")
        eventually(both_run, within=40, what=f"{nodes} run the single instance and the job")

    def await_majority(self) -> list[str]:
        """Wait until one node keeps away from the others.  Returns these."""

        def inside() -> list[str]:
            return [node for node in NODES if self.shop.machine(node).ask(f"test -e {QUORUM_ISOLATED}").exit]

        eventually(lambda: len(inside()) == 2, within=45, what="one node keeps away")
        return inside()

    def move_single(self, node: str) -> None:
        """Without the wait for its `stop-timeout`."""
        former = self.single.place()
        unit = "systemctl is-active sirikata-service-single"
        with self.shop.cluster.home.start("service.move", self.shop.cluster.name, "single", node[4:]) as move:
            machine = self.shop.machine(former)
            eventually(lambda: "deactivating" in machine.ask(unit).out, within=20, what="it is told to stop")
            self.single.victim(former).signal("KILL", "service")
            assert move.wait() == 0, move.communicate()

    def move_database(self, node: str) -> None:
        if self.db.await_whole().name != node:
            self.shop.cluster.ok("postgresql.switch", "db", f"--index={node[4:]}")

    def forget_broken_links(self) -> None:
        """Or each round would double the time for which a node keeps away."""
        for node in NODES:
            self.shop.machine(node).said("systemctl restart sirikata-quorum")

    def decisions(self, since: float) -> str:
        """The memberships of each node, and what its monitor of the quorum has done."""
        options = "--unit=sirikata-quorum --unit=corosync --grep='killed|this node|Members|scheduled'"
        journal = f"journalctl --quiet --output=short-precise --since=@{since:.0f} {options} || true"
        return "\n".join(self.shop.machine(node).said(journal) for node in NODES)

    def require_all_writes(self) -> str:
        """Assert that no acknowledged write is lost, and no run repeated.  Returns their numbers."""
        return (
            f"{self.db.require_all_rows()} rows, {self.shop.require_all_keys()} keys,"
            f" {self.shop.require_all_files()} files, {splits.require_no_repeated_run(self.shop)} runs"
        )


@dataclass(frozen=True)
class Fault:
    """`lasting` has the fault in its block, and gives the nodes that go on.  `node` is likely to leave."""

    name: str
    lasting: Callable[[Field, random.Random], AbstractContextManager[list[str]]]
    node: str


def of_machine(kind: str, node: str) -> Fault:
    @contextmanager
    def lasting(field: Field, _chance: random.Random) -> Iterator[list[str]]:
        assert FAULTS[kind].make(field.single.victim(node))
        try:
            yield field.shop.others(node)
        finally:
            FAULTS[kind].lift(field.single.victim(node))

    return Fault(f"{kind} on {node}", lasting, node)


def of_link(kind: str, ends: tuple[str, str]) -> Fault:
    pairs = [ends] if kind == "one way lost" else [ends, ends[::-1]]

    @contextmanager
    def lasting(field: Field, chance: random.Random) -> Iterator[list[str]]:
        steady_at = time.monotonic() + (FLAPPING if kind == "link flapping" else 0)
        while time.monotonic() < steady_at:
            with deaf_to(field.shop, *pairs):
                time.sleep(chance.uniform(1, LONGEST_FLAP))
            time.sleep(chance.uniform(1, LONGEST_FLAP / 2))
        with deaf_to(field.shop, *pairs):
            yield field.await_majority()
        field.shop.cluster.await_online()
        field.forget_broken_links()

    # Corosync keeps node0, and prefers node2 to node1.
    return Fault(f"{kind} between {ends[0]} and {ends[1]}", lasting, min(set(ends) - {"node0"}))


def fault_of(number: int, home: str) -> Fault:
    """The kinds take turns, and so do the links of each kind.  `home`: the node of the job's run."""
    turn, kind = divmod(number, 5)
    links = list(combinations(NODES, 2))
    directions = list(permutations(NODES, 2))
    return [
        of_link("link broken", links[(SEED + turn) % len(links)]),
        of_machine("machine frozen", home),
        of_link("one way lost", directions[(SEED + turn) % len(directions)]),
        of_machine("corosync stopped", home),
        of_link("link flapping", links[(SEED + turn + 1) % len(links)]),
    ][kind]


def play(field: Field, number: int) -> str:
    """Play and check a round.  Returns what happened."""
    chance = random.Random(f"{SEED} {number}")
    fault = fault_of(number, field.job.place())
    if field.single.place() != fault.node:
        field.move_single(fault.node)
    if number % 2:
        field.move_database(field.single.place())
    places = {"the single instance": field.single.place(), "the job": field.job.place()}
    places["the database"] = field.db.await_whole().name

    since = time.time()
    began = time.monotonic()
    with fault.lasting(field, chance) as majority:
        field.await_service(majority)
        successors = field.single.running(), field.job.running()
        time.sleep(chance.uniform(0, LATEST_REPAIR))
        repaired = time.time()
    field.await_whole()

    [outside] = set(NODES) - set(majority)
    has_woken = fault.name.startswith("machine frozen")
    overlaps = field.single.twice(began) + field.job.twice(began)
    assert all(has_woken and overlap.seconds < AFTER_WAKING for overlap in overlaps), (fault.name, overlaps)
    running = field.single.running(), field.job.running()
    assert running == successors, f"{fault.name}: a second failover\n{field.decisions(since)}"
    stale = field.db.stale_reads(since)
    assert set(stale) <= ({outside} if has_woken else set()), (fault.name, stale)

    commits = [field.db.pause(majority, since)]
    pauses = commits + [field.shop.pause(log, majority, since) for log in ("keys", "counts")]
    had = [program for program, node in places.items() if node == outside]
    late_reads = stale.get(outside, [])
    return (
        f"{fault.name}; {outside} left with {', '.join(had) or 'nothing'}; rows, keys and files paused for"
        f" {', '.join(f'{pause:.0f}' for pause in pauses)} s; whole after {time.monotonic() - began:.0f} s;"
        f" twice for {max((overlap.seconds for overlap in overlaps), default=0):.1f} s;"
        f" {len(late_reads)} stale reads in {max([repaired, *late_reads]) - repaired:.1f} s"
    )


def describe(home: Home, folder: Path, suite: str) -> Stores:
    shop = splits.describe(home, folder, suite)
    shop.document["packages"].append("python3-psycopg2")
    endless = {"command": f"/bin/sh -c 'exec {' '.join(ENDLESS)}'", "schedule": "* * * * *"}
    jobs = {"job": splits.JOB | {"with": "single"}, "endless": endless | {"with": "single"}}
    shop.document["services"] |= unfenced.CLIENTS | jobs
    return shop


@pytest.fixture(scope="module", params=["bookworm", "trixie"])
def shop(
    guarded: Home, request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Stores]:
    made = describe(guarded, tmp_path_factory.mktemp("splits"), request.param)
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")


@pytest.fixture
def field(shop: Stores) -> Iterator[Field]:
    with watching(shop.cluster, NODES) as single, watching(shop.cluster, NODES, ENDLESS) as job:
        made = Field(shop, dict(zip(NODES, sites(shop), strict=True)), single, job)
        made.await_whole()
        yield made


def test_no_split_runs_anything_twice_or_loses_a_write(
    field: Field, capsys: pytest.CaptureFixture[str]
) -> None:
    with capsys.disabled():
        for number in range(ROUNDS):
            print(f"\nseed {SEED}, {number + 1}: {play(field, number)}", end="", flush=True)
        print(f"\nnone is lost of {field.require_all_writes()}")


def slow_network(shop: Stores) -> AbstractContextManager[None]:
    return wires.between_nodes(shop.cluster.id, node_addresses(shop.cluster), round_trip=25, loss=1)


def busy_processors(_shop: Stores) -> AbstractContextManager[None]:
    return load(LOOPS)


@pytest.mark.parametrize("burden", [slow_network, busy_processors])
def test_a_burden_kills_nothing(
    field: Field, burden: Callable[[Stores], AbstractContextManager[None]]
) -> None:
    since = time.time()
    before = field.single.running(), field.job.running()
    with burden(field.shop):
        time.sleep(MINUTES * 60)
        field.await_service(list(NODES))

    journal = f"journalctl --quiet --unit=sirikata-quorum --since=@{since + 1:.0f}"
    assert [field.shop.machine(node).said(journal) for node in NODES] == ["", "", ""]
    assert (field.single.running(), field.job.running()) == before
    field.require_all_writes()
