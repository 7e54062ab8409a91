"""Restore a backup into a scratch folder beside the data, which it can replace afterwards.

PostgreSQL's manual: "Recovering Using a Continuous Archive Backup".
"""

import os
import shutil
import signal
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import TypeVar

from ..files import read_text
from ..shared.messages import Target
from . import scratch
from .repository import PAUSES, Repository
from .server import Failure, Server, make_folder, output, remove_folder, write_file

T = TypeVar("T")

_MIB = 1 << 20
_SEGMENT = 16 * _MIB
# Room for the WAL that is replayed, and for the live server.
_RESERVE = 512 * _MIB
_POLL = 0.02  # seconds
_TARGET_NOT_REACHED = "recovery ended before configured recovery target"
# Binds the scratch folder inside each tablespace over that tablespace, for the command after `--` only.
_BIND = 's=$1; shift; while [ "$1" != -- ]; do mount --bind "$1/$s" "$1"; shift; done; shift; exec "$@"'


def _name(live: Server) -> str:
    return f"{live.id}.restored"


def _restored(live: Server) -> Server:
    return replace(live, data=live.data.with_name(_name(live)))


def _receipt(live: Server) -> Path:
    """The file that names the target of a complete restore."""
    return live.data.with_name(f"{_name(live)}.complete")


def prepare(repository: Repository, target: Target, settings: Mapping[str, str], spare: bool) -> None:
    """Leave the restored database in the scratch folder, promoted and shut down.  Raises Failure.

    `spare`: the stopped data of this node may be deleted if there is no room beside it.
    """
    live = repository.server
    if read_text(str(_receipt(live))) == repr(target):
        return
    _restore(repository, target, settings, spare, lambda server: None)
    write_file(_receipt(live), repr(target))


def check(repository: Repository, target: Target, settings: Mapping[str, str]) -> dict[str, object]:
    """Restore, verify all tables and B-tree indexes, and delete the result.  Raises Failure."""

    def inspect(server: Server) -> dict[str, object]:
        result: dict[str, object] = {}
        names = server.query("select datname from pg_database where not datistemplate order by 1")
        result["databases"] = names.splitlines()
        result["size"] = int(server.query("select sum(pg_database_size(oid)) from pg_database"))
        result["time"] = server.query("select to_json(pg_last_xact_replay_timestamp())").strip('"')
        place = (f"--host={server.sockets}", f"--port={server.port}")
        output(*server.client(server.program("pg_amcheck"), "--all", "--install-missing", *place))
        return result

    return examine(repository, target, settings, inspect)


def examine(
    repository: Repository, target: Target, settings: Mapping[str, str], inspect: Callable[[Server], T]
) -> T:
    """Restore, return what `inspect` makes of the running scratch server, and delete it.  Raises Failure."""
    results: list[T] = []
    _restore(repository, target, settings, False, lambda server: results.append(inspect(server)))
    clean(repository.server)
    return results[0]


def install(live: Server) -> None:
    """Replace the data of the stopped server by the result of prepare()."""
    restored = _restored(live)
    _receipt(live).unlink()
    _delete_data(live)
    for location in restored.tablespaces():
        _move_content(location / _name(live), location)
    _move_content(restored.data, live.data)
    clean(live)
    os.sync()


def clean(live: Server, locations: Iterable[Path] = ()) -> None:
    """Delete the scratch folders."""
    restored = _restored(live)
    _end_workers(restored.data)
    _receipt(live).unlink(missing_ok=True)
    for location in (*locations, *live.tablespaces(), *restored.tablespaces()):
        remove_folder(location / _name(live))
    remove_folder(restored.data)


def _end_workers(scratch_data: Path) -> None:
    """Kill each pgBackRest that works on the scratch folder.

    A worker outlives its killed parent.  When it misses its folder, it tries again 15 s later, and would then
    put the files of the base backup over those that the next restore has replayed.
    """
    argument = f"--pg1-path={scratch_data}"
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(ProcessLookupError):
            while _is_pgbackrest_with(process, argument):
                os.kill(int(process.name), signal.SIGKILL)
                time.sleep(_POLL)


def _is_pgbackrest_with(process: Path, argument: str) -> bool:
    program, *arguments = read_text(str(process / "cmdline")).split("\0")
    return Path(program).name == "pgbackrest" and argument in arguments


def _move_content(source: Path, target: Path) -> None:
    """The folder itself stays, since it may be a mount point."""
    make_folder(target)
    for entry in source.glob("*"):
        remove_folder(target / entry.name)
        output("mv", str(entry), str(target))


def _delete_data(live: Server) -> None:
    write_file(Path(f"{live.data}.unfinished"))
    for location in live.tablespaces():
        for folder in location.glob(f"PG_{live.version}_*"):
            remove_folder(folder)
    if live.data.exists():
        output("find", "-H", str(live.data), "-mindepth", "1", "-delete")


def _restore(
    repository: Repository,
    target: Target,
    settings: Mapping[str, str],
    spare: bool,
    inspect: Callable[[Server], None],
) -> None:
    live = repository.server
    [backup] = repository.info(f"--set={target.label}")["backup"]
    tablespaces = {str(each["oid"]): Path(each["destination"]) for each in backup.get("tablespace") or ()}
    # The WAL names the location of a tablespace that was created after the backup.
    locations = sorted({*tablespaces.values(), *live.tablespaces()})

    clean(live, locations)
    try:
        make_folder(_restored(live).data)
        for location in locations:
            make_folder(location)
            make_folder(location / _name(live))
        _make_room(live, locations, backup["info"]["size"] + _RESERVE, spare)
        _unpack(repository, target.label, tablespaces)

        wrapper = []
        if locations:
            wrapper = [
                "unshare",
                "--mount",
                "sh",
                "-ec",
                _BIND,
                "sh",
                _name(live),
                *map(str, locations),
                "--",
            ]
        _recover(repository, target, settings, wrapper, inspect)
    except BaseException:
        clean(live, locations)
        raise


def _make_room(live: Server, locations: list[Path], needed: int, spare: bool) -> None:
    def free() -> int:
        folders = [live.data.parent, *locations]
        by_device = {folder.stat().st_dev: shutil.disk_usage(folder).free for folder in folders}
        return sum(by_device.values())

    if spare and free() < needed:
        _delete_data(live)
    if free() < needed:
        raise Failure(
            f"the restore needs {needed // _MIB} MiB in {live.data.parent}, and {free() // _MIB} MiB are free"
        )


def _unpack(repository: Repository, label: str, tablespaces: Mapping[str, Path]) -> None:
    live = repository.server
    data = _restored(live).data
    mapped = [f"--tablespace-map={oid}={location / _name(live)}" for oid, location in tablespaces.items()]
    repository.call("restore", f"--set={label}", f"--pg1-path={data}", "--type=none", "--delta", *mapped)
    for oid, location in tablespaces.items():
        output("ln", "-sfn", str(location), str(data / "pg_tblspc" / oid))
    # Patroni would fill an empty etcd with the settings that it had saved at the time of the backup.
    for name in ("standby.signal", "patroni.dynamic.json"):
        (data / name).unlink(missing_ok=True)
    write_file(data / "recovery.signal")


def _recover(
    repository: Repository,
    target: Target,
    settings: Mapping[str, str],
    wrapper: list[str],
    inspect: Callable[[Server], None],
) -> None:
    restored = _restored(repository.server)
    options = {**settings, **_recovery_settings(repository, restored, target)}
    placeholders = _reserve_timelines(restored, target)

    reached = False
    if target.until:
        until = {"recovery_target_time": target.until, "recovery_target_action": "promote"}
        try:
            with scratch.running(restored, options | until, wrapper=wrapper) as server:
                inspect(server)
            reached = True
        except Failure as failure:
            if _TARGET_NOT_REACHED not in str(failure):
                raise
    if not reached:
        # If the WAL is complete and has no later commit, its end is the state at that time.
        if target.gap:
            raise Failure(f"the WAL segment {target.gap} is missing in the archive")
        with scratch.running(restored, options, wrapper=wrapper) as server:
            _require_end(restored, target)
            inspect(server)

    for placeholder in placeholders:
        if placeholder.stat().st_size == 0:
            placeholder.unlink()


def _recovery_settings(repository: Repository, restored: Server, target: Target) -> dict[str, str]:
    control = restored.control_data()
    same_timeline = int(control["Latest checkpoint's TimeLineID"]) == target.timeline
    fetch = " ".join((*repository.command, f"--pg1-path={restored.data}", 'archive-get %f "%p"'))
    # A bucket may throttle, and pgBackRest has no exit code for that.
    retries = "".join(f"[ $code -le 1 ] || {{ sleep {pause}; fetch; }}; " for pause in PAUSES)
    attempts = f"fetch() {{ {fetch}; code=$?; }}; fetch; {retries}"
    return {
        # PostgreSQL takes an exit code up to 125 for the end of the WAL.  Only 1 means that a file is absent.
        "restore_command": f"{attempts}exit $((code > 1 ? 255 : code))",
        # `current` needs no history file.
        "recovery_target_timeline": "current" if same_timeline else str(target.timeline),
        # A hot standby would need limits, such as max_connections, as high as the primary's ever were.
        "hot_standby": "off",
        "max_prepared_transactions": str(max(int(control["max_prepared_xacts setting"]), 1000)),
        "shared_buffers": "128MB",
        "huge_pages": "off",
        "ssl": "off",
        "default_transaction_read_only": "off",
        # No scheduled job of an extension runs.
        "max_worker_processes": "0",
        # The new timeline's files wait until the real server archives them.
        "archive_mode": "on",
        "wal_log_hints": "on",
    }


def _reserve_timelines(restored: Server, target: Target) -> list[Path]:
    """Keep PostgreSQL from reusing the number of a timeline whose history file the archive lacks."""
    placeholders = []
    for number in range(target.timeline + 1, target.newest + 1):
        placeholder = restored.data / f"pg_wal/{number:08X}.history"
        write_file(placeholder)
        placeholders.append(placeholder)
    return placeholders


def _require_end(restored: Server, target: Target) -> None:
    """Raise Failure unless the replay reached the last segment: PostgreSQL stops silently at a bad record."""
    history = max(restored.data.glob("pg_wal/*.history"))
    position = history.read_text().splitlines()[-1].split("\t")[1]
    high, low = position.split("/")
    if (int(high, 16) << 32) + int(low, 16) <= target.last * _SEGMENT:
        raise Failure(f"the archived WAL is damaged or missing after the position {position}")
