"""The output about Corosync: distributed changes, and the membership as each node sees it."""

from collections.abc import Callable, Sequence

from ...core.errors import NodeFailures
from ...core.report import listed
from .output import document, line, present, results, table
lazy from ...core.corosync.device import DeviceView
lazy from ...flows.corosync.distribute import Distribution, MemberView


def distributed(result: Distribution, deed: str = "corosync.distribute") -> None:
    """The corosync.conf that is now active, and its differences from the one before.

    Raises NodeFailures if nodes that should run do not.
    """
    for change in result.differences:
        line(f"  {change}")
    line(f"corosync.conf {result.version} is on {', '.join(result.nodes)}: quorate, all members present")
    if result.absent:
        raise NodeFailures(deed, result.absent, result.nodes)


def views(look: Callable[[], Sequence[MemberView]], *, as_json: bool = False) -> None:
    """Each node's view of the membership; raises NodeFailures afterwards if nodes are missing."""
    found, error = results(look)
    rows = [*found.values()] if error else found
    if as_json:
        document(rows)
    else:
        cells = [
            (r.name, r.version, "yes" if r.quorate else "no", " ".join(map(str, r.members)), r.problem)
            for r in rows
        ]
        present(table(("node", "corosync.conf", "quorate", "member ids", "problem"), cells))
    if error:
        raise error


def device_text(found: DeviceView) -> str:
    """An active quorum device, and the nodes that have its vote."""
    votes = f"votes for {listed(found.voting)}" if found.voting else "does not vote"
    return f"the quorum device at {found.address} {votes}"
