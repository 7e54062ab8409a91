"""A run of a job.

schedule.job ID   runs it if its time has come; the timer calls this

A time is claimed in the cluster's record before its run begins, so no other node runs it again.
"""

import fcntl
import json
import os
import signal
import sys
import threading
import time
from dataclasses import replace

from .. import files, ocf
from ..commands import run
from ..events import status
from ..quorum import standing, view
from ..service import once
from ..service.parameters import Service, parameter
from ..shared.jobs import Record
from . import record, timer

_ATTEMPTS = 10
# All in seconds.
_PAUSE = 3
_PATIENCE = 15  # for a new membership
_POLL_INTERVAL = 0.2


def main(arguments: list[str]) -> int:
    [name] = arguments
    text = files.read_text(timer.parameters_file(name))
    if not text:  # the timer has just left this node
        return 0
    once.configure(json.loads(text))
    service = Service(name)
    try:
        if _lock(service):
            term = _current_term()
            known = _settled(service)
            is_due = known.result != "running" and time.time() >= known.next
            if is_due and os.path.exists(timer.parameters_file(name)):
                _run(service, service.unit, term, attached=False)
    except (ocf.Failed, OSError) as error:
        print(error, file=sys.stderr)
        return 1  # systemd tries again
    return 0


def run_now(service: Service, unit: str) -> int:
    """Run a job for the user, who sees its output.  Raises Failed while it runs already."""
    term = _current_term()
    known = _settled(service) if _lock(service) else replace(record.read(service.name), result="running")
    if known.result == "running":
        raise ocf.Failed(f"a run is in progress on {known.node}, and a job never overlaps itself")
    return _run(service, unit, term, attached=True)


def _current_term() -> int:
    """A number that stays the same while this node belongs to the majority.  Raises Failed if it does not.

    A node that wakes from a pause has an old record, and believes in its quorum.  So this waits until the
    monitor of the quorum has judged the present membership, and has taken the timers away if it must.
    """
    deadline = time.monotonic() + _PATIENCE
    while not standing.denial() and time.monotonic() < deadline:
        current = view.read(_PATIENCE)
        confirmed = standing.confirmed()
        if current and confirmed and current.ring == confirmed.ring:
            return confirmed.term
        time.sleep(_POLL_INTERVAL)
    raise ocf.Failed(standing.denial() or "this node is not sure of its quorum")


def _lock(service: Service) -> bool:
    """Whether this process is the only one for the job on this node, from now on until its end."""
    os.makedirs(timer.FOLDER, mode=0o700, exist_ok=True)
    descriptor = os.open(f"{timer.FOLDER}/{service.name}.lock", os.O_CREAT | os.O_RDONLY, 0o600)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _settled(service: Service) -> Record:
    """The record, in which a run that has ended without saying so counts as failed."""
    known = record.read(service.name)
    if known.result != "running" or _may_still_run(service, known.node):
        return known
    known = record.read(service.name)  # it may have ended in due form meanwhile
    if known.result == "running":
        known = replace(known, result="failed", reason=f"{known.node} was lost during the run")
        record.write(service.name, known)
    return known


def _may_still_run(service: Service, node: str) -> bool:
    if node == parameter("CRM_meta_on_node"):  # this process has the lock
        return False
    cluster = status.read()
    if cluster is None:
        raise ocf.Failed("Pacemaker does not respond")
    member = cluster.nodes.get(node)
    if member is None or not member.online:
        return node in cluster.unclean
    return 'value="1"' in run(*_mark(service), "--query", f"--node={node}").out


def _mark(service: Service) -> list[str]:
    """An attribute that a node has during a run.  Unlike the record, it ends with that node's Pacemaker."""
    return ["attrd_updater", f"--name=sirikata-runs-{service.name}"]


def _run(service: Service, unit: str, term: int, *, attached: bool) -> int:
    node = parameter("CRM_meta_on_node")
    begun = Record(timer.calendar_id(), timer.next_time(), int(time.time()), node, "running")
    files.replace(timer.unit_file(service.name), unit.encode())
    run(*_mark(service), "--update=1")
    try:
        with once.holding_release(service):
            _claim(service, begun, term)
            code, reason = _execute(service, unit, attached=attached)
        _conclude(service, begun, reason)
        return code
    finally:
        run(*_mark(service), "--delete")


def _claim(service: Service, begun: Record, term: int) -> None:
    """Raises Failed unless a majority has the claim, and this node has been in it since it read the record.

    Corosync delivers a message to its sender before all others have it, but not the next one as well.
    """
    record.write(service.name, replace(begun, reason="claimed"))
    record.write(service.name, begun)
    if _current_term() != term:
        raise ocf.Failed("this node has been outside the majority")


def _execute(service: Service, unit: str, *, attached: bool) -> tuple[int, str]:
    """The exit code of the command, and why the run has failed; empty if it has succeeded."""
    reasons: list[str] = []

    def stop_after(seconds: float, reason: str) -> None:
        def stop() -> None:
            reasons.append(reason)
            run("systemctl", "stop", "--job-mode=ignore-dependencies", "--", unit)

        clock = threading.Timer(seconds, stop)
        clock.daemon = True
        clock.start()

    limit = int(parameter("time_limit") or 0)
    if limit:
        stop_after(limit, f"it exceeded its time limit of {limit} s")
    # Pacemaker is about to stop on this node.  A short run may still finish.
    grace = int(parameter("stop_timeout"))
    signal.signal(signal.SIGTERM, lambda *_: stop_after(grace, "its node left the cluster"))

    try:
        code = once.execute(service, unit, None, attached=attached)
    except once.Killed as error:
        return error.code, str(error)
    except (ocf.Failed, OSError) as error:
        return 1, service.masked(str(error))
    if reasons:
        return code or 1, reasons[0]
    return code, f"it exited with status {code}" if code else ""


def _conclude(service: Service, begun: Record, reason: str) -> None:
    """Record the result.  Times that have passed during the run are skipped."""
    ended = replace(begun, next=timer.next_time(), result="failed" if reason else "succeeded", reason=reason)
    for attempts_left in reversed(range(_ATTEMPTS)):
        try:
            present = record.read(service.name)
            if present.calendar != ended.calendar:  # the schedule has changed meanwhile
                ended = replace(ended, calendar=present.calendar, next=present.next)
            if present.started == begun.started:  # else the job was removed
                record.write(service.name, ended)
            return
        except ocf.Failed:
            if not attempts_left:
                raise
            time.sleep(_PAUSE)
