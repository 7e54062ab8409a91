"""Power cuts that lose what was not synced, under an application that never calls fsync.

`CAMPAIGN_ROUNDS` (30) and `CAMPAIGN_SEED` (a new one each time, printed) choose the rounds.  No command
repairs anything: the nodes only get their power back.
"""

import json
import os
import random
import shutil
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import dataclass
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from ..integration.database import Running
from ..integration.lab import Home, eventually
from ..integration.stores import BRICK, FAULTS, MEDIA, Stores, stores
from ..integration.unfenced import sql
from ..integration.web import node_addresses, own_authority
from .customers import DOMAIN, Customers, NotSent, Unanswered
from .faults import black_out
from .servers import Server
from .tree import LISTING, Tree

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "30"))
SEED = int(os.environ.get("CAMPAIGN_SEED", str(time.time_ns() % 1_000_000)))
SERVICES = {
    "db": {"postgresql": {"address": "none"}},
    "queue": {"redis": {}},
    "web": {
        "source": "./workshop",
        "command": "/usr/bin/python3 app.py",
        "user": "shop",
        "database": "db",
        "redis": "queue",
        "volumes": ["media:./media"],
        "copies": "all",
        "domain": DOMAIN,
        "port": 8000,
    },
}
REPOSITORY = (
    "git init --quiet --bare --template= media/repository && cd media/repository"
    " && git config core.fsync none && git config receive.autogc false"
)


@dataclass
class Workshop:
    site: Stores
    customers: Customers

    def await_operations(self, nodes: Sequence[str], count: int) -> None:
        counts = self.customers.counts
        wanted = {node: counts.get(node, 0) + count for node in nodes}

        def have_worked() -> bool:
            return all(counts.get(node, 0) >= wanted[node] for node in nodes)

        eventually(have_worked, within=60, what=f"{', '.join(nodes)} change files")

    def await_whole(self) -> None:
        refusals = []

        def all_serve() -> bool:
            for node, add in product(self.site.nodes, (self.customers.add_row, self.customers.add_key)):
                try:
                    add(node)
                except (NotSent, Unanswered) as error:
                    refusals.append(f"{add.__name__} on {node}: {error!r}")
                    return False
            return True

        try:
            eventually(all_serve, within=60, what="all nodes take rows and keys")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{refusals[-1]}") from error
        self.site.await_whole()
        Running(self.site.cluster, url="").await_whole()

    def await_git(self) -> None:
        """A push goes on after its client has given up, and would change the replicas while they are read."""

        def has_ended() -> bool:
            nodes = map(self.site.machine, self.site.nodes)
            return all(node.sudo("pgrep --uid shop git").exit == 1 for node in nodes)

        eventually(has_ended, within=60, what="git has ended on all nodes")

    def listings(self, folder: str, *tops: str) -> dict[str, dict[str, str]]:
        def listing(node: str) -> dict[str, str]:
            done = self.site.machine(node).sudo(f"python3 - {folder} {' '.join(tops)}", LISTING.encode())
            assert done.exit == 0, done
            return json.loads(done.out)

        with ThreadPoolExecutor() as pool:
            return dict(zip(self.site.nodes, pool.map(listing, self.site.nodes), strict=True))

    def require_files(self) -> None:
        """The replicas come first, since a look through a mount may heal them."""
        tops = [tree.top for tree in self.customers.trees]
        replicas = self.listings(f"{BRICK}/volumes/media/files", *tops, "repository")
        mounts = self.listings(MEDIA, *tops)
        problems = []
        for node in self.site.nodes:
            for tree in self.customers.trees:
                problems += [f"replica on {node}: {text}" for text in tree.differences(replicas[node])]
                problems += [f"mount on {node}: {text}" for text in tree.differences(mounts[node])]
            if unequal := replicas[node].items() ^ replicas["node0"].items():
                problems.append(f"the replicas on node0 and {node} differ: {sorted(unequal)[:10]}")
        assert not problems, "\n".join(problems)

    def require_commits(self) -> None:
        """In one replica, which equals the others."""
        git = f"git --git-dir={BRICK}/volumes/media/files/repository"
        node = self.site.machine("node0")
        lines = node.said(f"{git} for-each-ref --format='%(refname) %(objectname)'").splitlines()
        assert self.customers.branches.items() <= dict(line.split() for line in lines).items()
        node.said(f"{git} fsck --no-dangling")

    def require_rows(self) -> None:
        servers = [Server(self.site.machine(node), "", "") for node in self.site.nodes]

        def have_all_rows() -> bool:
            return all(self.customers.rows <= set(sql(server, "table ledger")) for server in servers)

        eventually(have_all_rows, within=5, what="every node has every row")

    def require_keys(self) -> None:
        present = set(self.customers.ask("node0", "command", "SMEMBERS", "ledger"))
        assert {entry: sent for entry, sent in self.customers.keys.items() if entry not in present} == {}

    def play(self, fault: str, generator: random.Random) -> str:
        """Play and check a round.  Returns its story."""
        site = self.site
        customers = self.customers
        lost = generator.sample(site.nodes, 3 if fault == "blackout" else 1)
        victims = [site.victim(node) for node in lost]
        survivors = [node for node in site.nodes if node not in lost]
        customers.errors.clear()

        with customers.working():
            self.await_operations(site.nodes, generator.randint(10, 40))
            began = time.time()
            if fault == "blackout":
                black_out(victims)
            else:
                assert FAULTS[fault].make(victims[0])
            # Some nodes return before the others have missed them.
            self.await_operations(survivors, generator.choice([0, 15, 15]))
            for victim in victims:
                assert FAULTS.get(fault, FAULTS["power cut"]).lift(victim)
            self.await_operations(site.nodes, 3)

        self.await_git()
        self.await_whole()
        self.require_files()
        self.require_commits()
        self.require_rows()
        self.require_keys()
        errors = [text for node, text in customers.errors if node in survivors]
        return (
            f"{fault} of {', '.join(lost)}; kept {sum(customers.counts.values())} operations on files,"
            f" {len(customers.branches)} pushes, {len(customers.rows)} rows and {len(customers.keys)} writes"
            f" to Redis; errors of other nodes: {errors}; {time.time() - began:.0f} s"
        )

    def push_large_commits(self) -> None:
        """Through each proxy, after an upload that has got an early answer.  Then fetch all of them."""
        for node in self.site.nodes:
            self.customers.abandon_upload(node)
            self.customers.push(node, 25_000_000 if node == "node0" else 2_000_000, patience=600)
        done = self.customers.git("node1", "clone", "--mirror", f"https://{DOMAIN}/repository", "mirror")
        assert done.exit == 0, done
        self.require_commits()


def application(folder: Path) -> dict[str, Any]:
    """Copy the source into a folder.  Returns the keys of its cluster file."""
    shutil.copytree(Path(__file__).with_name("workshop"), folder / "workshop")
    return {"packages": ["git", "python3-psycopg2", "python3-redis"], "services": deepcopy(SERVICES)}


def furnished(site: Stores) -> Workshop:
    """Give the running application its repository, its table and its folders."""
    addresses = dict(zip(site.nodes, node_addresses(site.cluster), strict=True))
    trees = [Tree(f"tree{number}", random.Random(f"{SEED} {number}")) for number in range(3)]
    customers = Customers(addresses, site.folder / "authority.crt", site.folder / "clone", trees)
    customers.authority.write_text(own_authority(site.cluster))
    customers.clone.mkdir()
    assert customers.git("node0", "init", "--bare").exit == 0
    site.cluster.ok("service.run", "web", REPOSITORY)
    customers.ask("node0", "sql", "create table ledger (entry text primary key)")
    for tree in trees:
        customers.ask("node0", "mkdir", tree.top)
    return Workshop(site, customers)


@contextmanager
def opened(home: Home, folder: Path, suite: str) -> Iterator[Workshop]:
    with stores(home, folder, volume=True, suite=suite, fencing=False, **application(folder)) as site:
        yield furnished(site)


@pytest.mark.parametrize(("suite", "disk"), [("bookworm", "ext4"), ("trixie", "ext4"), ("trixie", "xfs")])
def test_no_power_cut_undoes_what_was_acknowledged(
    home: Home,
    suite: str,
    disk: str,
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("SIRIKATA_LOCAL_DISK", disk)
    with opened(home, tmp_path, suite) as workshop, capsys.disabled():
        for number in range(1, ROUNDS + 1):
            fault = "power cut" if number % 5 else "blackout"
            story = workshop.play(fault, random.Random(f"{SEED} {number}"))
            print(f"\n{suite}, {disk}, seed {SEED}, {number}: {story}", end="", flush=True)
        assert workshop.customers.branches, "no push was acknowledged between the cuts"
        workshop.push_large_commits()


def test_a_node_that_is_cut_off_or_frozen_undoes_nothing(
    home: Home, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with opened(home, tmp_path, "trixie") as workshop, capsys.disabled():
        for number in range(1, ROUNDS + 1):
            fault = "cable pulled" if number % 3 else "machine frozen"
            story = workshop.play(fault, random.Random(f"{SEED} {number}"))
            print(f"\nseed {SEED}, {number}: {story}", end="", flush=True)
