"""The main process of a container's unit.  It exits with the container's code, and systemd ends the rest."""

import json
import os
import resource
import select
import signal
import socket
import subprocess
import sys
from contextlib import suppress
from typing import NoReturn

from .. import files
from ..actions import Failure, must
from ..commands import one_line
from ..polling import wait_until
from . import hosts, layout, network, podman, resolver, storage
from .image import resolve
from .peers import Peers
from .podman import Container

# Podman's code for a failure of its own.
_NOT_STARTED = 125
# Seconds between two looks while the container starts, and while it runs.
_POLL_INTERVAL = 0.02
_UPDATE_INTERVAL = 0.25


def main(_arguments: list[str]) -> int:
    container: Container = json.loads(files.read_text(f"{layout.RUNTIME}/{layout.REQUEST}"))
    systemd_socket = os.environ.pop("NOTIFY_SOCKET", "")
    if container["is_completed"]:
        _notify_ready(systemd_socket)
        _stay_completed()
    is_stopped = False

    def stop(*_: object) -> None:
        nonlocal is_stopped
        is_stopped = True
        _signal(container, container["stop_signal"])

    signal.signal(signal.SIGTERM, stop)
    signal.signal(signal.SIGINT, lambda *_: _signal(container, signal.SIGINT))
    try:
        code = _run(container, systemd_socket)
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        return _NOT_STARTED
    if container["is_run_once"] and code == 0 and not is_stopped:
        _stay_completed()
    return code


def _run(container: Container, systemd_socket: str) -> int:
    storage.mount(container["image_root"], podman.ROOT)
    os.makedirs(resolve(podman.ROOT, container["cwd"]), exist_ok=True)
    # slirp4netns needs a file for each outbound connection.
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))

    slot = network.create(container["names"][0], reaches_metadata=container["reaches_metadata"])
    helpers = [] if container["is_internal"] else [network.start_outbound()]
    helpers.append(network.start_relay(container["service"]))
    hosts.create(container["service"], f"{layout.PREFIX}{slot}", container["names"])
    name_server = resolver.start() if resolver.is_installed() else None
    if name_server:
        helpers.append(name_server)
    # Jobs and commands get no connections, and have no socket of systemd.
    may_listen_late = systemd_socket and not (container["has_probe"] or container["is_run_once"])
    peers = Peers(container, name_server, container["service"] if may_listen_late else "")
    peers.update(first_process=0)
    files.replace(f"{layout.RUNTIME}/{layout.SLOT}", str(slot).encode())
    files.replace(f"{layout.RUNTIME}/{layout.RUNNER_PID}", str(os.getpid()).encode())

    process = _start_podman(container, has_name_server=name_server is not None)
    ending = os.pidfd_open(process.pid)
    wait_until(lambda: process.poll() is not None or _first_process(), poll=_POLL_INTERVAL)
    if systemd_socket and (process.poll() is None or container["is_run_once"]):
        _notify_ready(systemd_socket)

    while process.poll() is None:
        if any(helper.poll() is not None for helper in helpers):
            raise Failure(f"the container has lost its network: {one_line(files.read_text(network.LOG))}")
        peers.update(_first_process())
        select.select([ending], [], [], _UPDATE_INTERVAL)

    for helper in helpers:
        helper.kill()
        helper.wait()
    return process.returncode if process.returncode >= 0 else 128 - process.returncode


def _stay_completed() -> NoReturn:
    """Keep the unit active, so that nothing starts the container again."""
    files.remove(f"{layout.RUNTIME}/{layout.PID}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    files.replace(f"{layout.RUNTIME}/{layout.COMPLETED}", b"yes")
    while True:
        signal.pause()


def _start_podman(container: Container, *, has_name_server: bool) -> "subprocess.Popen[bytes]":
    files.replace(podman.SETTINGS_FILE, podman.settings(container).encode(), 0o600)
    options = [f"--network=ns:{network.NAMESPACE}"]
    if has_name_server:
        options += [f"--dns={network.NAME_SERVER}", "--dns-option=ndots:0"]
        domains = resolver.search_domains(files.read_text("/etc/resolv.conf"))
        options += [f"--dns-search={domain}" for domain in domains]
    else:
        options.append(f"--dns={network.OUTER_NAME_SERVER}")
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
