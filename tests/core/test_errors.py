"""Errors as others use them: in a pool of processes, say."""

import pickle

import pytest

from fabfile.core.errors import (
    ClusterError,
    CommandFailed,
    NodeError,
    NodeFailures,
    NotFound,
    Problem,
    UsageError,
)

LOST = NodeError("node1", "exited with 4", "no space left", lasting=True)


@pytest.mark.parametrize(
    "error",
    [
        ClusterError("the disk is full"),
        UsageError([Problem("web", "size", "must be a number")]),
        NotFound("there is no cluster 'web'"),
        LOST,
        NodeFailures("boot", {"node1": LOST}, {"node0": "booted"}),
    ],
    ids=lambda error: type(error).__name__,
)
def test_an_error_is_the_same_in_another_process(error: ClusterError) -> None:
    got = pickle.loads(pickle.dumps(error))
    assert (type(got), str(got), repr(vars(got))) == (type(error), str(error), repr(vars(error)))


@pytest.mark.parametrize(
    ("ending", "said", "text"),
    [
        ("exited with 1", "no space left", "node1: no space left"),
        ("exited with 4", "no space left", "node1: no space left (a command exited with 4)"),
        ("exited with 1", "", "node1: a command exited with 1"),
    ],
)
def test_a_failed_command_starts_with_its_cause(ending: str, said: str, text: str) -> None:
    assert str(CommandFailed("node1", ending, said)) == text
