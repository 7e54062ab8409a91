"""The listener that cuts the power of a cluster's machines when their cluster requests it.

    fencing.py FOLDER CLUSTER ADDRESS:PORT CGROUP LOCK

`machine` starts it.  FOLDER is the cluster's own: `programs` (this file and `machine`), `key` (the secret,
hexadecimal), `log`, and `alive`, which is locked while the listener lives.  CGROUP is the directory of a
machine's cgroup, with `*` for its name; LOCK is the cluster's lock.  The listener ends when no machine of the
cluster runs, under that lock, which everything that starts a machine holds: so none runs without it.

A connection carries one request.  Both sides add a nonce, and an HMAC-SHA256 over everything that was said,
so neither a request nor an answer can be forged or sent again:

    listener   sirikata-fencing NONCE
    agent      CLUSTER ASKER ACTION TARGET NONCE HMAC
    listener   HMAC RESULT TEXT...

ACTION is off, on, reboot, status, monitor or list; RESULT is off, on, done, failed or refused.
Machines are cut one at a time, and never for an asker that was cut itself since it connected: of two that
fence each other, one survives.
"""

import contextlib
import fcntl
import hmac
import os
import re
import select
import socket
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from power import Failed, Log, Machines, Power, Refused, Request

SWITCHES = ("off", "on", "reboot")
WORD = re.compile(r"[A-Za-z0-9._-]{1,128}")
LINE = 1024  # bytes of a request
SPEAK = 5  # seconds that an agent may take to send its request, or to read the answer
CONNECTIONS = 8  # at a time, from one machine
ALL_CONNECTIONS = 200
ROOTS_PORTS = 1024  # only root connects from ports below this
LOOK = 0.5  # seconds between two checks whether a machine runs
IDLE = 1  # seconds without a machine after which the listener ends

Source = tuple[str, bool]  # the address of a connection, and whether its port is root's
FollowUp = Callable[[], None] | None  # what remains to be done after the answer


class Listener:
    """Serves the agents of one cluster."""

    def __init__(self, folder: Path, cluster: str, cgroup: str) -> None:
        self._cluster = cluster
        self._key = bytes.fromhex((folder / "key").read_text())
        self._log = Log(folder / "log")
        self._machines = Machines(folder, cluster, cgroup)
        self._power = Power(folder / "programs" / "machine", cluster, self._machines, self._log)
        self._connections = Counter[Source]()
        self._lock = threading.Lock()

    def serve(self, server: socket.socket, lock: str) -> int:
        """Returns the descriptor of the cluster's lock, locked, once no machine of the cluster runs."""
        server.settimeout(LOOK)
        seen = looked = time.monotonic()
        while True:
            with contextlib.suppress(TimeoutError):
                self._accept(*server.accept())
            if time.monotonic() - looked < LOOK:
                continue
            looked = time.monotonic()
            if self._machines.any_runs():
                seen = looked
            elif looked - seen > IDLE and (held := self._last(lock)) is not None:
                return held

    def _last(self, path: str) -> int | None:
        """The cluster's lock, if nothing can start while this is held, and nothing runs; else None."""
        held = os.open(path, os.O_WRONLY | os.O_CREAT, 0o644)
        try:
            fcntl.flock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)
            same = os.path.samestat(os.fstat(held), os.stat(path))
        except OSError:
            same = False
        if same and not self._machines.any_runs() and not self._machines.any_restarts():
            return held
        os.close(held)
        return None

    def _accept(self, connection: socket.socket, peer: tuple[str, int]) -> None:
        address, port = peer
        asker = self._machines.at(address)
        # Root's are counted apart: whatever other accounts of a machine hold, its agent gets through.
        source = address, port < ROOTS_PORTS
        with self._lock:
            self._connections[source] += 1
            total = sum(count for (_, roots), count in self._connections.items() if roots == source[1])
            busy = self._connections[source] > CONNECTIONS or total > ALL_CONNECTIONS
        if asker is None or busy:
            why = "too many connections are open" if asker else "this is not the address of a machine"
            self._log.write(address, "-", "-", f"refused: {why}")
            self._close(connection, source)
            return
        threading.Thread(target=self._talk, args=(connection, source, asker), daemon=True).start()

    def _close(self, connection: socket.socket, source: Source) -> None:
        connection.close()
        with self._lock:
            self._connections[source] -= 1

    def _talk(self, connection: socket.socket, source: Source, asker: str) -> None:
        rest = None
        try:
            # Before the nonce: a request that is signed with the nonce proves that the asker still ran.
            run = self._machines.run(asker)
            nonce = os.urandom(16).hex()
            connection.settimeout(SPEAK)
            connection.sendall(f"sirikata-fencing {nonce}\n".encode())

            def still_asks() -> bool:
                waits = not select.select([connection], [], [], 0)[0]
                return waits and run is not None and self._machines.run(asker) == run

            answer, rest = self._answer(connection, asker, nonce, still_asks)
            connection.settimeout(SPEAK)
            connection.sendall(answer)
        except OSError as error:
            self._log.write(asker, "-", "-", f"hung up: {error}")
        finally:
            self._close(connection, source)
        if rest:
            rest()

    def _answer(
        self, connection: socket.socket, asker: str, nonce: str, still_asks: Callable[[], bool]
    ) -> tuple[bytes, FollowUp]:
        """Reads the request and carries it out.

        Returns the answer, and what is to be done after it, or None.
        """
        request = Request("-", asker, "-", "-", "-", "-")
        rest = None
        try:
            words = read_line(connection).decode("ascii", "replace").split(" ")
            if len(words) != len(request) or not all(WORD.fullmatch(word) for word in words):
                raise Refused("this is not a request of this protocol")
            request = Request(*words)
            self._check(request, asker, nonce)
            result, text, rest = self._carry_out(request, still_asks)
        except (Refused, Failed) as error:
            result = type(error).__name__.lower()
            text = str(error)
        if result in ("refused", "failed") or request.action in SWITCHES:
            self._log.write(*request.summary(), f"{result}: {text}" if text else result)
        mark = signature(
            self._key, "answer", self._cluster, nonce, request.nonce, *request.summary(), result, text
        )
        return f"{mark} {result} {text}\n".encode(), rest

    def _check(self, request: Request, asker: str, nonce: str) -> None:
        """Raises Refused."""
        expected = signature(self._key, "request", self._cluster, nonce, request.nonce, *request.summary())
        if request.cluster != self._cluster:
            raise Refused(f"this host's listener is that of {self._cluster}, not of {request.cluster}")
        if request.asker != asker:
            raise Refused(f"the request of {request.asker} comes from the address of {asker}")
        if not hmac.compare_digest(request.signature, expected):
            raise Refused("the signature is wrong: it has another secret, or was sent before")
        if request.action not in (*SWITCHES, "status", "monitor", "list"):
            raise Refused(f"unknown action {request.action}")
        if request.action in (*SWITCHES, "status") and request.target not in self._machines.names():
            raise Refused(f"no node {request.target} in {self._cluster}")

    def _carry_out(self, request: Request, still_asks: Callable[[], bool]) -> tuple[str, str, FollowUp]:
        """The result, a text, and what is to be done once they are sent.  Raises Refused or Failed."""
        if request.action == "monitor":
            return "done", "", None
        if request.action == "list":
            return "done", " ".join(self._machines.names()), None
        if request.action == "status":
            return self._power.status(request.target), "", None
        state, rest = self._power.switch(request, still_asks)
        return state, "", rest


def signature(key: bytes, *words: str) -> str:
    return hmac.new(key, "\n".join(words).encode(), "sha256").hexdigest()


def read_line(connection: socket.socket) -> bytes:
    """The only line that an agent sends, without its end; within SPEAK seconds.  Raises Refused."""
    line = b""
    deadline = time.monotonic() + SPEAK
    while not line.endswith(b"\n"):
        connection.settimeout(max(deadline - time.monotonic(), 0.001))
        try:
            part = connection.recv(LINE - len(line))
        except TimeoutError:
            part = b""
        if not part:
            raise Refused(f"no line of at most {LINE} bytes within {SPEAK} s")
        line += part
    return line[:-1]


def main(folder: str, cluster: str, address: str, cgroup: str, lock: str) -> None:
    host, _, port = address.rpartition(":")
    listener = Listener(Path(folder), cluster, cgroup)
    with socket.create_server((host, int(port)), backlog=64) as server, open(f"{folder}/alive", "a") as alive:
        fcntl.flock(alive, fcntl.LOCK_EX)
        listener.serve(server, lock)
        os._exit(0)  # with the cluster's lock still held; the kernel releases it, and that on `alive`


main(*sys.argv[1:])
