"""Builds and migrations: shell commands in transient units, which end with all of their processes."""

import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from typing import NamedTuple

from .. import files
from ..commands import NOT_FOUND, Result, run
from ..guard import kills
from ..service import environment, interpreters
from ..service.program import REPORTING, Program

FOLDER = "/run/sirikata-cluster"
TIMEOUT = 3600  # seconds
STOP_TIMEOUT = 10  # seconds
OOM_SCORE = "600"  # above that of services, so that a build which takes all memory is the one that fails
KEPT_LINES = 40
KEPT_BYTES = 16_000


class Job(NamedTuple):
    name: str
    script: str
    user: str
    cwd: str
    variables: dict[str, str]
    is_shown: bool = False  # whether its output also goes to the standard error of this process


def run_job(job: Job, properties: dict[str, str]) -> Result:
    """Run a job on the node itself.  `properties`: more settings of its unit (systemd.exec(5))."""
    own = {"User": job.user, "WorkingDirectory": job.cwd, **environment.restrictions(job.user, job.variables)}
    program = Program([*REPORTING, "/bin/sh", "-ec", job.script], own | properties, job.variables)
    return run_program(job, lambda unit: program)


def run_program(job: Job, prepare: Callable[[str], Program]) -> Result:
    """Run the program that `prepare` returns for a job's unit.  The result has its last lines."""
    unit = f"sirikata-{job.name}.service"
    variables_file = f"{FOLDER}/{unit}.env"
    output_file = f"{FOLDER}/{unit}.log"
    # Its caller may have been killed.
    run("systemctl", "stop", "--", unit)

    program = prepare(unit)
    os.makedirs(FOLDER, exist_ok=True)
    environment.write(variables_file, program.variables)
    files.replace(output_file, b"", 0o600)
    properties = {
        "Environment": environment.DEFAULTS,
        "EnvironmentFile": variables_file,
        "StandardOutput": f"append:{output_file}",
        "StandardError": "inherit",
        "RuntimeMaxSec": str(TIMEOUT),
        "TimeoutStopSec": str(STOP_TIMEOUT),
        "OOMScoreAdjust": OOM_SCORE,
    }
    request = program.request(unit, properties, "--wait", "--collect")
    started = time.time()
    try:
        with _showing(output_file) if job.is_shown else nullcontext():
            result = run(*request)
        lines = [_last_lines(output_file) or result.err.strip()]
        if result.code == NOT_FOUND:
            lines += _script_problems(job)
        if not result.ok:
            lines.append(kills.reason(unit, started))
        return Result(result.code, "\n".join(filter(None, lines)))
    finally:
        files.remove(variables_file)
        files.remove(output_file)


@contextmanager
def _showing(path: str) -> Iterator[None]:
    """Copy what is written to a file during the block.  If the reader leaves, only the copy ends."""
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as sentinel:
        follow = [
            "tail",
            "--follow",
            "--lines=+1",
            "--sleep-interval=0.1",
            f"--pid={sentinel.pid}",
            "--",
            path,
        ]
        copier = subprocess.Popen(follow, stdout=sys.stderr)
        yield
    copier.wait()


def _script_problems(job: Job) -> list[str]:
    """Why the scripts that a job names by their paths cannot be executed."""
    paths = dict.fromkeys(re.findall(r"[\w.-]*/[\w./-]+", job.script))
    problems = [interpreters.problem(os.path.join(job.cwd, path)) for path in paths]
    return [problem for problem in problems if problem]


def _last_lines(path: str) -> str:
    with open(path, "rb") as file:
        file.seek(max(0, os.path.getsize(path) - KEPT_BYTES))
        lines = file.read().decode(errors="replace").splitlines()
    return "\n".join(lines[-KEPT_LINES:])
