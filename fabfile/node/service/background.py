"""Slow starts and stops, which go on in the background so that Pacemaker is free for other services.

Pacemaker plans nothing new until all of its operations have ended.  So a worker process does each start and
stop, and the agent waits for it only briefly.  If the worker needs longer, the agent sets a node attribute,
and reports success:

sirikata-starting-ID   until the service is ready, or Pacemaker has stopped it
sirikata-stopping-ID   until its last process has ended

The status shows these as the roles Starting and Stopping: fabfile/node/shared/crm_mon.py.  The workers
keep the order of services among themselves: order.py.  A worker that fails reports that by `service-failed`.
"""

import fcntl
import os
import select
import signal
import time
from collections.abc import Callable
from contextlib import suppress

from .. import files, ocf
from ..commands import run
from ..polling import wait_until
from ..shared.contract import STARTING_PREFIX, STOPPING_PREFIX
from . import failures
from .parameters import STATE_FOLDER, Service, parameter

# All in seconds.
_PATIENCE = 1.0  # for which Pacemaker waits
_POLL_INTERVAL = 0.02
_TIMEOUT = 3
# After a failed start, Pacemaker's stop ends the worker.  Until then, no monitor counts that failure again.
_AWAIT_STOP = 10

_DETACHED = b"detached"


class Operation:
    """The start or the stop of a service on this node; `name` is `starting` or `stopping`."""

    def __init__(self, service: Service, name: str) -> None:
        self._service = service
        self._name = name
        self._attribute = (STARTING_PREFIX if name == "starting" else STOPPING_PREFIX) + service.instance
        # It names the node and the service, from before the attribute is set until after it is deleted.
        self._mark_file = f"{service.file_prefix}.{name}"
        # The worker holds its exclusive lock, and has written its process id.
        self._worker_file = f"{service.file_prefix}.{name}-worker"

    @property
    def is_unfinished(self) -> bool:
        """Whether it has gone to the background, and has not succeeded there."""
        return os.path.exists(self._mark_file)

    @property
    def has_worker(self) -> bool:
        return _is_locked(self._worker_file)

    def await_worker(self) -> None:
        with suppress(FileNotFoundError), open(self._worker_file, "rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH)

    def end_worker(self) -> None:
        """Kill the worker and its probes.  The service's unit is not affected."""
        while self.has_worker:
            session = files.read_text(self._worker_file)
            if session:
                _kill_session(int(session))
            time.sleep(_POLL_INTERVAL)

    def unmark(self) -> None:
        """Tell the cluster that it is over.  If Pacemaker has ended, so have its attributes."""
        if not self.is_unfinished:
            return
        while not run("attrd_updater", f"--name={self._attribute}", "--delete", timeout=_TIMEOUT).ok:
            if not run("systemctl", "is-active", "pacemaker", timeout=_TIMEOUT).ok:
                break
            time.sleep(_PATIENCE)
        files.remove(self._mark_file)

    def run(self, wait: Callable[[], None], work: Callable[[], None], may_detach: Callable[[], bool]) -> None:
        """Let a worker wait for its turn, and do the work.  Raises Failed if that fails in the foreground."""
        self.end_worker()
        lock = os.open(self._worker_file, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
        fcntl.flock(lock, fcntl.LOCK_EX)
        result_reader, result_writer = os.pipe()
        verdict_reader, verdict_writer = os.pipe()
        if os.fork() == 0:
            try:
                os.close(result_reader)
                os.close(verdict_writer)
                _leave_pacemaker(lock)
                failure = _attempt(wait)
                began = time.monotonic()
                failure = failure or _attempt(work)
                seconds = time.monotonic() - began
                is_detached = _exchange(failure, result_writer, verdict_reader)
                self._finish(failure, seconds, lock, is_detached=is_detached)
            finally:
                os._exit(0)

        os.close(lock)
        os.close(result_writer)
        while not select.select([result_reader], [], [], _PATIENCE)[0]:
            if may_detach() and self._mark():
                os.write(verdict_writer, _DETACHED)
                return

        with open(result_reader, encoding="utf-8") as pipe:
            code, _, reason = pipe.read().partition(" ")
        if not code:
            raise ocf.Failed(f"the agent was killed while the service was {self._name}")
        if int(code) != ocf.SUCCESS:
            raise ocf.Failed(reason, int(code))

    def _finish(self, failure: ocf.Failed | None, seconds: float, lock: int, *, is_detached: bool) -> None:
        if not is_detached:
            self.unmark()
        elif failure is None:
            self.unmark()
            self._wake_monitor()
        elif self._name == "starting":
            failures.report_start(self._service, failure, seconds)
            time.sleep(_AWAIT_STOP)
        else:
            failures.log(str(failure))
            os.close(lock)
            # Pacemaker repeats the stop, waits for it this time, and fences the node if it fails again.
            failures.report(parameter("CRM_meta_on_node"), self._service.instance)

    def _mark(self) -> bool:
        """Set the attribute.  Returns whether the CIB has it, so that each later operation will see it."""
        node = parameter("CRM_meta_on_node")
        files.replace(self._mark_file, f"{node} {self._service.instance}".encode())
        run("attrd_updater", f"--name={self._attribute}", "--update=1", timeout=_TIMEOUT)
        query = ["crm_attribute", f"--node={node}", "--lifetime=reboot", f"--name={self._attribute}"]
        return wait_until(
            lambda: run(*query, "--query", timeout=_TIMEOUT).ok, timeout=_TIMEOUT, poll=_POLL_INTERVAL
        )

    def _wake_monitor(self) -> None:
        """Pacemaker's alert agent has run too early for the timeline."""
        from ..events import spool  # slow to import

        node = parameter("CRM_meta_on_node")
        spool.notify(f"started {self._service.name} {node}" if self._name == "starting" else "changed")


def report_abandoned_stops() -> None:
    """Have Pacemaker repeat each stop whose worker was killed.  No monitor runs for a stopped service."""
    import glob  # only the monitor of events needs it

    for mark_file in glob.glob(f"{STATE_FOLDER}/*.stopping"):
        # A worker removes its mark before it ends.
        if not _is_locked(f"{mark_file}-worker") and (names := files.read_text(mark_file).split()):
            failures.report(*names)


def _is_locked(path: str) -> bool:
    try:
        with open(path, "rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except FileNotFoundError:
        return False
    except BlockingIOError:
        return True
    return False


def _leave_pacemaker(lock: int) -> None:
    os.setsid()
    os.write(lock, str(os.getpid()).encode())
    nowhere = os.open(os.devnull, os.O_RDWR)
    for stream in (0, 1, 2):
        os.dup2(nowhere, stream)


def _attempt(work: Callable[[], None]) -> ocf.Failed | None:
    try:
        work()
    except ocf.Failed as failure:
        return failure
    except OSError as error:
        return ocf.Failed(str(error))
    except Exception as error:  # noqa: BLE001 - nobody would see its traceback
        return ocf.Failed(f"the agent has failed: {error!r}")
    return None


def _exchange(failure: ocf.Failed | None, result_writer: int, verdict_reader: int) -> bool:
    """Give the agent the result, and wait for its end.  Returns whether it had reported success before."""
    result = f"{failure.code} {failure}" if failure else str(ocf.SUCCESS)
    with suppress(BrokenPipeError), open(result_writer, "w", encoding="utf-8", errors="replace") as pipe:
        pipe.write(result)
    return os.read(verdict_reader, len(_DETACHED)) == _DETACHED


def _kill_session(session: int) -> None:
    """timeout(1) gives each probe a process group of its own."""
    for pid in map(int, filter(str.isdecimal, os.listdir("/proc"))):
        with suppress(ProcessLookupError):
            if os.getsid(pid) == session:
                os.kill(pid, signal.SIGKILL)
