"""program ACTION ID VERSION PORT: one action on a database.

Its options are a JSON object on standard input; `configuration` among them replaces the installed
pgbackrest.conf.  It prints a JSON object with the `result`, or with the `error` and then exits with 1.
"""

import fcntl
import json
import os
import sys
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace
from typing import Any

from . import dumps, extensions, repository, restore, scratch, trial
from .repository import Repository
from .server import Failure, Server, installed, write_file


def _nightly(backups: Repository) -> None:
    if not (backups.server.data / "postmaster.pid").exists():
        return
    if backups.server.query("select pg_is_in_recovery()") == "f":
        repository.back_up(backups)


_ACTIONS: dict[str, Callable[..., object]] = {
    "try-settings": lambda backups, **options: trial.rejected(backups.server, **options),
    "extensions": lambda backups: extensions.missing(replace(backups.server, patience=5)),
    "inventory": repository.inventory,
    "create": repository.create,
    "upgrade": repository.upgrade,
    "dump": lambda backups, **options: dumps.dump(backups.server, **options),
    "clear-dump": lambda backups: str(dumps.clear(backups.server)),
    "load": lambda backups, **options: dumps.load(backups.server, **options),
    "backup": repository.back_up,
    "nightly": _nightly,
    "finish": repository.finish,
    "check": restore.check,
    "restore": restore.prepare,
    "install": lambda backups: restore.install(backups.server),
    "clean": lambda backups: restore.clean(backups.server),
}
# The others wait for each other, also for one whose command was interrupted.
_CONCURRENT = ("try-settings", "extensions", "inventory")


def _perform(action: str, server: Server, options: dict[str, Any]) -> object:
    with ExitStack() as stack:
        if action not in _CONCURRENT:
            lock = stack.enter_context(open(f"/run/sirikata-backups-{server.id}.lock", "wb"))
            os.fchmod(lock.fileno(), 0o600)
            fcntl.flock(lock, fcntl.LOCK_EX)

        configuration = server.etc / "pgbackrest.conf"
        if "configuration" in options:
            configuration = stack.enter_context(scratch.private_folder()) / "pgbackrest.conf"
            write_file(configuration, options.pop("configuration"))
        if "target" in options:
            options["target"] = restore.Target(**options["target"])
        return _ACTIONS[action](Repository(server, configuration), **options)


def main(arguments: list[str]) -> int:
    action, database_id, version, port = arguments
    server = installed(database_id, int(version), int(port))
    os.umask(0o022)
    try:
        result = _perform(action, server, json.loads(sys.stdin.read() or "{}"))
    except (Failure, OSError) as failure:
        print(json.dumps({"error": str(failure)}))
        return 1
    print(json.dumps({"result": result}))
    return 0
