"""The events of a command that has changed a cluster."""

import textwrap
from collections.abc import Sequence

from ..preview import Step, summary
from ..printable import plural
from ..spec.cluster import ClusterSpec

_LONGEST = 400  # characters of the steps in an event
_LINE = 80  # characters of the steps of `up`, beyond which they are summed up
_NAMED = 3  # the subjects that such a sum names for each verb
_OUTCOMES = {"current": "is current", "failed": "failed", "interrupted": "was interrupted"}

# The fields of an event; `age` stands for its time, since the clock of this host may differ from the nodes'.
Record = dict[str, str | float]


def command(task: str, user: str, seconds: float, steps: Sequence[Step], *, failed: bool) -> Record:
    """The event of a command that began that many seconds ago, with the steps that it has begun."""
    record: Record = {"kind": "command", "subject": task, "user": user, "age": seconds}
    detail = "; ".join(summary(steps))
    if task == "up" and len(detail) > _LINE:
        detail = _outline(steps)
    detail = textwrap.shorten(detail, _LONGEST, placeholder=" …")
    if failed:
        record["severity"] = "warning"
        detail = f"it failed. Its steps: {detail}" if detail else "it failed"
    if detail:
        record["detail"] = detail
    return record


def _outline(steps: Sequence[Step]) -> str:
    """What was added, changed and removed, and the number of steps; of mere repairs, their subjects."""
    subjects = {
        "added": [
            step.subject for step in steps if step.action == "add" or step.action.startswith("add this")
        ],
        "changed": [step.subject for step in steps if step.action.startswith("change")],
        "removed": [step.subject for step in steps if step.effect == "delete" and "remove" in step.action],
    }
    count = plural(len(steps), "step")
    if phrases := [f"{verb} {_first_few(names)}" for verb, names in subjects.items() if names]:
        return f"{'; '.join(phrases)} ({count})"
    # The paths are those of this computer's cache of images.
    return f"{count} for {_first_few([step.subject for step in steps if not step.subject.startswith('/')])}"


def _first_few(names: Sequence[str]) -> str:
    distinct = list(dict.fromkeys(names))
    more = f" and {len(distinct) - _NAMED} more" if len(distinct) > _NAMED else ""
    return ", ".join(distinct[:_NAMED]) + more


def deployments(before: ClusterSpec, after: ClusterSpec, user: str) -> list[Record]:
    """An event for each release that a command has made current, or has given up."""
    earlier = {(release.service.id, release.number): release.status for release in before.releases}
    records: list[Record] = []
    for release in after.releases:
        is_unchanged = earlier.get((release.service.id, release.number)) == release.status
        if is_unchanged or release.status not in _OUTCOMES:
            continue
        commit = f" (commit {release.content.commit})" if release.content.commit else ""
        record: Record = {
            "kind": "deployment",
            "subject": release.service.id,
            "severity": "info" if release.status == "current" else "warning",
            "user": user,
            "detail": f"release {release.number} {_OUTCOMES[release.status]}{commit}",
            "age": 0,
        }
        records.append(record)
    return records
