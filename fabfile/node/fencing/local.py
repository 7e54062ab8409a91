"""The fence agent fence_sirikata_local, which has the host of local machines cut their power.

The host's listener, data/local/fencing.py, describes the protocol.  `off` succeeds only when the host says
that no process of the machine is left, in an answer that is signed with the cluster's secret.
"""

import errno
import hmac
import os
import random
import socket
import struct
import sys
import time

from .. import corosync
from ..shared.contract import FENCING_KEY
from . import protocol
from .protocol import Failed

META_DATA = """<?xml version="1.0"?>
<resource-agent name="fence_sirikata_local" shortdesc="Fences machines of systemd-nspawn through their host">
<longdesc>Has the host of the machines cut their power. It is for clusters whose machines sirikata-cluster
boots on one host. The host's listener accepts only requests of the cluster's own machines, signed with
the cluster's secret.</longdesc>
<vendor-url>https://www.sirikata.com</vendor-url>
<parameters>
<parameter name="action" required="1"><content type="string" default="reboot"/>
<shortdesc lang="en">Fencing action</shortdesc></parameter>
<parameter name="address" required="1"><content type="string"/>
<shortdesc lang="en">Address and port of the host's listener, as in 198.18.0.1:5470</shortdesc></parameter>
<parameter name="cluster" required="1"><content type="string"/>
<shortdesc lang="en">Id of the cluster</shortdesc></parameter>
<parameter name="key_file" required="0"><content type="string" default="/etc/sirikata-cluster/fencing.key"/>
<shortdesc lang="en">File with the cluster's secret, hexadecimal</shortdesc></parameter>
<parameter name="port" required="1"><content type="string"/>
<shortdesc lang="en">Name of the machine to fence</shortdesc></parameter>
<parameter name="timeout" required="0"><content type="second" default="15"/>
<shortdesc lang="en">Seconds that the host may take</shortdesc></parameter>
</parameters>
<actions>
<action name="on" automatic="0"/> <action name="off"/> <action name="reboot"/> <action name="status"/>
<action name="monitor"/> <action name="list"/> <action name="metadata"/> <action name="validate-all"/>
</actions>
</resource-agent>
"""
CONNECT_TIMEOUT = 3  # seconds
RESTART_TIME = 10  # seconds in which a listener that restarts is back, on a busy host too
MAX_LINE_BYTES = 65536
ROOTS_PORTS = range(834, 847)  # only root connects from them, and no service has them (IANA's registry)


def signature(key: bytes, *words: str) -> str:
    return hmac.new(key, "\n".join(words).encode(), "sha256").hexdigest()


def parse_answer(line: str, key: bytes, request: tuple[str, ...]) -> tuple[str, str]:
    """The result and the text of an answer.  Raises Failed for a refusal, or unless it signs this request."""
    received, _, rest = line.partition(" ")
    result, _, text = rest.partition(" ")
    text = text.strip()

    expected = signature(key, "answer", *request, result, text)
    if not hmac.compare_digest(received.encode(), expected.encode()):
        excerpt = rest.encode("ascii", "backslashreplace").decode()[:200]
        raise Failed(f"an answer that the cluster's secret does not sign: {excerpt or 'nothing'}")
    if result in ("refused", "failed"):
        raise Failed(f"the host {result}: {text}")
    return result, text


def exit_code(action: str, result: str) -> int:
    """What the host's result for an action means to Pacemaker."""
    if action == "status" and result == "off":
        return protocol.OFF
    expected = {"on": "on", "status": "on", "off": "off", "reboot": "off", "monitor": "done", "list": "done"}
    return protocol.SUCCESS if result == expected[action] else protocol.FAILURE


class Listener:
    """The listener on the host, as the options describe it.  Raises Failed."""

    def __init__(self, options: dict[str, str]) -> None:
        self._address = _required(options, "address")
        self._cluster = _required(options, "cluster")
        host, _, port = self._address.rpartition(":")
        if not host or not port.isdecimal():
            raise Failed(f"the option 'address' must be HOST:PORT, got {self._address!r}")
        self._endpoint = (host, int(port))

        timeout = options.get("timeout", "15")
        if not timeout.isdecimal() or not int(timeout):
            raise Failed(f"the option 'timeout' must be seconds, got {timeout!r}")
        self._deadline = time.monotonic() + int(timeout)
        self._key = _read_key(options.get("key_file", FENCING_KEY))

    def request(self, action: str, target: str) -> tuple[str, str]:
        """The result and the text of its answer."""
        sender = corosync.own_name() or os.uname().nodename
        nonce = os.urandom(16).hex()
        try:
            with self._connect() as connection:
                host_nonce = self._read_greeting(connection)
                request = (self._cluster, host_nonce, nonce, sender, action, target)
                proof = signature(self._key, "request", *request)
                connection.sendall(f"{self._cluster} {sender} {action} {target} {nonce} {proof}\n".encode())
                answer = self._read_line(connection)
        except OSError as error:
            reason = f"the host's listener {self._address} does not answer: {error}"
            if isinstance(error, TimeoutError):
                reason += "; if this node reaches it, the host's firewall may drop what comes to that port"
            raise Failed(reason) from error
        return parse_answer(answer, self._key, request)

    def _connect(self) -> socket.socket:
        give_up_at = min(self._deadline, time.monotonic() + RESTART_TIME)
        while True:
            remaining = max(give_up_at - time.monotonic(), 0.1)
            try:
                return self._connect_as_root(min(remaining, CONNECT_TIMEOUT))
            except ConnectionRefusedError:  # the listener may be restarting
                if time.monotonic() > give_up_at:
                    raise
            time.sleep(0.1)

    def _connect_as_root(self, timeout: float) -> socket.socket:
        """Connect from a port of root's if one is free: the host limits other connections separately."""
        for port in random.sample(ROOTS_PORTS, len(ROOTS_PORTS)):
            try:
                return self._connect_from(port, timeout)
            except OSError as error:
                if error.errno not in (errno.EACCES, errno.EADDRINUSE, errno.EADDRNOTAVAIL):
                    raise
        return self._connect_from(0, timeout)

    def _connect_from(self, port: int, timeout: float) -> socket.socket:
        connection = socket.create_connection(self._endpoint, timeout, ("", port))
        # Closing frees the port at once, not after a minute (socket(7), SO_LINGER).
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        return connection

    def _read_greeting(self, connection: socket.socket) -> str:
        words = self._read_line(connection).split(" ")
        if len(words) != 2 or words[0] != "sirikata-fencing":
            raise Failed(f"{self._address} is not the listener of a host of machines")
        return words[1]

    def _read_line(self, connection: socket.socket) -> str:
        line = b""
        while not line.endswith(b"\n"):
            remaining = self._deadline - time.monotonic()
            if remaining <= 0:
                raise TimeoutError("timed out")
            connection.settimeout(remaining)
            part = connection.recv(MAX_LINE_BYTES - len(line))
            if not part:
                raise ConnectionError("it hung up")
            line += part
        return line.decode("utf-8", "backslashreplace").rstrip("\n")


def _read_key(path: str) -> bytes:
    try:
        with open(path) as file:
            key = bytes.fromhex(file.read())
        if len(key) < 16:
            raise ValueError("it is too short")
    except (OSError, ValueError) as error:
        raise Failed(f"cannot read the cluster's secret in {path}: {error}") from error
    return key


def _required(options: dict[str, str], name: str) -> str:
    if not options.get(name):
        raise Failed(f"the option {name!r} is missing")
    return options[name]


def _target(options: dict[str, str]) -> str:
    name = protocol.target(options) or _required(options, "nodename")
    if not name.replace("-", "").isalnum():
        raise Failed(f"the option 'port' is not the name of a machine: {name!r}")
    return name


def perform(options: dict[str, str]) -> int:
    """Carry out the action; returns the exit code.  Raises Failed."""
    action = options.get("action", "reboot")
    if action == "metadata":
        print(META_DATA, end="")
        return protocol.SUCCESS
    if action not in protocol.ACTIONS:
        raise Failed(f"the option 'action' is not one of those of the meta-data: {action!r}")

    listener = Listener(options)
    if action == "validate-all":
        return protocol.SUCCESS

    target = "-" if action in ("monitor", "list") else _target(options)
    result, text = listener.request(action, target)
    if action == "list" and result == "done":
        print("\n".join(text.split()))
    return exit_code(action, result)


def main(arguments: list[str]) -> int:
    try:
        if arguments == ["-o", "metadata"]:
            return perform({"action": "metadata"})
        if arguments:
            raise Failed("options are read from the standard input, as lines of 'name=value'")
        return perform(protocol.parse_options(sys.stdin))
    except Failed as error:
        print(f"fence_sirikata_local: {error}", file=sys.stderr)
        return protocol.FAILURE
