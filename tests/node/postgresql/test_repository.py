"""A repository whose creation was interrupted, with the real pgBackRest."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.node.postgresql import repository
from fabfile.node.postgresql.repository import Repository
from fabfile.node.postgresql.server import Failure, Server, output, write_file

from .test_restore import configure


@pytest.fixture(scope="module")
def running(server: Server) -> Iterator[Server]:
    output(server.program("initdb"), "--no-sync", str(server.data))
    settings = f"listen_addresses = ''\nunix_socket_directories = '{server.sockets}'\nfsync = off\n"
    write_file(server.data / "postgresql.conf", settings)
    control = (server.program("pg_ctl"), "-D", str(server.data), "-l", str(server.etc / "log"))
    output(*control, "start")
    yield server
    output(*control, "stop")


@pytest.fixture
def halved(running: Server) -> Iterator[Repository]:
    """pgBackRest writes archive.info first, and then backup.info."""
    backups = configure(running, "ours")
    repository.create(backups)
    for file in folder(backups).glob("backup/db/backup.info*"):
        file.unlink()
    yield backups
    shutil.rmtree(folder(backups))


def folder(backups: Repository) -> Path:
    return Path(backups.option("repo1-path="))


def test_it_is_created_again(halved: Repository) -> None:
    repository.create(halved)
    assert halved.info()["status"]["message"] == "no valid backups"


@pytest.mark.parametrize(
    "name", ["archive/db/15-1/00000002.history", "backup/db/20270103-120000F/backup.manifest"]
)
def test_one_that_has_anything_else_stays_as_it_is(halved: Repository, name: str) -> None:
    file = folder(halved) / name
    output("mkdir", str(file.parent))
    write_file(file, "data")
    before = sorted(folder(halved).rglob("*"))
    with pytest.raises(Failure, match=r"backup\.info is missing"):
        repository.create(halved)
    assert sorted(folder(halved).rglob("*")) == before
