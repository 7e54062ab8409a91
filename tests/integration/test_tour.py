"""The tour, typed as it stands on its page, and the output that the page shows."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.pages import TOUR, shape, typed

from .lab import Cluster, Home, machine, type_in


@pytest.fixture
def visitor(real_machines: None, tmp_path: Path) -> Iterator[Home]:
    """Somebody who has just cloned the repository."""
    home = Home(tmp_path / "home")
    yield home
    for spec in home.path.glob("clusters/*/spec.json"):
        words = re.search(r'"uid": "(\w+)"', spec.read_text())
        assert words
        machine("purge", f"{spec.parent.name}-{words[1]}")


def test_the_tour_prints_what_its_page_shows(visitor: Home) -> None:
    commands = typed(TOUR.read_text())
    assert len(commands) > 10
    for command, shown in commands:
        if command == "fab down demo":
            install_a_package(Cluster(visitor, "demo"))
            grow_and_shrink(Cluster(visitor, "demo"))
        done = type_in(visitor, command)
        assert done.exit == 0, f"{command}: {done}"
        assert shape(done.out) == shape(shown), f"{command}: the page shows something else"
    assert not list(visitor.path.glob("clusters/*"))


def install_a_package(demo: Cluster) -> None:
    done = demo.ok("cluster.nodes.run", "sudo apt-get install -y hello && hello", "--on=1")
    assert "Hello, world!" in done.out


def grow_and_shrink(demo: Cluster) -> None:
    """A node joins and leaves again, and the service that runs there notices neither."""

    def process() -> str:
        return demo.machine(1).said("systemctl show -P MainPID sirikata-service-web")

    before = process()
    demo.ok("up", "--size=4")
    assert {node["member"] for node in demo.status()["nodes"]} == {"online"}
    demo.ok("cluster.nodes.remove", "3")
    assert json.loads(demo.ok("cluster.nodes.list", "--json").out)[-1]["name"] == "node2"
    assert process() == before
