"""A node counts the objects of the spaces and object hosts that it runs."""

import signal
from pathlib import Path

import pytest

from fabfile.node.sirikata import objects

from .conftest import Processes, soon
from .test_standin import TABULAR, start, start_space, write_map_and_scene


def test_services_that_answer_are_counted(
    processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_map_and_scene(processes)
    services = {f"space{number}": start_space(processes, number, *TABULAR)[0] for number in (1, 2)}
    services["oh1"] = start(processes, "cppoh", *TABULAR)[0]
    services["space3"] = processes.start("sleep", "600")  # a user's service with such an id
    for service, process in services.items():
        unit = tmp_path / f"sirikata-service-{service}.service"
        unit.mkdir()
        (unit / "cgroup.procs").write_text(f"{process.pid}\n")
    monkeypatch.setattr(objects, "UNITS", str(tmp_path))

    soon(lambda: objects.counts() == {"oh1": 4, "space1": 2, "space2": 2}, what="all objects are counted")
    services["space2"].send_signal(signal.SIGSTOP)
    soon(lambda: objects.counts() == {"oh1": 4, "space1": 2}, what="the frozen space is left out")
