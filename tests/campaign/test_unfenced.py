"""Without fencing, the primary fails, and returns while its successor takes writes: no row is lost.

No read is stale either, except on a primary that wakes from a freeze, until it learns of its successor.

`CAMPAIGN_ROUNDS` (40) and `CAMPAIGN_SEED` (a new one each time, printed) choose the rounds of each release.
"""

import os
import random
import time
from pathlib import Path

import pytest

from ..integration.lab import Home
from ..integration.unfenced import FAULTS, Unfenced, unfenced

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "40"))
SEED = int(os.environ.get("CAMPAIGN_SEED", str(time.time_ns() % 1_000_000)))
# Seconds from the successor's first rows to the return.  It is a race, so the moment varies.
LATEST_RETURN = 6


def play(db: Unfenced, number: int) -> str:
    """Play and check a round.  Returns what happened."""
    fault = list(FAULTS.values())[number % len(FAULTS)]
    delay = random.Random(f"{SEED} {number}").uniform(0, LATEST_RETURN)
    former = db.await_whole()

    since = time.time()
    began = time.monotonic()
    assert fault.make(former.victim)
    successor = db.await_successor(former)
    paused = time.monotonic() - began
    time.sleep(delay)
    fault.lift(former.victim)

    rows = db.require_all_rows()
    stale = db.stale_reads(since)
    assert set(stale) <= ({former.name} if fault.name == "machine frozen" else set()), stale
    return (
        f"{fault.name} on {former.name}; {successor.name} had ten rows after {paused:.0f} s; return"
        f" {delay:.1f} s later; whole after {time.monotonic() - began:.0f} s; all {rows} rows on every node;"
        f" {len(stale.get(former.name, []))} stale reads"
    )


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_no_return_of_a_primary_loses_an_acknowledged_row(
    home: Home, suite: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with unfenced(home, suite, tmp_path) as db, capsys.disabled():
        for number in range(1, ROUNDS + 1):
            print(f"\n{suite}, seed {SEED}, {number}: {play(db, number)}", end="", flush=True)
