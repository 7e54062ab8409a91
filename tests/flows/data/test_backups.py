"""A data folder whose backup has never succeeded."""

from typing import Any

import pytest

from fabfile.core.backups import folders
from fabfile.core.errors import ClusterError
from fabfile.core.spec.backup import Backup
from fabfile.flows import loop
from fabfile.flows.calls import Program
from fabfile.flows.data import backups
from fabfile.flows.facts import pacemaker
from fabfile.flows.replicas import places
from fabfile.flows.session import Session
from fabfile.node.shared.backups import Record
from tests.builders import nodes, service, spec
from tests.flows.fakes import opened

FILES = service("files", on=1, failover=False, data="/srv/files")
[DATA] = folders.of([FILES])


@pytest.fixture
def session(monkeypatch: pytest.MonkeyPatch) -> Session:
    """The first backup has failed.  So the repository exists, but has no snapshot."""

    def call(program: Program, session: Session, node: str, action: str, **_: object) -> Any:
        if action == "back_up":
            raise ClusterError("the bucket is full")
        return {"identity": "0a0a", "snapshots": []}.get(action)

    failed = Record(folder=str(DATA.folder), error="the bucket is full", limit=DATA.pause)
    monkeypatch.setattr(Program, "call", call)
    monkeypatch.setattr(backups, "records", lambda session: [(DATA, failed)])
    session = opened(spec(services=(FILES,), backup=Backup(to="/srv/backups")), nodes())
    loop.take(session, backups.FIRST_BACKUPS)
    return session


def test_each_up_tries_again_and_fails(session: Session) -> None:
    for _ in range(2):
        with pytest.raises(ClusterError, match="the data of files were not backed up: the bucket is full"):
            session.require_finished()
        session.shortfalls.clear()
        loop.take(session, backups.FIRST_BACKUPS)


def test_a_new_machine_does_not_start_the_service_empty(
    session: Session, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(backups, "records", lambda session: [(DATA, None)])
    monkeypatch.setattr(pacemaker, "online", lambda *_: [])
    monkeypatch.setattr(places, "share", lambda *_: None)
    session.store.update_state(keyed={"node1": "its key"})  # it has had machines, and no `down` since
    with pytest.raises(ClusterError, match="finds no backup of the data of files"):
        loop.take(session, backups.BEFORE_JOINING)
