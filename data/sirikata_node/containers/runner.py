"""The main process of a container's unit.  It exits with the container's code, and systemd ends the rest."""

import json
import os
import signal
import socket
import subprocess
import sys
import time
from contextlib import suppress

from .. import files
from ..actions import Failure, must
from ..commands import one_line
from . import hosts, layout, network, podman, storage
from .podman import Container

# Podman's code for a failure of its own.
_NOT_STARTED = 125
_POLL_INTERVAL = 0.02  # seconds


def main(_arguments: list[str]) -> int:
    container: Container = json.loads(files.read_text(f"{layout.RUNTIME}/{layout.REQUEST}"))
    systemd_socket = os.environ.pop("NOTIFY_SOCKET", "")
    signal.signal(signal.SIGTERM, lambda *_: _signal(container, container["stop_signal"]))
    signal.signal(signal.SIGINT, lambda *_: _signal(container, signal.SIGINT))
    try:
        return _run(container, systemd_socket)
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        return _NOT_STARTED


def _run(container: Container, systemd_socket: str) -> int:
    storage.mount(container["image_root"], podman.ROOT)
    slot = network.create(container["names"][0], reaches_metadata=container["reaches_metadata"])
    helpers = [network.start_outbound(), network.start_relay(container["service"])]
    hosts.create(f"{layout.PREFIX}{slot}", container["names"])
    files.replace(f"{layout.RUNTIME}/{layout.SLOT}", str(slot).encode())
    files.replace(f"{layout.RUNTIME}/{layout.RUNNER_PID}", str(os.getpid()).encode())

    process = _start_podman(container)
    while process.poll() is None and not _first_process():
        time.sleep(_POLL_INTERVAL)
    if systemd_socket and process.poll() is None:
        _notify_ready(systemd_socket)

    while process.poll() is None:
        if any(helper.poll() is not None for helper in helpers):
            raise Failure(f"the container has lost its network: {one_line(files.read_text(network.LOG))}")
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)

    for helper in helpers:
        helper.kill()
        helper.wait()
    return process.returncode if process.returncode >= 0 else 128 - process.returncode


def _start_podman(container: Container) -> "subprocess.Popen[bytes]":
    files.replace(podman.SETTINGS_FILE, podman.settings(container).encode(), 0o600)
    options = [f"--network=ns:{network.NAMESPACE}", f"--dns={network.NAME_SERVER}"]
    options.append(f"--oom-score-adj={int(files.read_text('/proc/self/oom_score_adj'))}")
    if os.isatty(0):
        options += ["--tty", "--interactive"]
    # Podman's own --tmpfs cannot have an owner.
    for number, (path, settings) in enumerate(container["scratch"].items()):
        folder = f"{layout.RUNTIME}/scratch{number}"
        must("mount", "--mkdir", "--types=tmpfs", f"--options=nosuid,nodev,{settings}", "tmpfs", folder)
        options.append(f"--volume={folder}:{path}")
    return subprocess.Popen(podman.run_command(container, options))


def _first_process() -> int:
    """The container's process 1, as this node numbers it; 0 before its start."""
    return int(files.read_text(f"{layout.RUNTIME}/{layout.PID}") or 0)


def _notify_ready(path: str) -> None:
    """sd_notify(3)"""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as connection:
        connection.sendto(b"READY=1", path)


def _signal(container: Container, number: int) -> None:
    """A shell passes no signal on, so all processes of a script get it."""
    first = _first_process()
    if not first:
        sys.exit(128 + number)
    for pid in _neighbours(first) if container["is_script"] else [first]:
        with suppress(ProcessLookupError):
            os.kill(pid, number)


def _neighbours(first: int) -> list[int]:
    """The other processes in the namespace of a container's process 1."""
    pids = []
    for name in filter(str.isdecimal, os.listdir("/proc")):
        with suppress(OSError):
            if int(name) != first and os.path.samefile(f"/proc/{name}/ns/pid", f"/proc/{first}/ns/pid"):
                pids.append(int(name))
    return pids
