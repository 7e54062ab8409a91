"""The output about databases."""

from collections.abc import Mapping
from datetime import datetime

from ...core.pacemaker.addresses import bracketed
from .output import document, line, present, table
lazy from ...core.postgresql.copying import DatabaseCopy
lazy from ...core.postgresql.repository import BackupCheck, Repository
lazy from ...core.postgresql.status import CopyView, DatabaseView


def added(found: DatabaseView, passwords: Mapping[str, str]) -> None:
    """A database, and how to connect with the passwords that were made now."""
    copies = f"{sum(each.current for each in found.copies)} of {len(found.copies)} copies"
    line(f"{found.id} is {found.state} on {found.primary}, with {copies} current")
    _warnings(found)
    place, first = f"{bracketed(found.address)}:{found.port}", next(iter(found.databases), "postgres")
    if not passwords:
        # Each database has a role of its name.
        line(f"To connect: postgresql://{first}@{place}/{first}")
        return
    line("To connect, with a password that is shown only now:")
    for role, password in passwords.items():
        database = role if role in found.databases else first
        url = f"postgresql://{role}:{password}@{place}/{database}"
        line(f"  {url}")


def status(found: DatabaseView, *, as_json: bool = False) -> None:
    """The database, each copy, and what a loss would cost."""
    if as_json:
        document(found)
        return
    size = "" if found.size is None else f", {_bytes(found.size)}"
    line(f"{found.id} is {found.state} at {bracketed(found.address)}:{found.port}{size}")
    rows = [_row(copy) for copy in found.copies]
    present(table(("node", "copy", "behind", "replay lag", "free"), rows), found.risk)
    for copy in found.copies:
        if copy.error:
            line(f"last error of {copy.node}: {copy.error}")
    if found.behind:
        line(f"since {_local(found.behind)} its WAL cannot be archived in {found.backup}: see service.logs")
    elif found.backups:
        last = f"the last one at {_local(found.backups[-1].time)}, {(found.backup_age or 0) / 3600:.1f} h ago"
        since = f"; each moment since {_local(found.restorable)} can be restored" if found.restorable else ""
        line(f"backups in {found.backup}: {last}{since}")
    _warnings(found)


def _row(copy: CopyView) -> tuple[str, ...]:
    free = "-" if copy.free is None else _bytes(copy.free)
    if copy.behind is None or copy.state == "primary":
        return (copy.node, copy.state, "-", "-", free)
    behind = f"{_bytes(copy.behind)}, {copy.seconds or 0:.1f} s"
    return (copy.node, copy.state, behind, _bytes(copy.replay or 0), free)


def _warnings(database: DatabaseView) -> None:
    if database.restart:
        line(f"after a restart (postgresql.restart) these settings apply: {', '.join(database.restart)}")
    for warning in database.warnings:
        line(f"warning: {warning}")


def checked(check: BackupCheck, *, as_json: bool = False) -> None:
    """The result of a backup check."""
    if as_json:
        document(check)
        return
    line(f"restored the state of {_local(check.time)} on {check.node}, {_bytes(check.size)}")
    line(f"no corruption in the tables and B-tree indexes of: {', '.join(check.databases)}")


def copied(copy: DatabaseCopy, *, as_json: bool = False) -> None:
    """A database that was loaded from the backups."""
    if as_json:
        document(copy)
        return
    line(f"{copy.server}/{copy.name} is a copy of {copy.source}, and belongs to the role {copy.owner}")
    line(f"it has {_bytes(copy.size)}, with the commits up to {_local(copy.time)}")


def backups(found: Repository, *, as_json: bool = False) -> None:
    """The backups of a database."""
    if as_json:
        document(found)
        return
    rows = [
        (_local(each.time), "full" if each.full else "changes", _bytes(each.size), _bytes(each.stored))
        for each in found.backups
    ]
    present(table(("backup", "content", "database", "stored"), rows))


def _local(time: str) -> str:
    """A moment in this host's time zone, as `postgresql.restore --time` takes it."""
    return datetime.fromisoformat(time).astimezone().strftime("%Y-%m-%d %H:%M:%S")


def _bytes(number: float) -> str:
    for unit in ("B", "KiB", "MiB", "GiB"):
        if number < 1024:
            return f"{number:.0f} {unit}"
        number /= 1024
    return f"{number:.1f} TiB"
