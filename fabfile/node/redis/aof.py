"""Checks the append-only files before a server loads them.  Redis's manual, "Persistence".

After a power cut, a file can have its new length without its last writes, so that it ends in NULs.  Redis
refuses such a file.  `redis-check-aof --fix` would also drop all that follows a damage in the middle.
"""

import io
import os
import re
import shutil

from .. import files
from ..actions import remove_folder
from ..commands import run
from .member import Member

# What redis-check-aof says of a file with an invalid command, and its exit code.
_FINDING = re.compile(r"filename=(\S+\.incr\.aof), size=\d+, ok_up_to=(\d+), .*diff=[1-9]")
_INVALID = 1


def repair(member: Member) -> None:
    """Cut off unfinished writes.  Any other damage is recorded, and the server then has no data."""
    # While Redis rewrites its files, two of them can have unsynced writes.
    while os.path.exists(member.manifest):
        result = run("redis-check-aof", member.manifest)
        # It accepts an empty manifest, which the server refuses.
        if result.code != _INVALID and os.path.getsize(member.manifest):
            break
        finding = _FINDING.search(result.out)
        if not (finding and _cut_unfinished(member, finding[1], int(finding[2]))):
            print(f"the files in {member.aof_folder} are damaged: {result.reason}", flush=True)
            files.replace(member.damaged_file, b"")
            return
    files.remove(member.damaged_file)


def set_aside(member: Member) -> None:
    """Move damaged files away, in the place of earlier ones, so that the server starts empty."""
    if not member.is_damaged():
        return
    files.remove(member.synced_file)
    if os.path.exists(member.aof_folder):
        remove_folder(f"{member.aof_folder}.damaged")
        os.rename(member.aof_folder, f"{member.aof_folder}.damaged")
    files.remove(member.damaged_file)


def _cut_unfinished(member: Member, name: str, valid_length: int) -> bool:
    """Shorten a file to that many bytes, if only an unfinished write follows.  Returns whether it has."""
    path = f"{member.aof_folder}/{name}"
    with open(path, "r+b") as file:
        file.seek(valid_length)
        rest = file.read()
        if not _is_unfinished(rest):
            return False
        _keep_copy(path, f"{member.home}/unfinished.aof")
        file.truncate(valid_length)
        os.fsync(file.fileno())
    print(f"cut {len(rest)} bytes of unfinished writes off {path}", flush=True)
    return True


def _is_unfinished(rest: bytes) -> bool:
    """Whether these bytes follow Redis's protocol until they end, or until only NULs remain."""
    stream = io.BytesIO(rest.rstrip(b"\0"))
    for line in stream:
        if not line.endswith(b"\n"):
            return re.fullmatch(rb"[*$]\d*\r?", line) is not None
        header = re.fullmatch(rb"([*$])(\d{1,10})\r\n", line)
        if header is None:
            return False
        if header[1] == b"$":
            stream.seek(int(header[2]), os.SEEK_CUR)
            if not b"\r\n".startswith(stream.read(2)):
                return False
    return True


def _keep_copy(path: str, copy: str) -> None:
    """A disk without room for the copy must not keep the server from starting."""
    try:
        shutil.copyfile(path, copy)
    except OSError as error:
        files.remove(copy)
        print(f"cannot keep a copy of {path}: {error.strerror}", flush=True)
