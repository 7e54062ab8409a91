"""Requests to the servers and Sentinels of a Redis, by TLS.  Redis's manual, "Serialization protocol".

Programs on nodes have only the standard library, and a process of redis-cli for each request would cost
a handshake several times a second.
"""

import socket
import ssl
from concurrent.futures import ThreadPoolExecutor
from typing import IO, Any

from .. import tls
from .member import Member
from .rules import Opinion

TIMEOUT = 1.5  # seconds
# A user and a password.
Login = tuple[str, str]


class Unavailable(Exception):
    """A server does not answer, or answers with an error."""


def _context(folder: str) -> ssl.SSLContext:
    # This authority signs only the certificates of nodes, which are named otherwise than their replicas.
    return tls.client_context(folder, check_hostname=False)


class Client:
    """One connection, which is opened when it is needed, also after a failure."""

    def __init__(self, member: Member, host: str, port: int, login: Login, timeout: float = TIMEOUT) -> None:
        self._member = member
        self._address = (host, port)
        self._login = login
        self._timeout = timeout
        self._stream: IO[bytes] | None = None

    def call(self, *words: str) -> Any:
        """The response: a text, a number, None, or a list of them.  Raises Unavailable.

        The request may be sent twice.
        """
        was_connected = self._stream is not None
        try:
            return self._request(words)
        except Unavailable as error:
            if not was_connected or isinstance(error.__cause__, TimeoutError):
                raise
        # Sentinel closes all connections of a server whose role it changes.  That server is not gone.
        return self._request(words)

    def _request(self, words: tuple[str, ...]) -> Any:
        try:
            if self._stream is None:
                self._stream = self._connect()
                _exchange(self._stream, ("AUTH", *self._login))
            return _exchange(self._stream, words)
        except (OSError, ValueError, Unavailable) as error:
            self._stream = None
            raise Unavailable(str(error)) from error

    def _connect(self) -> Any:
        """The socket is closed with its stream."""
        with socket.create_connection(self._address, self._timeout) as plain:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with _context(self._member.etc).wrap_socket(plain) as secure:
                return secure.makefile("rwb")


def _exchange(stream: IO[bytes], words: tuple[str, ...]) -> Any:
    stream.write(b"*%d\r\n" % len(words))
    for word in map(str.encode, words):
        stream.write(b"$%d\r\n%s\r\n" % (len(word), word))
    stream.flush()
    return read_response(stream)


def read_response(stream: IO[bytes]) -> Any:
    """Raises Unavailable for an error, and at the end of the stream."""
    line = stream.readline().decode(errors="replace").removesuffix("\r\n")
    kind = line[:1]
    rest = line[1:]
    if kind == "+":
        return rest
    if kind not in (":", "$", "*"):
        raise Unavailable(rest or "it has closed the connection")
    number = int(rest)
    if kind == ":":
        return number
    if number < 0:
        return None
    if kind == "$":
        return stream.read(number + 2)[:-2].decode(errors="replace")
    return [read_response(stream) for _ in range(number)]


def administrator(member: Member) -> Login:
    return "cluster", member.server_password or member.password


def server(member: Member, host: str, timeout: float = TIMEOUT) -> Client:
    return Client(member, host, member.port, administrator(member), timeout)


def sentinel(member: Member, host: str) -> Client:
    return Client(member, host, member.sentinel_port, ("default", member.password))


def info(client: Client) -> dict[str, str]:
    """The fields of a server's INFO; none if it does not answer."""
    try:
        lines = client.call("INFO", "server", "memory", "persistence", "replication").splitlines()
    except Unavailable:
        return {}
    return dict(line.split(":", 1) for line in lines if ":" in line)


def opinion(member: Member, client: Client) -> Opinion | None:
    """What a Sentinel says of the primary; None if it does not answer."""
    try:
        # Unlike the other command, this one names the successor as soon as that is promoted.
        host, _ = client.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", member.id)
        words = client.call("SENTINEL", "MASTER", member.id)
    except Unavailable:
        return None
    fields = dict(zip(words[::2], words[1::2], strict=True))
    return Opinion(host, is_down=fields["ip"] == host and "s_down" in fields["flags"])


def opinions(member: Member) -> dict[str, Opinion | None]:
    """Those of all Sentinels, by their hosts."""
    with ThreadPoolExecutor() as pool:
        answers = pool.map(lambda host: opinion(member, sentinel(member, host)), member.hosts)
        return dict(zip(member.hosts, answers, strict=True))
