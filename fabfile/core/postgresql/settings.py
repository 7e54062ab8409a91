"""The settings of a database: the user's `--setting` and `--conf`, our defaults, and those that are refused.

Whether PostgreSQL accepts a name and its value is decided on the nodes, by PostgreSQL itself.
Syntax: "Parameter Interaction via the Configuration File" in PostgreSQL's manual.
"""

import posixpath
import re
from collections.abc import Iterator
from dataclasses import dataclass

from ..errors import Problem, named, shown
from ..spec.database import Database

ARCHIVER = "/usr/local/lib/sirikata-cluster/pgbackrest-archive"

_LINE = re.compile(
    r"""\s* (?P<name>[A-Za-z_][\w$.]*) (?:\s*=\s*|\s+|(?='))
        (?: '(?P<quoted>(?:[^'\\]|\\.|'')*)' | (?P<plain>[^\s'"\#=]+) )
        \s* (?:\#.*)?""",
    re.VERBOSE,
)
_ESCAPE = re.compile(r"''|\\([0-7]{1,3}|.)")
_CONTROLS = {"b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t"}
_INCLUDES = ("include", "include_dir", "include_if_exists")

_ON = ("on", "true", "yes", "1")
# With any other value, acknowledged writes can be lost.
DURABLE = {
    "fsync": _ON,
    "full_page_writes": _ON,
    "synchronous_commit": (*_ON, "remote_apply"),
}
# Standbys confirm before they have synced.  It only warns, since databases with it must still start.
_REMOTE_WRITE = ("synchronous_commit", "remote_write")
# Replication needs one of these values.
_RESTRICTED = {
    "hot_standby": _ON,
    "listen_addresses": ("*",),
    "wal_level": ("replica", "logical"),
    "wal_log_hints": _ON,
}
_MANAGED = {
    "archive_cleanup_command", "cluster_name", "config_file", "data_directory", "hba_file", "max_wal_senders",
    "primary_conninfo", "primary_slot_name", "promote_trigger_file", "recovery_end_command",
    "recovery_min_apply_delay", "restart_after_crash", "restore_command", "synchronous_standby_names",
    "unix_socket_directories",
}  # fmt: skip
_ARCHIVING = ("archive_command", "archive_library", "archive_mode")


@dataclass(frozen=True)
class Setting:
    """A setting of the user's.  `name` is in lower case; `place` is FILE:LINE, or empty for `--setting`."""

    name: str
    value: str
    place: str = ""

    def problem(self, database_id: str, reason: str) -> Problem:
        """A problem that says where the user wrote this setting."""
        if self.place:
            return Problem(database_id, "conf", f"{self.place}: {self.name} = {self.value}: {reason}")
        text = f"{named('setting')} {self.name}={self.value}: {reason}"
        return Problem(database_id, f"setting/{self.name}", text)


def given(database: Database) -> dict[str, Setting]:
    """The user's settings by name.  A later line overrides an earlier one, and `--setting` all files."""
    settings = [setting for setting in _in_files(database) if setting.name not in _INCLUDES]
    settings += [Setting(name.lower(), value) for name, value in database.settings]
    return {setting.name: setting for setting in settings}


def includes(database: Database) -> str:
    """The lines of the user's files that include files of the nodes, with absolute paths."""
    lines = []
    for _, line in _lines(database):
        match = _LINE.fullmatch(line)
        if match and match["name"].lower() in _INCLUDES:
            folder = f"/etc/postgresql/{database.version}/{database.id}/conf.d"
            path = posixpath.normpath(posixpath.join(folder, match["plain"] or match["quoted"]))
            lines.append(f"{match['name']} '{path}'\n")
    return "".join(lines)


def parameters(database: Database) -> dict[str, str]:
    """The settings of all servers, by name.

    A specification of an earlier version may hold settings that problems() refuses; they are left out.
    """
    values = {
        # How much WAL a standby may miss before it is re-created.
        "wal_keep_size": "1GB",
        # PostgreSQL reads this only when it starts, so it is on before there are backups.
        "archive_mode": "on",
        "archive_command": "/bin/true",
    }
    if database.version >= 17:
        # ALTER SYSTEM changes one server only, and bypasses every check.
        values["allow_alter_system"] = "off"
    if database.backup:
        values["archive_command"] = f"{ARCHIVER} {database.id} %p"
        values["archive_timeout"] = "60"
    for setting in given(database).values():
        if not _refusal(database, setting) and setting.name not in ("listen_addresses", "port"):
            values[setting.name] = setting.value
    return values


def configuration(database: Database) -> str:
    """The parameters(), in the format of postgresql.conf."""
    lines = []
    for name, value in parameters(database).items():
        quoted = value.replace("\\", "\\\\").replace("'", "''").replace("\n", "\\n")
        lines.append(f"{name} = '{quoted}'\n")
    return "".join(lines)


def for_replay(database: Database) -> dict[str, str]:
    """The settings that a temporary server needs to replay the WAL, and to keep what it has recorded."""
    names = ("max_locks_per_transaction", "shared_preload_libraries", "track_commit_timestamp", "wal_level")
    return {name: value for name, value in parameters(database).items() if name in names}


def problems(database: Database) -> Iterator[Problem]:
    """Syntax errors, and settings that would break replication, backups or the guarantees."""
    for place, line in _lines(database):
        if not _LINE.fullmatch(line):
            hint = "A value with spaces needs single quotes"
            yield Problem(database.id, "conf", f"{place}: expected NAME = VALUE, got {shown(line)}. {hint}")
    for setting in given(database).values():
        if reason := _refusal(database, setting):
            yield setting.problem(database.id, reason)


def warnings(database: Database) -> list[str]:
    """A sentence for each setting that is applied, although it weakens the guarantees."""
    name, weak = _REMOTE_WRITE
    if parameters(database).get(name, "").lower() != weak:
        return []
    return [
        f"{database.id} can lose acknowledged writes if several nodes lose power: with {name}={weak}, a"
        " standby confirms them before they are on its disk. Remove that setting"
    ]


def _refusal(database: Database, setting: Setting) -> str:
    name = setting.name
    value = setting.value.lower()
    if name in DURABLE and value not in DURABLE[name] and (name, value) != _REMOTE_WRITE:
        remedy = "Set it for single transactions or roles" if name == "synchronous_commit" else "Leave it on"
        return f"can lose acknowledged writes. {remedy}"
    if name in _RESTRICTED and value not in _RESTRICTED[name]:
        allowed = "on" if _RESTRICTED[name] is _ON else " or ".join(_RESTRICTED[name])
        return f"replication needs the value {allowed}"
    if name == "port" and value != str(database.port):
        return f"use {named('port')} instead"
    if name in _MANAGED or name.startswith("recovery_target"):
        return "cannot be changed, because replication depends on it"
    if name in _ARCHIVING and database.backup:
        return f"cannot be changed, because the backups in {database.backup} depend on it"
    return ""


def _lines(database: Database) -> Iterator[tuple[str, str]]:
    """FILE:LINE and the text of each line that is neither empty nor a comment."""
    for name, text in sorted(database.files):
        for number, line in enumerate(text.split("\n"), start=1):
            content = line.strip()
            if content and not content.startswith("#"):
                yield f"{name}:{number}", content


def _in_files(database: Database) -> Iterator[Setting]:
    for place, line in _lines(database):
        if match := _LINE.fullmatch(line):
            value = match["plain"] or _ESCAPE.sub(_unescape, match["quoted"])
            yield Setting(match["name"].lower(), value, place)


def _unescape(match: re.Match[str]) -> str:
    escaped = match[1]
    if escaped is None:
        return "'"
    if escaped[0] in "01234567":
        return chr(int(escaped, 8))
    return _CONTROLS.get(escaped, escaped)
