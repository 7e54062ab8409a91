"""What the status of a database says about its backups."""

from dataclasses import replace
from datetime import datetime

from ..contract import BACKUP_OVERDUE
from ..spec.cluster import ClusterSpec
from .repository import Repository
from .status import DatabaseView


def with_backups(
    spec: ClusterSpec, view: DatabaseView, content: Repository, restorable: str | None, now: datetime
) -> DatabaseView:
    """The status with its backups.  `restorable`: see timelines.restorable_since(); None: not checked."""
    command = f"fab postgresql.backup {spec.name} {view.id}"
    if not content.backups:
        warning = f"{view.backup} has no backup. To make one: {command}"
        return replace(view, backups=(), warnings=(*view.warnings, warning))

    warnings = list(view.warnings)
    age = max(0, int((now - datetime.fromisoformat(content.backups[-1].time)).total_seconds()))
    if content.owner not in ("", spec.id):
        warnings.append(
            f"the cluster {content.owner} writes to {view.backup}, too: {command} --to=OTHER_REPOSITORY"
        )
    if age > BACKUP_OVERDUE:
        warnings.append(
            f"the last backup is {age // 3600} hours old. To make a new backup, or to see what fails:"
            f" {command}"
        )
    if restorable == "":
        warnings.append(f"WAL is missing in {view.backup}, so the latest writes need a new backup: {command}")
    return replace(
        view, backups=content.backups, backup_age=age, restorable=restorable or "", warnings=tuple(warnings)
    )
