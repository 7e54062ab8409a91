"""Fabric's Connection with our host keys and our keys; one to each node for a whole invocation."""

import atexit
import socket
import threading
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import nullcontext
from functools import partial

import fabric
import paramiko

from ...core.templates import ROOT
from .. import host
from . import liveness
from .config import CONNECT_TIMEOUT, Destination
from .known_hosts import KEY_TIMEOUT, KnownHost
from .options import Access, fabric_config
from .private_keys import Login
from .reasons import unreachable
from .sessions import Sessions

# Nodes behind jump hosts that are connected to at once: a server drops some of the logins beyond ten that are
# under way (sshd_config(5), MaxStartups).
_BEHIND_JUMPS = threading.BoundedSemaphore(5)

# The known_hosts file and the name of a node there, its SSH host and port, the account.
Key = tuple[str, str, str, int, str]
# Open, about to be, or failed.
_connections: dict[Key, Future[Connection]] = {}
_lock = threading.Lock()


class Connection(fabric.Connection):  # type: ignore[misc]
    """A connection of Fabric that admits known host keys alone, and offers keys in the order of ssh(1).

    It differs from Fabric's in what `open` does: host keys are those of the files that count (Fabric's policy
    adds any), ssh_config is resolved by OpenSSH, and failures are sentences.  Everything else is Fabric's.
    """

    # Real attributes: an Invoke context stores any other in its configuration, which connections share.
    inline_ssh_env: bool = True
    sessions: Sessions
    _target: Destination
    _access: Access
    _program: host.Pipe | None = None

    def __init__(self, target: Destination, access: Access) -> None:
        known = KnownHost(target.known_hosts, *target.known_as)
        transport = partial(known.transport, packetizer_class=liveness.CountingPacketizer)
        self._set(_target=target, _access=access)
        super().__init__(
            target.host,
            user=target.user,
            port=target.port,
            config=fabric_config(access.options),
            gateway=False,  # `_reach` goes through what Fabric calls a gateway
            # For the keys alone, as `_reach` connects: a machine that starts needs longer for them.
            connect_timeout=max(target.timeout, KEY_TIMEOUT),
            connect_kwargs={"banner_timeout": CONNECT_TIMEOUT, "transport_factory": transport},
        )
        self.original_host = target.name
        self.client.set_missing_host_key_policy(known)

    def open(self) -> None:
        """Connect and log in, unless it is open.  Raises Unreachable."""
        if self.is_connected:
            return
        login = Login(self._target, self._access.options)
        self.connect_kwargs |= {"auth_strategy": login, "auth_timeout": self._target.timeout}
        try:
            with _BEHIND_JUMPS if self._target.jump else nullcontext():
                self.connect_kwargs["sock"] = self._reach()
                super().open()
            liveness.watch(self.transport)
            self._set(sessions=Sessions(self.transport))
        except BaseException as error:
            if sock := self.connect_kwargs.pop("sock", None):
                sock.close()
            last_words = self._end_program()
            self.close()
            if isinstance(error, OSError | EOFError | UnicodeError | paramiko.SSHException):
                raise unreachable(error, self._target, self._access, login, last_words) from error
            raise

    def _reach(self) -> socket.socket:
        """What leads to the SSH server: a connection, or the standard streams of a program."""
        target = self._target
        if not target.proxy:
            # Paramiko gives up at the first address without a route, even if another has one.
            source = (target.source, 0) if target.source else None
            connected = socket.create_connection((target.host, target.port), target.timeout, source)
            # Otherwise the second of two small messages waits for a round trip: tcp(7).
            connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return connected
        variables, options = {}, self._access.options
        if target.jump:  # ssh(1) asks our program, not the terminal, where many would ask at once
            given = {"SIRIKATA_PASSPHRASE": options.passphrase, "SIRIKATA_PASSWORD": options.password}
            variables = {name: value for name, value in given.items() if value}
            variables |= {"SSH_ASKPASS": str(ROOT / "data/ssh/askpass"), "SSH_ASKPASS_REQUIRE": "force"}
        program = host.Pipe(target.proxy, variables)
        self._set(_program=program)
        if target.passes:
            return program.passed(target.timeout)
        program.socket.settimeout(2 * target.timeout)  # the jump host has as long as the target
        program.socket.recv(1, socket.MSG_PEEK)  # the target speaks first
        return program.socket

    def addresses(self) -> tuple[str, str] | None:
        """Those of this host and of the server; None if a program leads there, or the connection is lost."""
        if self._target.proxy:
            return None
        try:
            return self.transport.sock.getsockname()[0], self.transport.sock.getpeername()[0]
        except OSError:
            return None

    def close(self) -> None:
        super().close()
        self.client.close()
        self._end_program()

    def _end_program(self) -> str:
        """End the program that leads to the host, if there is one.  Returns its last words."""
        program = self._program
        self._set(_program=None)
        return program.close() if program else ""


def shared(key: Key, open_new: Callable[[], Connection]) -> Connection:
    """The connection with that key, opened by `open_new` if there is none or it has ended.

    Threads that want it at the same time share the attempt, and its failure: raises what `open_new` raises.
    """
    with _lock:
        found = _connections.get(key)
        ended = found and found.done() and (found.exception() or not found.result().is_connected)
        attempt = _connections[key] = Future() if found is None or ended else found
    if attempt is not found:
        try:
            if found is not None and not found.exception():
                found.result().close()
            attempt.set_result(open_new())
        except BaseException as error:  # noqa: BLE001  # raised again by all who wait for it
            attempt.set_exception(error)
    return attempt.result()


def close(key: Key) -> None:
    with _lock:
        found = _connections.get(key)
        if found is None or not found.done():
            return
        del _connections[key]
    if not found.exception():
        found.result().close()


@atexit.register
def close_all() -> None:
    for key in list(_connections):
        close(key)
