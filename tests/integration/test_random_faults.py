"""The short form of the campaign of random faults: once each kind that no other test here has.

All of them, and pairs: tests/campaign/test_fencing.py.
"""

import time

from ..campaign.faults import KINDS as ALL
from ..campaign.faults import Plan
from ..campaign.rounds import field_of
from .lab import Cluster

KINDS = [
    kind
    for kind in ALL
    if kind.name in ("corosync killed", "pacemaker-controld killed", "machine frozen", "corosync stopped")
]
# Seconds until a cluster counts as not healed; for all rounds: far more than they take where other tests run
# beside them.
PATIENCE, SECONDS = 300, 900


def test_no_fault_runs_a_service_twice_and_the_cluster_heals(trixie: Cluster) -> None:
    with field_of(trixie, 3, PATIENCE) as field:
        end = time.monotonic() + SECONDS
        for number, kind in enumerate(KINDS):
            assert time.monotonic() < end, f"{number} rounds took more than {SECONDS} s"
            # The service is hit by whatever costs its node, and by each second of the others.
            result = field.play(Plan((kind,), at_home=kind.out or number % 2 == 0, others=(0.0,)))
            assert not result.twice, result
            assert result.healed and result.back is not None, result
