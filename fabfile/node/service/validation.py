"""Checks before a start: the parameters, then what the service needs of this node."""

import os
import re
import signal

from ..commands import run
from ..shared.releases import layout
from . import folders, logs
from .declared import FORMS
from .parameters import Invalid, Missing, Service, cpu_quota, megabytes, parameter
from .probes import Probe


def validate(service: Service) -> None:
    """Raises Invalid or Missing."""
    probes = [Probe(service, "ready"), Probe(service, "health")]
    _check_staged(service)
    service.variables()
    _check_limits(service)
    if service.is_container:
        _check_log(service)
        return
    _check_paths(service)
    _check_node(service)
    _check_log(service)

    for probe in probes:
        if probe.words and not run("sh", "-c", 'command -v "$0"', probe.program).ok:
            raise Missing(f"{probe.name}: no such program on this node: {probe.program}")


def _check_staged(service: Service) -> None:
    """A node that has missed a deployment never runs what it has; it fetches the rest."""
    release = parameter("release")
    if release and not os.path.exists(layout.ready_file(service.release_owner, release)):
        reason = f"release: this node has not staged {release} yet"
    elif service.secrets_file and not os.path.exists(service.secrets_file):
        reason = "secrets_version: this node has not fetched these secrets yet"
    else:
        return
    run("systemctl", "start", "--no-block", layout.UNIT, timeout=5)
    raise Missing(reason)


def _check_paths(service: Service) -> None:
    program = service.program
    if not program:
        raise Invalid("command: is empty")
    # systemd expands variables in the first argument of a program, but not in the path that it executes.
    if "$" in program:
        raise Invalid(f"command: the path of the program contains a dollar sign: {program}")
    if not os.path.isabs(program):
        raise Invalid(f"command: not the absolute path of a program: {program}")

    for name, path in {"cwd": service.cwd, "pidfile": service.pidfile, "log": service.log}.items():
        if path and not os.path.isabs(path):
            raise Invalid(f"{name}: not an absolute path: {path}")


def _check_limits(service: Service) -> None:
    if not _is_signal(service.stop_signal):
        raise Invalid(f"stop_signal: no such signal: {parameter('stop_signal')}")
    if service.port and not (service.port.isdecimal() and int(service.port) < 65536):
        raise Invalid(f"port: not a port: {service.port}")
    for name, (pattern, wanted) in FORMS.items():
        value = parameter(name)
        if value and not re.fullmatch(pattern, value):
            raise Invalid(f"{name}: not {wanted}: {value}")
    if parameter("cpu"):
        cpu_quota(parameter("cpu"))
    if parameter("memory"):
        megabytes(parameter("memory"))


def _is_signal(name: str) -> bool:
    if name in signal.Signals.__members__:
        return True
    return bool(re.fullmatch(r"SIGRT(MIN\+|MAX-)([1-9]|[12][0-9]|30)", name))


def _check_node(service: Service) -> None:
    if not (os.path.isfile(service.program) and os.access(service.program, os.X_OK)):
        raise Missing(f"command: no such program on this node: {service.program}")
    service.provide_account()
    if service.cwd and not os.path.isdir(service.cwd) and not folders.covers(service, service.cwd):
        raise Missing(f"cwd: no such directory on this node: {service.cwd}")


def _check_log(service: Service) -> None:
    log = service.log
    if log and not os.path.isdir(os.path.dirname(log)):
        raise Missing(f"log: no such directory on this node: {os.path.dirname(log)}/")
    if os.path.islink(log) and os.lstat(log).st_uid != 0 and not logs.opener(service):
        raise Missing(f"log: root will not write through a symbolic link of another user: {log}")
