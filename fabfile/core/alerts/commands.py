"""The events of a command that has changed a cluster."""

import textwrap
from collections.abc import Sequence

from ..preview import Step, summary
from ..spec.cluster import ClusterSpec

_LONGEST = 400  # characters of the steps in an event
_OUTCOMES = {"current": "is current", "failed": "failed", "interrupted": "was interrupted"}

# The fields of an event; `age` stands for its time, since the clock of this host may differ from the nodes'.
Record = dict[str, str | float]


def command(task: str, user: str, seconds: float, steps: Sequence[Step], *, failed: bool) -> Record:
    """The event of a command that began that many seconds ago, with the steps that it has begun."""
    record: Record = {"kind": "command", "subject": task, "user": user, "age": seconds}
    detail = textwrap.shorten("; ".join(summary(steps)), _LONGEST, placeholder=" …")
    if failed:
        record["severity"] = "warning"
        detail = f"it failed. Its steps: {detail}" if detail else "it failed"
    if detail:
        record["detail"] = detail
    return record


def deployments(before: ClusterSpec, after: ClusterSpec, user: str) -> list[Record]:
    """An event for each release that a command has made current, or has given up."""
    earlier = {(release.service.id, release.number): release.status for release in before.releases}
    records: list[Record] = []
    for release in after.releases:
        is_unchanged = earlier.get((release.service.id, release.number)) == release.status
        if is_unchanged or release.status not in _OUTCOMES:
            continue
        record: Record = {
            "kind": "deployment",
            "subject": release.service.id,
            "severity": "info" if release.status == "current" else "warning",
            "user": user,
            "detail": f"release {release.number} {_OUTCOMES[release.status]}",
            "age": 0,
        }
        records.append(record)
    return records
