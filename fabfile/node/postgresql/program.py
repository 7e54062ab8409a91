"""program ACTION ID VERSION PORT: one action on a database.

Its options are a JSON object on standard input; `configuration` among them replaces the installed
pgbackrest.conf.  It prints a JSON object with the `result`, or with the `error` and then exits with 1.
"""

import json
import os
import sys
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace
from datetime import datetime
from typing import Any

from ..shared.messages import Target
from . import dumps, extensions, extraction, repository, restore, scratch, trial
from .repository import Repository
from .server import Failure, Server, installed, write_file


def _nightly(backups: Repository) -> None:
    """The timer calls this each hour, which makes up for a failure, and for a night without a primary."""
    now = datetime.now().astimezone()
    # Without the lock at first, since the node's monitor takes a held lock for a backup.
    if not repository.is_due(backups, now):
        return
    with backups.server.lock():
        if repository.is_due(backups, now):
            repository.back_up(backups)


_ACTIONS: dict[str, Callable[..., object]] = {
    "try-settings": lambda backups, **options: trial.rejected(backups.server, **options),
    "extensions": lambda backups: extensions.missing(replace(backups.server, patience=5)),
    "databases": lambda backups: extraction.databases(backups.server),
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
_CONCURRENT = ("try-settings", "extensions", "databases", "inventory", "nightly")


def _perform(action: str, server: Server, options: dict[str, Any]) -> object:
    with ExitStack() as stack:
        if action not in _CONCURRENT:
            stack.enter_context(server.lock())

        configuration = server.etc / "pgbackrest.conf"
        if "configuration" in options:
            configuration = stack.enter_context(scratch.private_folder()) / "pgbackrest.conf"
            write_file(configuration, options.pop("configuration"))
        if "target" in options:
            options["target"] = Target(**options["target"])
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
