"""A secret gets the value that the user meant, or the command says why not."""

import pytest

from fabfile.core.backups.places import Access
from fabfile.core.errors import UsageError
from fabfile.core.spec.backup import Backup
from fabfile.flows.facts import places
from fabfile.flows.releases import secrets as stored
from fabfile.flows.services import secrets
from tests.builders import spec

from . import test_file
from .fakes import opened
from .test_file import Project

project = test_file.project

WEB = {"command": "/bin/true", "secret": "KEY"}


@pytest.mark.parametrize(
    ("file", "typed", "meant"),
    [
        ({"app": "shop"}, "TOKEN", "shop.TOKEN"),
        ({"app": "shop"}, "shop.token", "shop.TOKEN"),
        ({"app": "shop", "prefix": False}, "shop.TOKEN", "TOKEN"),
        ({}, "token", "TOKEN"),
    ],
)
def test_a_secret_under_a_name_that_nothing_uses_is_refused_with_the_right_one(
    project: Project, file: dict[str, object], typed: str, meant: str
) -> None:
    project.write(file | {"services": {"web": WEB | {"secret": "TOKEN"}}})
    project.up()
    with pytest.raises(UsageError, match=f"fab secrets.set demo {meant}"):
        secrets.set_secret(project.cluster.session, typed, "second")
    assert stored.names(project.cluster.session) == [meant]
    assert secrets.set_secret(project.cluster.session, meant, "second")


def test_the_secret_of_a_coming_application_can_be_set(project: Project) -> None:
    project.write({"app": "shop", "services": {"web": WEB | {"secret": "TOKEN"}}})
    project.up()
    assert secrets.set_secret(project.cluster.session, "blog.TOKEN", "of blog") == []
    assert project.cluster.report.notes[-1] == "nothing in demo uses blog.TOKEN yet"


def test_the_key_of_the_backups_is_not_said_to_change() -> None:
    session = opened(spec(backup=Backup(to="/srv/backups", key="BACKUP_KEY")))
    places.save_access(session, "/srv/backups", Access(passphrase="the key of all backups"))
    with pytest.raises(UsageError, match="encrypts the backups in /srv/backups, and cannot change"):
        secrets.set_secret(session, "BACKUP_KEY", "a new key that opens none")


def with_secrets_file(project: Project, content: bytes) -> None:
    (project.folder / "secrets.env").write_bytes(content)
    project.write({"secrets-file": "secrets.env", "services": {"web": WEB}})


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("KEY= # hunter2", "has a comment, but no value"),
        ("KEY=\t# hunter2", "has a comment, but no value"),
        ("KEY=hunter2\t# the key", "a comment needs a space"),
        ("KEY=hunter2\N{NO-BREAK SPACE}# the key", "a comment needs a space"),
        ("KEY=\N{LEFT DOUBLE QUOTATION MARK}hunter2\N{RIGHT DOUBLE QUOTATION MARK}", "curly quote"),
        ("KEY=hunter2\0", "without NUL"),
        pytest.param("KEY=" + "hunter2" * 10_000, "at most 65536 bytes, but has 70000", id="70 kB"),
    ],
)
def test_a_doubtful_line_of_a_secrets_file_is_named_without_its_value(
    project: Project, line: str, problem: str
) -> None:
    with_secrets_file(project, f"OTHER=1\n{line}\n".encode())
    with pytest.raises(UsageError, match=f"secrets.env:2: KEY: .*{problem}") as raised:
        project.plan()
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize(
    ("content", "value"),
    [
        (b"KEY=#a#b # the key\n", "#a#b"),
        (b"KEY='a\t# b'\t# the key\n", "a\t# b"),
        (b"KEY=a\t # the key\n", "a"),
        (b"\xef\xbb\xbfexport KEY = a \r\n", "a"),
        ("KEY=a\r\n".encode("utf-16"), "a"),
    ],
)
def test_a_secrets_file_is_read_as_it_was_meant(project: Project, content: bytes, value: str) -> None:
    with_secrets_file(project, content)
    project.up()
    assert project.cluster.secrets_of("web") == [{"KEY": value}]


@pytest.mark.parametrize("value", [pytest.param("a" * 70_000, id="70 kB"), "key\udce9"])
def test_an_exported_value_that_cannot_be_a_secret_is_refused(
    project: Project, monkeypatch: pytest.MonkeyPatch, value: str
) -> None:
    with_secrets_file(project, b"KEY=first\n")
    project.up()
    monkeypatch.setenv("KEY", value)
    with pytest.raises(UsageError, match="the variable KEY must"):
        project.plan()


def test_a_secrets_file_also_changes_the_secrets_of_alerts(project: Project) -> None:
    project.write({"secrets-file": "secrets.env", "heartbeat": "PING"})
    for url in ("https://example.org/first", "https://example.org/second"):
        (project.folder / "secrets.env").write_text(f"PING={url}\n")
        project.up()
        assert stored.value(project.cluster.session, "PING") == url
