"""`fab` for tests, in a process of its own each time, without the time that it takes to load libraries.

Half of the processor time of a short command goes into loading Fabric, and tests call hundreds.  So one
process loads the libraries, ours not among them, and a copy of it (fork(2)) becomes each `fab`.

    python -m tests.integration.loaded SOCKET        serves on that path until its standard input ends
"""

import json
import os
import selectors
import signal
import socket
import subprocess
import sys
from contextlib import suppress
from functools import cache
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory, TemporaryFile

from tests.paths import ROOT

# What our modules import, by the time that it takes.
_LIBRARIES = (
    "fabric.main",
    "boto3",
    "jinja2",
    "msgspec",
    "rich.live",
    "rich.progress",
    "rich.table",
)
_LONGEST = 1 << 17


def run(command: list[str], *, cwd: Path, env: dict[str, str], timeout: float) -> tuple[int, bytes, bytes]:
    """Run `fab` to its end: its exit code and what it wrote.  Raises subprocess.TimeoutExpired."""
    request = json.dumps([command, str(cwd), env]).encode()
    with (
        TemporaryFile() as out,
        TemporaryFile() as err,
        Path(os.devnull).open() as nothing,
        socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection,
    ):
        connection.connect(_server())
        socket.send_fds(connection, [request], [nothing.fileno(), out.fileno(), err.fileno()])
        process = int(connection.recv(100))
        connection.settimeout(timeout)
        try:
            code = int(connection.recv(100))
        except BaseException as error:
            # Also at the test's time limit: it must not boot machines after the test has removed them.
            with suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
            if isinstance(error, TimeoutError):
                raise subprocess.TimeoutExpired(command, timeout) from error
            raise
        out.seek(0)
        err.seek(0)
        return code, out.read(), err.read()


@cache
def _server() -> str:
    """The path of the socket of this process's server, which ends with it."""
    folder = TemporaryDirectory(prefix="sirikata-fab-")
    _kept.append(folder)
    path = f"{folder.name}/socket"
    process = subprocess.Popen(
        [sys.executable, "-m", __name__, path], cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    _kept.append(process)
    assert process.stdout and process.stdout.readline() == b"ready\n"
    return path


# What lives as long as this process.
_kept: list[object] = []


def _serve(path: str) -> list[str]:
    """Return, in a new process for each request, as which `fab` it is to go on."""
    for library in _LIBRARIES:
        import_module(library)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    listener.bind(path)
    listener.listen(64)
    selector = selectors.DefaultSelector()
    selector.register(listener, selectors.EVENT_READ)
    selector.register(sys.stdin, selectors.EVENT_READ)
    print("ready", flush=True)
    while True:
        ready = [key.fileobj for key, _ in selector.select(timeout=1)]
        with suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
        if sys.stdin in ready:
            os._exit(0)
        if listener in ready:
            connection, _ = listener.accept()
            if os.fork() == 0:
                selector.close()
                listener.close()
                return _become(connection)
            connection.close()


def _become(connection: socket.socket) -> list[str]:
    """Start the `fab` that is requested, and tell its end; returns in that process alone."""
    request, streams, _, _ = socket.recv_fds(connection, _LONGEST, 3)
    process = os.fork()
    if process:
        connection.send(str(process).encode())
        _, status = os.waitpid(process, 0)
        with suppress(OSError):  # nobody waits any longer
            connection.send(str(os.waitstatus_to_exitcode(status)).encode())
        os._exit(0)
    connection.close()
    signal.signal(signal.SIGINT, signal.default_int_handler)
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
        os.close(stream)
    command, folder, environment = json.loads(request)
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(folder)
    return list(command)


if __name__ == "__main__":
    sys.argv = _serve(sys.argv[1])
    # As the file `fab` begins, in whose folder Python would look first.
    sys.path[0] = str(Path(sys.argv[0]).parent)
    sys.exit(import_module("fabric.main").program.run())
