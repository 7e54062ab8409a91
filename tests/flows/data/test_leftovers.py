"""The data folder of a removed service goes with its machine only if the user says `delete_data`."""

import subprocess
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.clusterfile.wanted import Wanted
from fabfile.core.errors import UsageError
from fabfile.core.result import Result
from fabfile.core.services import data
from fabfile.core.spec.node import Node
from fabfile.flows.loop import Loop
from fabfile.flows.machines import terminate
from fabfile.flows.membership import remove
from fabfile.flows.session import Session
from tests.builders import nodes, service, spec
from tests.flows.fakes import FakeRemote, opened


class Remote(FakeRemote):
    """The nodes have the folders of this computer."""

    def sudo(self, node: Node, script: str, **options: Any) -> Result:
        if "Prints something if the folder" not in script:
            return super().sudo(node, script, **options)
        done = subprocess.run(["sh"], input=script, capture_output=True, text=True, check=True)
        return Result(0, done.stdout, "")


@pytest.fixture
def file(tmp_path: Path) -> Path:
    (tmp_path / "files").mkdir()
    path = tmp_path / "files" / "invoice"
    path.touch()
    return path


@pytest.fixture
def session(file: Path) -> Session:
    before = spec(services=(service("files", on=1, failover=False, data=str(file.parent)),))
    after = replace(data.leave_behind(before, ["files"]), services=())
    opened_session = opened(after, nodes())
    opened_session.remote = Remote()  # type: ignore[assignment]
    return opened_session


@pytest.mark.parametrize(
    "command",
    [
        terminate.terminate,
        lambda session: terminate.terminate_node(session, 1, force=True),
        lambda session: remove.remove(session, 1),
        lambda session: Loop(session, [remove.before_repairs(Wanted(leaving=[1]))]).ask(),
    ],
    ids=["down", "cluster.nodes.terminate", "cluster.nodes.remove", "up --size"],
)
def test_its_machine_stays(session: Session, command: Callable[[Session], object]) -> None:
    with pytest.raises(UsageError, match="files on node1, the data folder of a removed service"):
        command(session)
    assert len(session.machines()) == 3


def test_a_machine_that_is_off_may_have_files(session: Session, file: Path) -> None:
    file.unlink()
    session.provider.power_off(nodes()[1])  # type: ignore[attr-defined]
    with pytest.raises(UsageError, match="Bring the node back"):
        terminate.terminate(session)


def test_an_empty_folder_needs_no_consent(session: Session, file: Path) -> None:
    file.unlink()
    assert len(terminate.terminate(session)) == 3


def test_consent_deletes_the_folder_and_its_record(session: Session) -> None:
    assert len(session.store.spec().left_folders) == 1
    assert len(terminate.terminate(session, delete_data=True)) == 3
    assert session.store.spec().left_folders == ()
