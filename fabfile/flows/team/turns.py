"""Commands take turns: each waits for the locks, and a deployment lends them out during its slow work.

1. To upload, build or migrate, a deployment steps aside.  It then holds only the lock of its application.
2. Meanwhile the commands of other applications run.  They delete no files, and leave its release pending.
3. It takes the locks again.  If the shared state has changed, its plan is outdated, so the command starts
   again as after an interruption, but without the work that it has done.

While it restarts its services, it steps aside only for a rollback, since it then has to restart them again.
"""

from collections.abc import Callable, Hashable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from dataclasses import replace
from functools import cache, partial
from types import TracebackType
from typing import Any, Self, cast

from ...core.errors import Busy, ClusterError
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.team.lock import WHOLE, Scope
from ...effects import changes
from ...effects.ssh.lease import Leases
from ...effects.store.home import lock_wait
from ...effects.waiting import wait_until
from ..session import Session
from ..turn import Overtaken, TakenOver, Turn
from . import lock

# Seconds.  The pipelines of applications know nothing of each other, so they wait without being told to.
_PATIENCE = 3600
# Seconds in which a waiting rollback takes a lock that has become free.
_ADMISSION = 15


class LockedTurn(Turn):
    """The turn of a command at a cluster.  Within its block, `session` is locked.

    `read` opens the cluster without a lock.  `open_home` locks this computer's files of it, or raises Busy.
    `scope_of` returns the part of a cluster that the command changes.  `wait`: the most seconds for the
    locks; None: the default.
    """

    session: Session

    def __init__(
        self,
        read: Callable[[], Session],
        open_home: Callable[[], AbstractContextManager[Session]],
        task: str,
        scope_of: Callable[[ClusterSpec], Scope],
        wait: float | None,
    ) -> None:
        super().__init__()
        self._read = read
        self._open_home = open_home
        self._holder = cache(partial(lock.holder, task))
        self._scope_of = scope_of
        self._scope = WHOLE
        self._exclusive_wait = lock_wait(0) if wait is None else wait
        self._application_wait = lock_wait(_PATIENCE) if wait is None else wait
        self._locks = ExitStack()
        self._leases: Leases | None = None
        self._outcomes: dict[Hashable, Any] = {}
        self._shortfalls: list[str] = []
        self._is_deploying = False

    def __enter__(self) -> Self:
        """Wait for the locks.  Raises Busy, which names their holder."""
        self._take()
        # A colleague may have given the service to another application.
        while self._scope != self._scope_of(self.session.spec):
            self._locks.close()
            self._take()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._locks.__exit__(kind, error, trace)
        if isinstance(error, TakenOver):
            raise ClusterError(f"{error} has taken over, so this deployment has stopped") from None

    def _take(self, *, resumes: bool = False) -> None:
        """Take both locks or none, so that a waiting command never keeps a deployment from its return."""
        refusals: list[Busy] = []

        def is_taken() -> bool:
            try:
                self._lock(resumes=resumes)
            except Busy as busy:
                refusals.append(busy)
                return False
            return True

        if is_taken():
            return
        reading = self._read()
        scope = self._scope_of(reading.spec)
        wait = self._exclusive_wait if scope.is_exclusive else self._application_wait
        if resumes:
            wait = _PATIENCE
        named: set[str] = set()

        def is_taken_at_last() -> bool:
            if refusals[-1].holder not in named:
                named.add(refusals[-1].holder)
                reading.report.note(
                    f"waiting up to {wait:g} s for the lock, which {refusals[-1].holder} holds"
                )
            if scope.takes_over and not changes.active():
                lock.ask_to_stop(reading, scope.application, self._holder(scope))
            return is_taken()

        if not (wait and wait_until(is_taken_at_last, timeout=wait, poll=0.3, longest=1.0)):
            raise refusals[-1]

    def _lock(self, *, resumes: bool) -> None:
        with ExitStack() as locks:
            unshared = locks.enter_context(self._open_home())
            unshared.turn = self
            unshared.shortfalls = self._shortfalls
            if not resumes:
                self._scope = self._scope_of(unshared.spec)
            held = lock.held(unshared, self._holder(self._scope), replace(self._scope, resumes=resumes))
            self.session, self._leases = locks.enter_context(held)
            self._locks = locks.pop_all()
        self.session.remote.guard = self._guard
        self.is_current = True

    def _guard(self, node: Node) -> None:
        self.check()
        if self._leases and not self._leases.is_aside:
            self._leases.guard(self.session.remote, node)

    def once[T](self, key: Hashable, work: Callable[[], T]) -> T:
        if key not in self._outcomes:
            try:
                self._outcomes[key] = work()
            except ClusterError as error:
                self._outcomes[key] = error
        if isinstance(self._outcomes[key], ClusterError):
            raise self._outcomes[key]
        return cast(T, self._outcomes[key])

    def aside[T](self, key: Hashable, work: Callable[[], T], stop: Callable[[], object]) -> T:
        leases = self._leases
        if key in self._outcomes or leases is None or not self._may_yield or not leases.step_aside(stop):
            return self.once(key, work)

        shared = lock.shared_files(self.session)
        self.is_current = False
        try:
            with self.deploying():
                self._locks.close()
                # An error is raised again below, since recording it needs the locks.
                with suppress(ClusterError):
                    self.once(key, work)
                self.check()
            self._take(resumes=True)
            self.is_current = False
            if leases.stopped_by:
                raise TakenOver(leases.stopped_by)
            has_kept_its_place = leases.is_held
        finally:
            leases.release()

        if lock.shared_files(self.session) != shared:
            if not has_kept_its_place:
                raise TakenOver("another command")
            raise Overtaken
        self.is_current = True
        self._watch()
        return self.once(key, work)

    def admit_rollback(self) -> None:
        leases = self._leases
        if leases is None or not leases.waiting:
            return
        self.session.report.note(f"pausing for {leases.waiting}")
        has_begun = partial(wait_until, lambda: not leases.waiting, timeout=_ADMISSION)
        self.aside(object(), has_begun, lambda: None)

    @property
    def _may_yield(self) -> bool:
        return bool(self._scope.application) and not self._scope.takes_over

    @contextmanager
    def deploying(self) -> Iterator[None]:
        was_deploying = self._is_deploying
        self._is_deploying = self._may_yield
        self._watch()
        try:
            yield
        finally:
            self._is_deploying = was_deploying
            self._watch()

    def _watch(self) -> None:
        if self._leases:
            self._leases.listen(self._is_deploying)

    def check(self) -> None:
        if self._is_deploying and self._leases and self._leases.stopped_by:
            raise TakenOver(self._leases.stopped_by)

    def repeat[T](self, attempt: Callable[[Session], T]) -> T:
        """Run a command, and start it again whenever it was overtaken."""
        while True:
            try:
                return attempt(self.session)
            except Overtaken:
                self.is_current = True
                self.session.report.note("another command has changed the cluster meanwhile: planning again")
