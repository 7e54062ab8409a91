"""Programs whose functions the operator's commands call: `MODULE ACTION`, with JSON as input and output."""

import hashlib
import json
import os
import pwd
import select
import shutil
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from . import files
from .commands import run


class Failure(Exception):
    """An action has failed, for a reason that the user is to read."""


def dispatch(functions: Iterable[Callable[..., object]], arguments: list[str]) -> int:
    """Call the function that the argument names, with the keywords on standard input.  Prints its result."""
    by_name = {function.__name__: function for function in functions}
    keywords: dict[str, Any] = json.load(sys.stdin)
    try:
        result = by_name[arguments[0]](**keywords)
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    json.dump(result, sys.stdout)
    return 0


def require_caller() -> None:
    """Raise Failure if the operator's command has ended.  Its action keeps running until it asks this."""
    output = select.poll()
    output.register(1, 0)  # errors and hang-ups are always reported
    if output.poll(0):
        raise Failure("the command was interrupted")


def must(*command: str, cwd: str | None = None) -> str:
    """The output of a command.  Raises Failure."""
    result = run(*command, cwd=cwd)
    if not result.ok:
        raise Failure(f"{command[0]} has failed: {result.reason}")
    return result.out


def install(wanted: Mapping[str, Sequence[Any]], *, owner: str = "root") -> None:
    """Write files, each given as its text and its mode.  The private ones belong to `owner`."""
    for path, (text, mode) in wanted.items():
        os.makedirs(os.path.dirname(path), mode=0o755, exist_ok=True)
        is_private = not mode & 0o004
        # Before the file gets its name: checksums do not show a wrong owner, so nothing would repair it.
        uid = pwd.getpwnam(owner).pw_uid if is_private else None
        is_new = files.replace(path, text.encode(), mode, uid=uid)
        if is_private and not is_new:
            shutil.chown(path, owner)


def remove_folder(folder: str) -> None:
    """Delete a folder with its content, if it exists."""
    if os.path.lexists(folder):
        shutil.rmtree(folder)


def checksums(paths: Iterable[str]) -> dict[str, str]:
    """The SHA-256 of those of the files that exist, by path."""
    return {
        path: hashlib.sha256(files.read_bytes(path)).hexdigest() for path in paths if os.path.isfile(path)
    }


def active_units(units: Sequence[str]) -> list[str]:
    """Those of the units that run, or are starting."""
    states = run("systemctl", "is-active", "--", *units, timeout=10).out.split()
    return [unit for unit, state in zip(units, states, strict=False) if state in ("active", "activating")]
