"""The output about volumes, Redis and data folders."""

from collections.abc import Sequence

lazy from rich.console import RenderableType
lazy from rich.filesize import decimal

from ...core.printable import plural
from .output import document, present, table
lazy from ...core.backups.folders import DataView
lazy from ...core.redis.state import RedisView
lazy from ...core.volumes.backups import VolumeBackup
lazy from ...core.volumes.state import VolumeView


def volumes(views: Sequence[VolumeView]) -> RenderableType:
    rows = []
    for view in views:
        # Files that are being written are in the index, too.
        is_behind = view.healing and view.state != "protected"
        state = f"{view.state}, {plural(view.healing, 'file')} behind" if is_behind else view.state
        replicas = [node if word == "current" else f"{node} ({word})" for node, word in view.replicas.items()]
        rows.append((view.name, state, _size(view.size), _size(view.free), " ".join(replicas)))
    backed_up = [view.backed_up[:16] or ("none yet" if view.backup else "") for view in views]
    optional = {
        "disk on": [view.node or ("no node" if view.disk else "") for view in views],
        "backup (UTC)": backed_up,
        "pause": [f"{view.pause:.2f} s" if view.pause else "" for view in views],
    }
    return table(("volume", "state", "size", "free", "replicas"), rows, optional)


def redis(views: Sequence[RedisView]) -> RenderableType:
    rows = []
    for view in views:
        others = {node: role for node, role in view.roles.items() if role != "primary"}
        replicas = [node if role == "replica" else f"{node} ({role})" for node, role in others.items()]
        lag = _size(max(view.lag.values())) if view.lag else ""
        memory = "" if view.memory is None else f"{view.memory >> 20} of {(view.limit or 0) >> 20} MiB"
        rows.append((view.id, view.state, view.primary, " ".join(replicas), lag, memory))
    return table(("redis", "state", "primary", "replicas", "lag", "memory"), rows)


def data(views: Sequence[DataView]) -> RenderableType:
    rows = [(view.service, view.node, view.path, view.backed_up[:16] or "none yet") for view in views]
    pauses = [f"{view.pause:.2f} s" if view.pause else "" for view in views]
    return table(("data of", "node", "folder", "backup (UTC)"), rows, {"pause": pauses})


def backups(listed: Sequence[VolumeBackup], *, as_json: bool = False) -> None:
    if as_json:
        document(listed)
        return
    notes = ["before a restore" if backup.before_restore else "" for backup in listed]
    present(table(("backup", "time"), [(backup.id, backup.time) for backup in listed], {"made": notes}))


def _size(count: int | None) -> str:
    return "unknown" if count is None else decimal(count)
