"""volumes.compare: compares the replicas, and repairs them from their majority.

It compares the names, sizes, owners and modes of all files.  The first time, it also compares all contents.
"""

import argparse
import math
import os
import sys
import time

from .. import locks
from ..actions import Failure
from ..commands import run
from ..events import spool
from ..events.review import listed
from ..shared.alerts import Event
from ..shared.contract import LAUNCH
from ..shared.volumes import layout
from ..shared.volumes.settings import Settings
from . import bulk, mount, settings, sizes, verdict, views
from .repairs import Repairs
from .walk import Walk

COMMAND = (LAUNCH, "volumes.compare")
# Contents cross the network, which may be paid for.  So larger volumes take several nights.
_NIGHTLY_BYTES = 2 << 30
_MOST_NIGHTS = 30


def call(*arguments: str) -> None:
    """Run this program.  Raises Failure."""
    result = run(*COMMAND, *arguments)
    if not result.ok:
        raise Failure(result.reason)


def nights(size: int) -> int:
    """The number of nights in which the contents of that many bytes are compared once."""
    return min(max(math.ceil(size / _NIGHTLY_BYTES), 1), _MOST_NIGHTS)


def _compare_volume(known: Settings, volume: str) -> None:
    """A listing comes from one replica, so a backup would silently lack the files which that one lacks."""
    replicas = mount.connected(len(known["holders"]))
    walk = Walk(replicas, Repairs(known["holders"]), lambda _path, _entry: False)
    if len(replicas) > 1:
        _take(walk, f"volumes/{volume}")
    paths = sorted(path for path, difference in walk.disputed.items() if difference.aspect == "identity")
    if paths:
        raise Failure(
            f"files would be missing, since the replicas disagree about {listed(layout.names(paths))}"
        )


def _compare_all(known: Settings, chosen: dict[str, int], *, is_nightly: bool) -> None:
    count = len(known["holders"])
    last = verdict.read()
    period = nights(sum(sizes.known(name, max_age=3600) or 0 for name in known["volumes"]))
    turn = int(time.time() // 86400) % period

    def reads(path: str, entry: views.Entry) -> bool:
        # It changes while its replicas are read, one after another.
        if layout.is_image(path):
            return False
        return not last.has_read or path in last.disputed or (is_nightly and entry.identity % period == turn)

    walk = Walk(range(count), Repairs(known["holders"]), reads, chosen, is_nightly)
    try:
        _take(walk, "")
        unfinished = _finish_filling(walk)
    except (Failure, OSError) as error:
        # A missing replica has an alert of its own.
        if len(mount.connected(count)) == count:
            verdict.write(verdict.Verdict(last.has_read, last.disputed, str(error)))
        raise

    if walk.unhealed:
        verdict.write(verdict.Verdict(last.has_read, sorted({*walk.disputed, *last.disputed})))
        raise Failure(f"{listed(layout.names(sorted(walk.unhealed)))} must heal first")
    if unfinished:
        verdict.write(verdict.Verdict(last.has_read or not walk.has_gaps, last.disputed))
        raise Failure(
            f"the new replicas need another comparison, because of {listed(layout.names(unfinished))}"
        )
    verdict.write(verdict.Verdict(has_read=True, disputed=sorted(walk.disputed)))


def _finish_filling(first: Walk) -> list[str]:
    """Declare the new replicas complete if two walks prove that.  Returns the paths that raise doubts.

    One walk cannot tell a deleted file from one that a rename hides.  A deleted file is not seen again.
    """
    if not first.incomplete:
        return []
    if _doubts(first) or first.unhealed or first.disputed:
        return sorted(_doubts(first))

    repairs = Repairs(first.repairs.holders)
    second = Walk(first.replicas, repairs, lambda _path, _entry: False, incomplete=first.incomplete)
    try:
        second.run("")
    finally:
        _report(repairs)

    doubts = {*_doubts(second), *second.unhealed, *second.disputed}
    doubts |= _seen_elsewhere(first.missed, second) | _seen_elsewhere(second.missed, first)
    if not (doubts or first.has_gaps or second.has_gaps):
        for replica in first.incomplete:
            views.declare_complete(replica)
    return sorted(doubts)


def _doubts(walk: Walk) -> set[str]:
    repaired = {path for paths in walk.repairs.paths.values() for path in paths}
    doubts = repaired.difference(walk.disputed)
    return doubts | walk.moved if walk.has_gaps else doubts


def _seen_elsewhere(missed: dict[int, str], other: Walk) -> set[str]:
    """The missed paths that another walk knows as folders, or has missed too."""
    return {
        path for identity, path in missed.items() if identity in other.folders or identity in other.missed
    }


def _take(walk: Walk, top: str) -> None:
    views.mount(walk.replicas)
    walk.incomplete = [replica for replica in walk.replicas if views.is_incomplete(replica)]
    try:
        walk.run(top)
    finally:
        _report(walk.repairs)


def _report(repairs: Repairs) -> None:
    """The timeline gets a summary, and the log every path."""
    for node, paths in repairs.paths.items():
        names = layout.names(sorted(set(paths)))
        for name in names:
            print(f"repaired on {node}: {name}")
        detail = listed(names)
        if os.path.isdir(repairs.aside(node)):
            detail += f"; its own versions are in {repairs.aside(node)}"
        spool.record(Event(time.time(), "replica-repaired", node, "warning", detail=detail))


def _choice(known: Settings, node: str, name: str) -> dict[str, int]:
    disputed = verdict.read().disputed
    by_name = dict(zip(layout.names(disputed), disputed, strict=True))
    if node not in known["holders"]:
        raise Failure(f"{node} has no replica. Name one of {', '.join(known['holders'])}")
    if name not in by_name:
        first = known["holders"][0]
        raise Failure(f"{name} is not disputed here. Run this on {first}, with a name from the status")
    return {by_name[name]: known["holders"].index(node)}


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="volumes.compare", description=__doc__)
    modes = parser.add_mutually_exclusive_group()
    modes.add_argument(
        "--nightly", action="store_true", help="also compare this night's share of the contents"
    )
    modes.add_argument("--volume", help="only this one, in the replicas that run; fail if they disagree")
    modes.add_argument(
        "--keep", nargs=2, metavar=("NODE", "VOLUME:PATH"), help="decide about a disputed file"
    )
    options = parser.parse_args(arguments)
    known = settings.read()
    if known is None or len(known["holders"]) == 1:
        return 0
    if os.getpid() != 1:
        os.execvp(bulk.UNSHARE[0], [*bulk.UNSHARE, *COMMAND, *arguments])

    os.umask(0o022)
    os.makedirs(layout.RUNTIME, exist_ok=True)
    try:
        if options.volume:
            _compare_volume(known, options.volume)
            return 0
        with locks.held(f"{layout.RUNTIME}/comparison.lock"):
            chosen = _choice(known, *options.keep) if options.keep else {}
            _compare_all(known, chosen, is_nightly=options.nightly)
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    return 0
