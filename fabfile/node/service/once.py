"""A unit that runs once as a service would: a command of the user's, or a run of a job."""

import fcntl
import os
import select
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from .. import files, ocf
from ..commands import run
from ..guard import kills
from . import environment, runtime, startup
from .parameters import Service
from .program import Program

_POLL_INTERVAL = 200  # milliseconds


class Killed(ocf.Failed):
    """The node has run out of memory or disk space.  `code` is the exit code of the command."""


def configure(parameters: dict[str, str]) -> None:
    """Give this process the parameters of a resource, as Pacemaker gives them to the agent."""
    for name, value in parameters.items():
        os.environ[f"OCF_RESKEY_{name}"] = value


@contextmanager
def holding_release(service: Service) -> Iterator[None]:
    """Keep the release from being pruned: releases/sync.py."""
    if not service.release_folder:
        yield
        return
    descriptor = os.open(service.release_folder, os.O_RDONLY)
    try:
        # Any user can lock the folder, and must not hold a job up by that.  It is not pruned meanwhile.
        with suppress(BlockingIOError):
            fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
        yield
    finally:
        os.close(descriptor)


def execute(service: Service, unit: str, script: str | None, *, attached: bool) -> int:
    """Run a command to its end.  Returns its exit code, or 128 and the number of the signal that ended it.

    `script`: as for runtime.prepare().
    `attached`: it has the input and the output of this process, and ends when nobody reads that any more.
    Raises Killed, and Failed if it cannot start.
    """
    startup.require_room(unit)
    program = runtime.prepare(service, unit, script)
    variables_file = f"{service.state_folder}/{unit}.env"
    os.makedirs(service.state_folder, exist_ok=True)
    environment.write(variables_file, program.variables)
    properties = startup.execution_properties() | {"EnvironmentFile": variables_file}
    options = ["--wait", "--collect", f"--description=Run of {service.name}"]
    if attached:
        options.append("--pty" if os.isatty(0) and os.isatty(1) else "--pipe")
    else:
        program.command, log_properties = startup.with_log(service, program.command)
        properties |= log_properties | startup.program_properties(service)
        properties["SyslogIdentifier"] = service.name

    request = program.request(unit, properties, *options)
    started = time.time()
    try:
        with subprocess.Popen(request) as process:
            if attached:
                _stop_when_abandoned(process, unit)
            code = process.wait()
    finally:
        files.remove(variables_file)

    reason = kills.reason(unit, started) if code else ""
    if reason:
        raise Killed(reason, code)
    return code


def enter(service: Service, unit: str, script: str) -> int:
    """Run a script or a shell in the running container of a service.  Returns its exit code."""
    from . import container  # slow to load

    program = Program(container.entering_command(service, script), {}, {})
    streams = "--pty" if os.isatty(0) and os.isatty(1) else "--pipe"
    options = ["--wait", "--collect", f"--description=Command in {service.name}", streams]
    with subprocess.Popen(program.request(unit, startup.execution_properties(), *options)) as process:
        _stop_when_abandoned(process, unit)
        return process.wait()


def _stop_when_abandoned(process: "subprocess.Popen[bytes]", unit: str) -> None:
    """Returns when the process has ended, or when the unit was stopped after the loss of the connection."""
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    output = select.poll()
    output.register(1, 0)  # errors and hang-ups are always reported
    while process.poll() is None:
        if output.poll(_POLL_INTERVAL):
            break
    if process.returncode != 0:
        run("systemctl", "stop", "--", unit)
