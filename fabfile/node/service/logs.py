"""The output of a service, in its log file or in the journal."""

import os
import pwd
import stat
import time
import zlib
from contextlib import suppress

from .. import files, sticky
from ..commands import one_line, run
from .parameters import Service

MAX_BYTES = 1 << 30
_MEBIBYTE = 1 << 20
_SPAWN_FAILED = "641257651c1b4ec9a8624d7a40a9e1e7"  # the id of that message of systemd


def opener(service: Service) -> pwd.struct_passwd | None:
    """The service's account if the service opens its log itself; None if systemd does.

    systemd opens it as root, which must not happen where the user may create files: the log could be a link.
    """
    account = service.unprivileged_account
    if service.log and account and run("test", "-w", os.path.dirname(service.log), account=account).ok:
        return account
    return None


def hand_over(log: str, account: pwd.struct_passwd) -> None:
    """Let a service open its log.  A log that root created is kept beside it, or changes its owner."""
    if os.stat(os.path.dirname(log)).st_mode & stat.S_ISVTX:
        # In a folder like /tmp only root could move it, and nobody could put another in its place.
        run("chown", "--no-dereference", "--", str(account.pw_uid), log)
    else:
        run("sh", "-c", '[ -w "$0" ] || mv -f -- "$0" "$0.1"', log, account=account)


def protect(log: str) -> None:
    """Keep the user `sirikata` from replacing a log that root is about to open.  Raises OSError."""
    if os.path.dirname(os.path.normpath(log)) in (sticky.HOME, sticky.LOGS):
        sticky.claim_file(log)


def shorten(service: Service) -> None:
    """Remove the older half of a log of more than 1 GB, while the service keeps writing.

    Nothing else bounds it.  If the file system cannot shorten a file at its front, a hole is left.
    """
    log = service.log
    if not os.path.exists(log) or os.stat(log).st_blocks * 512 <= MAX_BYTES:
        return

    account = opener(service)
    if not account:
        protect(log)
    length = _size(log) - MAX_BYTES // 2
    length -= length % _MEBIBYTE  # whole blocks
    for method in ("--collapse-range", "--punch-hole"):
        if run("fallocate", method, "--length", str(length), "--", log, account=account).ok:
            return


class Output:
    """What a service writes from now on."""

    def __init__(self, service: Service) -> None:
        self._service = service
        self._since = time.time()
        self._offset = _size(service.log)

    def note_start(self) -> None:
        """Record where this output begins, below the line of the last start if that had the same settings.

        templates/services/last-run.sh reads the lines: the time, the log's inode and size, the agent's
        process, and the settings.
        """
        service = self._service
        settings = _settings_checksum()
        previous = files.read_text(service.starts_file).splitlines()[-1:]
        lines = [line for line in previous if line.endswith(f" {settings}")]
        inode = os.stat(service.log).st_ino if os.path.exists(service.log) else 0
        lines.append(f"{self._since:.6f} {inode} {self._offset} {os.getpid()} {settings}")

        os.makedirs(os.path.dirname(service.starts_file), exist_ok=True)
        files.replace(service.starts_file, "".join(f"{line}\n" for line in lines).encode(), 0o600)

    def last_lines(self, timeout: float) -> str:
        """Its last lines, joined; systemd's message about the start if it wrote none."""
        return self._from_file() or self._from_journal(timeout)

    def _from_file(self) -> str:
        log = self._service.log
        if not log:
            return ""
        size = _size(log)
        # Some programs empty their log when they start.
        offset = self._offset if size >= self._offset else 0
        offset = max(offset, size - 10000)
        text = run("tail", "-c", f"+{offset + 1}", "--", log, account=opener(self._service)).out
        return one_line("\n".join(text.splitlines()[-5:]))

    def _from_journal(self, timeout: float) -> str:
        run("journalctl", "--sync", timeout=timeout)
        unit = self._service.unit
        # A process that could not be executed may be gone before the journal looks up its unit.
        matches = [f"_SYSTEMD_UNIT={unit}", "+", f"UNIT={unit}", f"MESSAGE_ID={_SPAWN_FAILED}"]
        options = ["--quiet", "--output=cat", "--lines=5", f"--since=@{self._since:.6f}"]
        return one_line(run("journalctl", *options, *matches, timeout=timeout).out)


def note_failed_start(service: Service) -> None:
    """Take this process out of the note of its start, which counts as under way while that process lives."""
    no_process = 0
    lines = []
    for line in files.read_text(service.starts_file).splitlines():
        since, inode, offset, _, settings = line.split()
        lines.append(f"{since} {inode} {offset} {no_process} {settings}\n")
    with suppress(OSError):
        files.replace(service.starts_file, "".join(lines).encode(), 0o600)


def _settings_checksum() -> int:
    """A checksum of the resource's parameters, without those that Pacemaker adds for an operation."""
    settings = []
    for name, value in sorted(os.environb.items()):
        if name.startswith(b"OCF_RESKEY_") and not name.upper().startswith(b"OCF_RESKEY_CRM_"):
            settings += [name, value]
    return zlib.crc32(b"\0".join(settings))


def _size(path: str) -> int:
    return os.path.getsize(path) if os.path.exists(path) else 0
