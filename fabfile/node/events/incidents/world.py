"""The rule about a Sirikata world that has lost objects, although all of its services run.

Objects also come, move and go by themselves.  A failure differs from that: it takes all objects of a space or
an object host, and they are nowhere else.  Or the objects of a scene have never all been in the world.
"""

from collections.abc import Mapping
from re import Pattern

from ...sirikata.objects import HOST, SPACE
from ..review import Review, listed

# Seconds: several counts of each node, and time for restarted object hosts to connect.
_GRACE = 60
# Seconds after the start of a host in which the counts may still be those of its last run.
_STALE = 30


def report(review: Review) -> None:
    """Open and resolve the incident; `state.objects` keeps the counts of the world when it was last whole."""
    state = review.state
    for name in state.objects:
        if HOST.fullmatch(name) and name not in review.status.resources:
            review.resolve("objects", "world", f"{name} was removed")
            state.objects = {}

    counts = _counts(review)
    if counts is None:
        return
    shortfall = _shortfall(review, counts)
    # Objects of a host that reach no space at all are missing, too, even if they never were there.
    expected = _population(state.objects)
    if _names(counts, SPACE) and not _total(counts, SPACE):
        expected = max(expected, _total(counts, HOST))
    population = _population(counts)
    if population < expected and not review.persists("fewer objects", _GRACE):
        return

    emptied = [name for name, count in counts.items() if not count and state.objects.get(name)]
    if population < expected and (emptied or not population):
        text = (
            f"the world has {population} of its {expected} objects, and none in"
            f" {listed(emptied or _names(counts, SPACE))}; a restart of {listed(_names(counts, HOST))} loads"
            " them again"
        )
        review.announce("objects", "world", "critical", text)
        state.objects = state.objects or counts
        return
    state.objects = counts
    if not shortfall:
        review.resolve("objects", "world", f"the world has its objects again ({population})")
    elif review.persists("incomplete start", _GRACE):
        review.announce("objects", "world", "warning" if population else "critical", shortfall)


def _shortfall(review: Review, counts: Mapping[str, int]) -> str:
    """What the world has lacked ever since a host has started; empty if it has had all of its objects."""
    hosts = _names(counts, HOST)
    starts = {host: review.state.places[host].since for host in hosts}
    if starts.items() <= review.state.loaded.items() or not _names(counts, SPACE):
        return ""

    # The objects of other hosts may have ended since their start.
    expected = 0
    for host in hosts:
        scenes = review.reports[review.status.resources[host].nodes[0]].scenes
        is_new = review.state.loaded.get(host) != starts[host]
        expected += scenes.get(host, 0) if is_new else counts[host]
    population = _population(counts)
    if population < expected:
        return (
            f"the world has started with {population} of its {expected} objects; the log of {listed(hosts)}"
            " may say why, and an object outside of the region cannot enter"
        )
    if review.now - max(starts.values()) >= _STALE:
        review.state.loaded = starts
    return ""


def _counts(review: Review) -> dict[str, int] | None:
    """The objects of each space and host; None while one does not run or answer, which other rules report."""
    counts = {}
    for name, resource in sorted(review.status.resources.items()):
        if not (SPACE.fullmatch(name) or HOST.fullmatch(name)):
            continue
        node_report = review.reports.get(resource.nodes[0]) if resource.nodes else None
        if node_report is None or name not in node_report.objects:
            return None
        counts[name] = node_report.objects[name]
    return counts


def _population(counts: Mapping[str, int]) -> int:
    """The hosts' objects in the spaces, at most: a space also counts visitors, a host also lost objects."""
    return min(_total(counts, SPACE), _total(counts, HOST))


def _total(counts: Mapping[str, int], kind: Pattern[str]) -> int:
    return sum(counts[name] for name in _names(counts, kind))


def _names(counts: Mapping[str, int], kind: Pattern[str]) -> list[str]:
    return [name for name in counts if kind.fullmatch(name)]
