"""Machines fail while their cluster changes its shape: the command ends, and `up` repairs what is left."""

from collections.abc import Iterator
from dataclasses import dataclass

import pytest

from ..integration.lab import Cluster, Home, machine
from . import witness
from .faults import Victim
from .rounds import COMMAND, serving

COORDINATOR = "the coordinator"


@dataclass(frozen=True)
class Case:
    """What fails when: machines lose their power once stderr has a line with `seen`, or are `cut` off before.

    after  the indexes of the nodes that there are in the end
    """

    words: tuple[str, ...]
    after: tuple[int, ...]
    seen: str = ""
    dying: tuple[str, ...] = ()
    cut: str = ""


# Each on what the one before has left.
CASES = {
    "a new node dies while it joins": Case(
        ("up", "--size=4"), (0, 1, 2, 3), seen="have node3 join ...", dying=("node3",)
    ),
    "the coordinator dies while another node restarts": Case(
        ("cluster.roll", "--restart"),
        (0, 1, 2, 3),
        seen=": restart corosync and pacemaker ...",
        dying=(COORDINATOR,),
    ),
    "a node is removed that is cut off": Case(("cluster.nodes.remove", "1"), (0, 2, 3), cut="node1"),
    "the quorum is lost while a node joins": Case(
        ("up", "--size=4"), (0, 2, 3, 4), seen="have node4 join ...", dying=("node2", "node3")
    ),
    "the quorum is lost while a node leaves": Case(
        ("cluster.nodes.remove", "3"),
        (0, 2, 4),
        seen="move the services of node3 ...",
        dying=("node0", "node2"),
    ),
}


@pytest.fixture(scope="module")
def changing(guarded: Home) -> Iterator[Cluster]:
    yield from serving(guarded, "changing")


@pytest.mark.parametrize("name", CASES)
def test_what_fails_in_the_middle_of_a_change_is_repaired_by_up(
    changing: Cluster, name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    case, nodes = CASES[name], [f"node{index}" for index in range(6)]
    if case.cut:
        assert Victim(changing.id, case.cut, COMMAND).link("down")
    with witness.Witness(changing.id, nodes, COMMAND) as watched:
        coordinator = changing.status()["coordinator"]
        process = changing.home.start(case.words[0], changing.name, *case.words[1:])
        assert process.stderr
        said = []
        for line in process.stderr if case.seen else ():
            said.append(line)
            if case.seen in line:
                for victim in case.dying:
                    dies = coordinator if victim == COORDINATOR else victim
                    assert Victim(changing.id, dies, COMMAND).cut_power()
                break
        said.append(process.communicate(timeout=900)[1])
        with capsys.disabled():
            print(f"\n{name}: exit {process.returncode}\n{said[-1][-1500:]}", flush=True)
        assert "Traceback" not in said[-1]
        assert not case.seen or len(said) > 1, said
        if process.returncode:
            changing.ok("up", timeout=900)
            changing.ok(*case.words, timeout=900)
        names = [f"node{index}" for index in case.after]
        changing.await_online(*names)
        listed = [line.split("\t")[0] for line in machine("list", changing.id).out.splitlines()]
        assert sorted(listed) == sorted([*names, "puppet"])
        assert changing.ok("cluster.status", "--wait=60")
        assert witness.twice(watched.looks()) == []
        assert len(watched.looks()[-1].running) == 1
