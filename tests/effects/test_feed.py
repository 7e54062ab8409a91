"""A feed never makes its reader wait, and keeps its last value."""

import subprocess
import sys
from queue import Queue

import pytest

from fabfile.core.errors import ClusterError
from fabfile.core.templates import ROOT
from fabfile.effects.feed import Feed, Reading
from fabfile.effects.waiting import wait_until


class Query:
    """A query that waits until the test gives it an answer."""

    def __init__(self) -> None:
        self.answers: Queue[str | ClusterError] = Queue()
        self.calls = 0

    def __call__(self) -> str:
        self.calls += 1
        answer = self.answers.get()
        if isinstance(answer, ClusterError):
            raise answer
        return answer


def test_a_slow_query_runs_once_while_readers_go_on() -> None:
    query = Query()
    feed = Feed(query, every=0)
    assert [feed.read() for _ in range(5)] == [Reading()] * 5
    assert wait_until(lambda: query.calls, timeout=30, poll=0.01) == 1


def test_a_failure_keeps_the_last_value_and_its_time_until_the_next_success() -> None:
    query = Query()
    feed = Feed(query, every=0)
    query.answers.put("first")
    assert wait_until(lambda: feed.read().value, timeout=30, poll=0.01)
    first = feed.read()

    query.answers.put(ClusterError("no route"))
    assert wait_until(lambda: feed.read().error, timeout=30, poll=0.01)
    assert feed.read() == Reading("first", first.time, "no route")

    query.answers.put("second")
    assert wait_until(lambda: feed.read().value == "second", timeout=30, poll=0.01)
    assert feed.read().error == ""


def test_a_query_is_repeated_early_only_after_its_value_has_expired() -> None:
    query = Query()
    feed = Feed(query, every=3600)
    query.answers.put("first")
    query.answers.put("second")
    assert wait_until(lambda: feed.read().value, timeout=30, poll=0.01) == "first"
    assert query.calls == 1
    feed.expire()
    assert wait_until(lambda: feed.read().value == "second", timeout=30, poll=0.01)


QUERY_DURING_EXIT = """
import atexit, threading
from fabfile.effects.feed import Feed
from fabfile.effects.ssh.fan_out import at_once

def query():
    threading.main_thread().join()
    at_once(["node0"], str)

abandoned = threading.Event()
Feed(query, every=0, is_abandoned=abandoned.is_set).read()
atexit.register(threading.enumerate()[-1].join)
"""


@pytest.mark.parametrize("is_abandoned", [True, False])
def test_only_an_abandoned_query_fails_quietly_while_python_exits(is_abandoned: bool) -> None:
    program = QUERY_DURING_EXIT + ("abandoned.set()" if is_abandoned else "")
    done = subprocess.run(
        [sys.executable, "-c", program], cwd=ROOT, capture_output=True, text=True, check=True
    )
    assert ("RuntimeError" in done.stderr) != is_abandoned
