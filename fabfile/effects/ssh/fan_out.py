"""One action, or one question, on every node at once, each in a thread."""

import threading
import time
from collections.abc import Callable, Hashable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import contextmanager
from contextvars import copy_context
from typing import Any

from ...core.errors import ClusterError, NodeError, NodeFailures
from ...core.spec.node import Node
from ..waiting import ending
from .connection import close_all

# Seconds of one wait.  An interruption that comes right before a wait without end is noticed after it only.
_PIECE = 1.0
# Seconds that a node may be silent after others have answered a question; or as long again as they took.
PATIENCE = 2.0
# Seconds after which the next node is tried, too, where one node is enough.
_HEAD_START = 0.7
# Questions that nobody waits for any longer, by node, and what is said of it until its answer comes.
_unanswered: dict[Hashable, tuple[Future[Any], NodeError]] = {}


def fan_out[T](
    nodes: Sequence[Node], action: str, function: Callable[[Node], T], *, max_workers: int = 64
) -> dict[str, T]:
    """Call the function for every node at once.  Returns the results by name, in node order.

    Raises NodeFailures, which holds every failed node.
    """
    results: dict[str, T] = {}
    failures: dict[str, ClusterError] = {}

    def attempt(node: Node) -> None:
        try:
            results[node.name] = function(node)
        except ClusterError as error:
            failures[node.name] = error

    at_once(nodes, attempt, max_workers=max_workers)
    done = {node.name: results[node.name] for node in nodes if node.name in results}
    if failures:
        raise NodeFailures(action, {n.name: failures[n.name] for n in nodes if n.name in failures}, done)
    return done


def ask[T](
    nodes: Sequence[Node],
    question: Callable[[Node], T],
    *,
    key: Callable[[Node], Hashable],
    silent: Callable[[Node], NodeError],
) -> dict[str, T | ClusterError]:
    """What the question returns for each node, or the error that it raises, by name and in node order.

    Where some nodes answer, one that stays silent is soon left alone, by later questions, too, until its
    answer has come; `silent` returns what is said of it.  `key` identifies a node.  A question only looks: it
    may come to its end after this has returned, or never.
    """

    def answer(node: Node, future: Future[T]) -> None:
        try:
            future.set_result(question(node))
        except BaseException as error:  # noqa: BLE001  # raised again where the answer is read
            future.set_exception(error)

    # Ask each node that owes no earlier answer, in a thread that does not keep this process from its end.
    asked: dict[str, Future[T]] = {}
    for node in nodes:
        earlier = _unanswered.get(key(node))
        if earlier is None or earlier[0].done():
            future: Future[T] = Future()
            asked[node.name] = future
            threading.Thread(target=copy_context().run, args=(answer, node, future), daemon=True).start()
    # Wait for all answers, or until those that are missing are late.
    left, started, until = set(asked.values()), time.monotonic(), float("inf")
    while left and (rest := until - time.monotonic()) > 0:
        done, left = wait(left, timeout=min(rest, _PIECE), return_when=FIRST_COMPLETED)
        if any(future.exception() is None for future in done):
            now = time.monotonic()
            until = now + max(PATIENCE, now - started)
    answers: dict[str, T | ClusterError] = {}
    for node in nodes:
        if node.name not in asked:
            answers[node.name] = _unanswered[key(node)][1]
        elif not asked[node.name].done():
            answers[node.name] = error = silent(node)
            _unanswered[key(node)] = asked[node.name], error
        else:
            try:
                answers[node.name] = asked[node.name].result()
            except ClusterError as error:
                answers[node.name] = error
    return answers


def until_one_succeeds(nodes: Sequence[Node], function: Callable[[Node], object], *, timeout: float) -> bool:
    """Call the function for the first node, and for the next one whenever a call fails or is slow.

    Returns whether a call succeeded within `timeout` seconds.  Slow calls may end later, or never.
    """

    def attempt(node: Node, future: Future[object]) -> None:
        try:
            future.set_result(function(node))
        except BaseException as error:  # noqa: BLE001  # another node may succeed
            future.set_exception(error)

    untried = list(nodes)
    running: set[Future[object]] = set()
    deadline = time.monotonic() + timeout
    while (untried or running) and (rest := deadline - time.monotonic()) > 0:
        if untried:
            future: Future[object] = Future()
            running.add(future)
            arguments = (attempt, untried.pop(0), future)
            threading.Thread(target=copy_context().run, args=arguments, daemon=True).start()
        done, running = wait(running, timeout=min(rest, _HEAD_START), return_when=FIRST_COMPLETED)
        if any(finished.exception() is None for finished in done):
            return True
    return False


class Milestone:
    """A point in one function of at_once(), for which another one waits."""

    def __init__(self) -> None:
        self._ended = threading.Event()
        self._is_reached = False

    @contextmanager
    def reaching(self) -> Iterator[None]:
        """The work up to the milestone."""
        try:
            yield
            self._is_reached = True
        finally:
            self._ended.set()

    def wait(self) -> bool:
        """Wait for the end of that work.  Returns whether it has succeeded."""
        self._ended.wait()
        return self._is_reached


def at_once[S, T](items: Sequence[S], function: Callable[[S], T], *, max_workers: int = 32) -> list[T]:
    """What the function returns for each item, in their order; called for all at once.

    After Ctrl-C, the connections that the threads wait for are closed, and their waits end.
    """
    workers = ThreadPoolExecutor(max_workers=min(max_workers, len(items)) or 1)
    try:
        # Each in a context of its own, so that a dry run is one in its threads, too.
        futures = [workers.submit(copy_context().run, function, item) for item in items]
        while wait(futures, timeout=_PIECE).not_done:
            pass
        return [future.result() for future in futures]
    except KeyboardInterrupt:
        workers.shutdown(wait=False, cancel_futures=True)
        close_all()
        with ending():
            workers.shutdown(wait=True)
        raise
    finally:
        workers.shutdown(wait=True)
