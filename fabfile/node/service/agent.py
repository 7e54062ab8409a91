"""The operations of the resource agent: start, monitor, stop and validate-all."""

import os
import time
from contextlib import suppress

from .. import files, ocf
from ..commands import run
from ..containers.layout import COMPLETED
from . import (
    detaching,
    doubts,
    failures,
    folders,
    interpreters,
    logs,
    pause,
    processes,
    readiness,
    routing,
    shortcut,
    signals,
    startup,
)
from .parameters import Service, megabytes, parameter
from .probes import Probe, has_ready_probe
from .state import State, verdict
from .systemd import Deadline, Unit
from .validation import validate

# Seconds after a start in which `health` is not probed.  Pacemaker waits for the first monitor.
_JUST_STARTED = 5


def start(service: Service) -> None:
    """Start the unit of a service, wait until it is ready, and let the proxies send it requests."""
    output = logs.Output(service)
    output.note_start()
    validate(service)
    files.remove(service.shortcut_file)
    routing.prepare(service)
    # Before the time runs, since it depends on the size of a file or a disk, and not on the service.
    folders.await_volumes(service)
    start_timeout = int(parameter("start_timeout"))
    deadline = Deadline(ocf.timeout(start_timeout + 10), at_most=start_timeout)
    unit = Unit(service.unit, deadline)

    try:
        _launch_unless_running(service, unit, deadline)
        state = startup.wait_until_ready(service, unit, deadline)
    except startup.NotStarted as error:
        raise ocf.Failed(
            _abandon_start(service, unit, deadline, output, _start_failure(service, error))
        ) from error

    files.remove(service.environment_file)  # systemd has read it
    if service.container_value(COMPLETED):
        from . import completion  # slow to load

        completion.record(service.name)
    # Until a stop removes this file, the end of the service is a failure, which service-ended reports.
    node = parameter("CRM_meta_on_node")
    if node:
        files.replace(service.running_file, os.fsencode(f"{node} {service.instance} {state.main_pid}\n"))
    readiness.announce(service)
    routing.admit(service)
    doubts.review(service, state)


def _start_failure(service: Service, error: startup.NotStarted) -> str:
    """Why a start has failed, with the cause first: Pacemaker keeps only 128 bytes."""
    if isinstance(error, startup.NotReady):
        return f"it {error}"
    if service.is_container:
        return f"its container {error}"
    if problem := interpreters.problem(service.program):
        return f"{problem}. {service.program} {error}"
    return f"{service.program} {error}"


def _launch_unless_running(service: Service, unit: Unit, deadline: Deadline) -> None:
    if unit.may_exist():
        state = unit.state()
        if state.name == "active" and not processes.is_stale(service.pidfile, state):
            return
        if state.name != "inactive" and not unit.stop(kill_after=deadline.remaining()):
            raise ocf.Failed(f"processes are left from an earlier start of {unit.name}")

    _remove_files(service)
    startup.launch(service, unit, deadline)


def _abandon_start(service: Service, unit: Unit, deadline: Deadline, output: logs.Output, reason: str) -> str:
    """Stop the unit.  Returns the reason with the service's last output."""
    # A busy machine's journal is slow, and without it there is no reason.
    last_lines = output.last_lines(timeout=2 + deadline.remaining() / 4)
    if unit.stop(kill_after=deadline.margin / 2):
        _remove_files(service)
    else:
        failures.log(f"{unit.name}: processes are left after the failed start")
    return service.masked(f"{reason}. It wrote: {last_lines}" if last_lines else reason)


def monitor(service: Service) -> None:
    """Raise Failed unless the service runs and is healthy; tell the cluster whether it is ready."""
    deadline = Deadline(ocf.timeout(20))
    files.remove(service.shortcut_file)
    try:
        state = _check_running(service, deadline)
        health = _check_health(service, deadline)
    except ocf.Failed:
        readiness.withdraw(service)
        routing.withdraw(service)
        raise
    readiness.announce(service)
    ready = readiness.check(service, state, deadline)
    doubts.review(service, state)

    with suppress(OSError, ocf.Failed):
        if service.container_value(COMPLETED):
            from . import completion  # slow to load

            completion.record_if_unknown(service.name)
        startup.note_listening(service)
        if ready:
            shortcut.save(service, state, [health, ready])
        elif not has_ready_probe(service):
            shortcut.save(service, state, [health])


def _check_running(service: Service, deadline: Deadline) -> State:
    unit = Unit(service.unit, deadline)
    state = unit.state()
    if state.name == "failed":
        unit.reset_failed()

    stale_pidfile = service.pidfile if processes.is_stale(service.pidfile, state) else ""
    code, reason = verdict(state, stale_pidfile)
    if code != ocf.SUCCESS:
        raise ocf.Failed(reason, code)

    logs.shorten(service)
    folders.check(service, state)
    folders.close_data(service)
    _check_memory(state)
    return state


def _check_memory(state: State) -> None:
    limit = parameter("memory")
    if not limit or processes.kernel_limits_memory(state):
        return
    used = processes.used_megabytes(state)
    if used > megabytes(limit):
        raise ocf.Failed(f"the service uses {used}M of memory, more than its limit of {limit}")


def _check_health(service: Service, deadline: Deadline) -> Probe:
    probe = Probe(service, "health")
    if not probe.words or _has_just_started(service):
        return probe
    began = time.monotonic()
    failure = probe.lasting_failure(deadline.remaining())
    if failure and not pause.was_paused(service, began):
        raise ocf.Failed(service.masked(f"the service is not healthy: {failure}"))
    return probe


def _has_just_started(service: Service) -> bool:
    """Whether this is the monitor operation that Pacemaker runs right after a start."""
    try:
        return (
            detaching.is_run_by_pacemaker()
            and time.time() - os.path.getmtime(service.running_file) < _JUST_STARTED
        )
    except FileNotFoundError:
        return False


def stop(service: Service) -> None:
    """Drain the requests of a service, and end all of its processes."""
    deadline = Deadline(ocf.timeout(40))
    unit = Unit(service.unit, deadline)
    files.remove(service.running_file)
    files.remove(service.shortcut_file)
    readiness.withdraw(service)
    doubts.clear(service)
    with suppress(OSError):  # a failed stop would get the node fenced
        pause.end(service)
        startup.note_listening(service)
        routing.drain(service, at_most=deadline.remaining() - 1)
    if not _stop_unit(service, unit, deadline):
        raise ocf.Failed(f"processes of {unit.name} do not end, not even by SIGKILL")
    _remove_files(service)


def _stop_unit(service: Service, unit: Unit, deadline: Deadline) -> bool:
    """End its main programs and then the rest, unless it has a kill mode.  Returns whether all have."""
    stop_signal = signals.number(service.stop_signal)
    seconds = parameter("stop_timeout")
    is_valid = stop_signal and seconds.isdecimal()
    if parameter("kill_mode") or service.is_container or not is_valid or not unit.may_exist():
        return unit.stop(kill_after=deadline.remaining())

    kill_at = min(time.monotonic() + int(seconds), deadline.at)
    if not signals.end_main_programs(unit.state(), stop_signal, kill_at - time.monotonic()):
        # Not the stop signal: a worker would report the job of that child as failed, and never repeat it.
        unit.kill()
    return unit.stop(kill_after=kill_at - time.monotonic())


def _remove_files(service: Service) -> None:
    for path in (service.environment_file, service.running_file, service.host_file, service.pidfile):
        files.remove(path)
    if os.path.isdir(service.pid_folder):
        run("rmdir", "--", service.pid_folder)


OPERATIONS = {"start": start, "monitor": monitor, "stop": stop, "validate-all": validate}


def main(arguments: list[str]) -> int:
    os.environ["LC_ALL"] = "C.UTF-8"  # for the messages of other programs
    name = arguments[0]
    action: detaching.Action = OPERATIONS[name]
    if parameter("schedule"):
        from ..schedule import timer

        action = timer.OPERATIONS[name]
    try:
        if os.geteuid() != 0:
            raise ocf.Failed("only root can run this agent", ocf.ERR_PERM)
        service = Service(os.environ["OCF_RESOURCE_INSTANCE"])
        if name in detaching.OPERATIONS and detaching.is_run_by_pacemaker():
            detaching.OPERATIONS[name](service, action)
        else:
            action(service)
    except ocf.Failed as error:
        if str(error):
            _report(str(error))
        return error.code
    except OSError as error:
        _report(str(error))
        return ocf.ERR_GENERIC
    return ocf.SUCCESS


def _report(reason: str) -> None:
    ocf.print_exit_reason(reason)
    failures.log(reason)
