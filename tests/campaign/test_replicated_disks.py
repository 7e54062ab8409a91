"""Random faults under MariaDB and SQLite on a replicated disk, without fencing."""

import os
import random
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import cycle, islice

import pytest

from fabfile.core.contract import GLUSTER_PORT

from ..integration import test_replicated_disks
from ..integration.banking import Bank
from ..integration.lab import SUDO, call, eventually
from ..integration.stores import FAULTS

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(0)]

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "10"))
SEED = int(os.environ.get("CAMPAIGN_SEED", random.randrange(10**6)))

opened = test_replicated_disks.opened
bank = test_replicated_disks.bank


@contextmanager
def deaf(bank: Bank, node: str, other: str) -> Iterator[None]:
    """The replica of one node gets nothing from another node."""
    rule = f"ip saddr {bank.addresses[other]} tcp dport {GLUSTER_PORT} drop"
    nft = [*SUDO, "ip", "netns", "exec", f"sirikata-{bank.cluster.id}.{node}", "nft"]
    chain = f"chain input {{ type filter hook input priority 0; {rule}; }}"
    assert call([*nft, f"table ip deaf {{ {chain}; }}"]).exit == 0
    try:
        eventually(lambda: bank.view()["state"] == "degraded", within=20, what="the holder gives it up")
        yield
    finally:
        assert call([*nft, "delete table ip deaf"]).exit == 0


def test_no_commit_is_lost_when_the_next_fault_comes_before_the_healing(bank: Bank) -> None:
    print(f"CAMPAIGN_SEED={SEED}")
    chance = random.Random(SEED)
    for _ in range(ROUNDS):
        bank.await_protected()
        holder = bank.await_commit()
        with deaf(bank, chance.choice(bank.others(holder)), holder):
            bank.require_all_commits()
            with bank.lost(holder, chance.choice(sorted(FAULTS))):
                bank.require_all_commits()
    bank.await_protected()
    bank.require_all_commits()
    bank.require_equal_replicas(bank.nodes)


def test_the_replicas_agree_on_a_write_that_has_reached_only_one_survivor(bank: Bank) -> None:
    for fault in islice(cycle(FAULTS), ROUNDS):
        holder = bank.await_commit()
        with bank.lost(holder, fault, amid_write=True):
            bank.require_all_commits()
            bank.require_equal_replicas(bank.others(holder))
        bank.await_protected()
    bank.require_all_commits()
    bank.require_equal_replicas(bank.nodes)
