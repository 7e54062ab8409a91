"""The settings of a database: how files are read, which value wins, and what is refused."""

from dataclasses import replace

import pytest

from fabfile.core.postgresql import settings
from fabfile.core.spec.database import Database, problems

DB = Database(id="db", address="198.18.0.100")


def with_file(text: str) -> Database:
    return replace(DB, files=(("t.conf", text),))


@pytest.mark.parametrize(
    ("line", "name", "value"),
    [
        ("wal_keep_size = 5GB", "wal_keep_size", "5GB"),
        ("  work_mem '64 MB'  # why\r", "work_mem", "64 MB"),
        ("TimeZone=Europe/Berlin", "timezone", "Europe/Berlin"),
        (r"log_line_prefix = 'it''s \'#\101\t'", "log_line_prefix", "it's '#A\t"),
        ("app.empty = ''", "app.empty", ""),
        ("wal_level = logical", "wal_level", "logical"),
        ("fsync = ON", "fsync", "ON"),
    ],
)
def test_a_line_of_a_file_reaches_the_servers(line: str, name: str, value: str) -> None:
    database = with_file(f"# a comment\n\n{line}\n")
    assert list(settings.problems(database)) == []
    assert settings.parameters(database)[name] == value


def test_later_files_override_earlier_ones_and_options_override_files() -> None:
    files = (("b.conf", "work_mem = 2MB\njit = on"), ("a.conf", "work_mem = 1MB"))
    values = settings.parameters(replace(DB, files=files, settings=(("JIT", "off"),)))
    assert (values["work_mem"], values["jit"]) == ("2MB", "off")


def test_a_commit_that_no_standby_has_synced_is_allowed_with_a_warning() -> None:
    database = with_file("synchronous_commit = Remote_Write")
    assert list(settings.problems(database)) == []
    assert settings.parameters(database)["synchronous_commit"] == "Remote_Write"
    [warning] = settings.warnings(database)
    assert "can lose acknowledged writes" in warning
    assert settings.warnings(with_file("synchronous_commit = remote_apply")) == []


def test_includes_are_kept_apart() -> None:
    database = with_file("include '/etc/a.conf'\njit = off\ninclude '/etc/b.conf'")
    assert settings.includes(database) == "include '/etc/a.conf'\ninclude '/etc/b.conf'\n"
    assert "include" not in settings.parameters(database)


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("work_mem = 64 MB", "expected NAME = VALUE"),
        ("work_mem", "expected NAME = VALUE"),
        ("fsync = of", "can lose acknowledged writes"),
        ("Full_Page_Writes = 0", "can lose acknowledged writes"),
        ("synchronous_commit = OFF", "can lose acknowledged writes"),
        ("synchronous_commit = 'local'", "can lose acknowledged writes"),
        ("synchronous_standby_names = ''", "replication depends on it"),
        ("wal_level = minimal", "replica or logical"),
        ("port = 5433", "use port instead"),
        ("archive_command = true", "backups in /srv/db depend on it"),
    ],
)
def test_a_refused_line_is_named_and_never_reaches_the_servers(line: str, reason: str) -> None:
    database = replace(with_file(f"\n{line}"), backup="/srv/db")
    [problem] = settings.problems(database)
    assert problem.startswith("db: t.conf:2: ")
    assert reason in problem
    assert settings.parameters(database) == settings.parameters(replace(database, files=()))


def test_a_saved_specification_with_a_refused_setting_still_opens() -> None:
    database = replace(with_file("fsync = off"), settings=(("synchronous_commit", "OFF"),))
    assert list(problems([database], ())) == []
