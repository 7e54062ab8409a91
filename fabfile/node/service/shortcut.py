"""A shell script that repeats a monitor operation in which all was well, at a fraction of Python's cost.

It runs the same probes, and checks that the service still has the same sockets and the same mount.  If any of
that fails, the agent runs in Python as usual, and decides.
"""

import os
import shlex
from collections.abc import Sequence

from .. import files
from . import folders, processes, sockets
from .parameters import Service, parameter
from .probes import Probe
from .state import State

_PARAMETERS = ("ready", "health", "probe_host", "port", "memory", "volumes")


def save(service: Service, state: State, probes: Sequence[Probe]) -> None:
    """Write the script, if a shell can do all that those probes and this monitor have just done."""
    probes = [probe for probe in probes if probe.words]
    if not all(probe.repetition for probe in probes) or os.path.exists(service.doubt_file):
        return
    if parameter("memory") and not processes.kernel_limits_memory(state):
        return
    held = sockets.held(state) if probes else []
    ports = {str(socket.port) for socket in held}
    if any(probe.local_port and probe.local_port not in ports for probe in probes):
        return

    tests = [_has_same_value(f"OCF_RESKEY_{name}") for name in _PARAMETERS]
    tests += [shlex.join(["grep", "-qsx", f"ino:\t{socket.inode}", socket.info_file]) for socket in held]
    tests += [_has_same_mount(root) for root in folders.roots(service)]
    tests += [shlex.join(probe.repetition) for probe in probes]
    files.replace(service.shortcut_file, os.fsencode(" &&\n".join(tests) + "\n"), 0o600)


def _has_same_value(variable: str) -> str:
    value = shlex.quote(os.environ.get(variable, ""))
    return f'[ "${{{variable}:-}}" = {value} ]'


def _has_same_mount(root: str) -> str:
    """A new mount has another device, since the service keeps that of the former one in use."""
    from ..volumes import mount

    pattern = f" {mount.device(root)} / [^ ]*/{os.path.basename(root)} "
    return shlex.join(["grep", "-q", pattern, "/proc/self/mountinfo"])
