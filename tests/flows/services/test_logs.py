"""What a service wrote: of the nodes that answer, with those named that should and do not."""

import itertools
import json
from typing import Any

import pytest

from fabfile.core.errors import NodeError, NodeFailures
from fabfile.core.result import Result
from fabfile.core.services.logs import Selection
from fabfile.core.spec.node import Node
from fabfile.flows.services import logs
from fabfile.flows.session import Session
from fabfile.node.shared.logs import as_line
from fabfile.tasks.show import services as show
from tests.builders import node, nodes, service, spec
from tests.flows.fakes import FakeRemote, opened


class Writing(FakeRemote):
    """Nodes with a new line of journal at each look, some of which do not respond."""

    def __init__(self, *silent: str) -> None:
        super().__init__()
        self.silent = set(silent)
        self.written = itertools.count()
        self.copies = ""

    def sudo(self, node: Node, script: str, **options: Any) -> Result:
        if node.name in self.silent:
            raise NodeError(node.name, "cannot be reached")
        when = 3 - node.index
        time = str(when * 1_000_000 + next(self.written))
        entry = {"__REALTIME_TIMESTAMP": time, "__CURSOR": time, "MESSAGE": f"word {when}"}
        return Result(0, self.copies + json.dumps({**entry, "SYSLOG_IDENTIFIER": "sh"}) + "\n", "")


def written(machines: list[Node], *silent: str) -> Session:
    session: Any = opened(spec(), machines)
    return Session(session.spec, session.store, session.provider, Writing(*silent), session.report)  # type: ignore[arg-type]


def test_the_lines_of_all_nodes_are_in_order_of_time() -> None:
    found = logs.complete(written(nodes()), [service()], Selection(lines=2))
    assert [(line.node, line.text) for line in found] == [("node1", "word 2"), ("node0", "word 3")]


def test_nodes_that_are_gone_or_silent_are_named_after_the_lines_of_the_others(
    capsys: pytest.CaptureFixture[str],
) -> None:
    machines = [*nodes(3), node(3, state="terminated", reason="reclaimed by EC2")]
    session = written(machines, "node1")
    session = Session(spec(size=4), session.store, session.provider, session.remote, session.report)
    with pytest.raises(NodeFailures) as caught:
        show.logged(lambda: logs.complete(session, [service()], Selection(lines=50)))
    assert caught.value.exit_code == 3
    assert list(caught.value.failures) == ["node3", "node1"]
    assert "To launch it again: fab up demo" in str(caught.value)
    assert [line.split(": ")[0] for line in capsys.readouterr().out.splitlines()] == ["node2", "node0"]


def test_a_log_that_is_followed_names_a_silent_node_once() -> None:
    session: Any = written([node(0), node(1)], "node1")
    looks = logs.follow(session, [service()], Selection(lines=5))
    for _ in range(3):
        assert [line.node for line in next(looks)] == ["node0"]
    gone, silent = session.report.warnings
    assert gone.startswith("node2: does not exist") and silent.startswith("node1: cannot be reached")
    session.remote.silent = set()
    assert [line.node for line in next(looks)] == ["node1", "node0"]


def test_a_lost_node_has_its_lines_on_the_others_unless_they_are_in_a_log_file() -> None:
    session: Any = written(nodes(), "node1")
    session.remote.copies = f"=== kept node1 7\n{as_line(2_000_000, 'sh', 'last words')}"
    found = logs.complete(session, [service()], Selection(lines=50))
    assert [(line.node, line.text) for line in found][1:] == [("node1", "last words"), ("node0", "word 3")]
    assert session.report.warnings == [
        "node1 does not respond. Other nodes have its lines, the latest from 7 s ago"
    ]
    with pytest.raises(NodeFailures):
        logs.complete(session, [service(log="/var/log/web")], Selection(lines=50))
