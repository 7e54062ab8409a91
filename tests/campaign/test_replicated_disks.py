"""Random faults under MariaDB and SQLite on a replicated disk, without fencing."""

import os
import random
from itertools import cycle, islice

import pytest

from ..integration import test_replicated_disks
from ..integration.banking import Bank
from ..integration.stores import FAULTS

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(0)]

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "10"))
SEED = int(os.environ.get("CAMPAIGN_SEED", random.randrange(10**6)))

opened = test_replicated_disks.opened
bank = test_replicated_disks.bank


def test_no_commit_is_lost_when_the_next_fault_comes_before_the_healing(bank: Bank) -> None:
    print(f"CAMPAIGN_SEED={SEED}")
    chance = random.Random(SEED)
    for _ in range(ROUNDS):
        bank.await_protected()
        holder = bank.await_commit()
        with bank.deaf(chance.choice(bank.others(holder)), holder):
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
