"""Work for which one node is enough."""

import threading

import pytest

from fabfile.core.errors import NodeError
from fabfile.core.spec.node import Node
from fabfile.effects.ssh.fan_out import until_one_succeeds
from tests.builders import nodes


@pytest.mark.parametrize(
    ("behaviours", "timeout", "succeeds"),
    [
        ("fails works works", 60, True),
        ("hangs works works", 60, True),
        ("fails fails fails", 60, False),
        ("hangs hangs hangs", 0.2, False),
    ],
)
def test_a_node_that_fails_or_hangs_is_passed_over(behaviours: str, timeout: float, succeeds: bool) -> None:
    ended = threading.Event()

    def act(node: Node) -> None:
        behaviour = behaviours.split()[node.index]
        if behaviour == "hangs":
            ended.wait()
        if behaviour == "fails":
            raise NodeError(node.name, "refuses")

    assert until_one_succeeds(nodes(), act, timeout=timeout) == succeeds
    ended.set()
