"""Readiness and health probes: a command, tcp:HOST:PORT, http://HOST:PORT/PATH or only /PATH."""

import os
import pwd
import re
import time

from ..commands import NOT_FOUND, TIMED_OUT, Result, one_line, run
from ..containers.layout import PID, PREFIX, SLOT
from ..shared.probes import may_be_url_path
from . import interpreters, sockets
from .parameters import Invalid, Service, parameter
from .state import State

CONNECT_TIMEOUT = 5
RESPONSE_TIMEOUT = 10
# One failed attempt does not count against a service that runs.
ATTEMPTS = 3
PAUSE = 1  # seconds
# Seconds for a repetition.  If it fails, they are missing from the time of the monitor that follows.
_QUICK = 1.5
_TCP = r"tcp:(?:(?P<host>.+):)?(?P<port>[0-9]{1,5})"
_HTTP = r"http://(?P<host>\[.+\]|[^/:]+)(?::(?P<port>[0-9]{1,5}))?(?P<path>/.*)?"
# A probe, before its placeholders are replaced, whose host is the node of the service wherever that runs.
_ON_THIS_NODE = r"tcp:([0-9]+|PORT)|(tcp:|http://)(localhost|127\.[0-9.]+|0\.0\.0\.0|\[::1?\]|\[?ADDRESS\]?|NODE|FQDN)([:/].*)?"
# Statuses by which applications refuse a name that they do not serve.
_UNKNOWN_HOST = r" HTTP/[0-9.]+ (400|421)\b"
_REFUSED = r" HTTP/[0-9.]+ 4[0-9][0-9]\b"
# Connects to a host and a port.  Given a path, lines of headers and the first digits of good statuses, it
# asks for it.  bash can do so by itself, and timeout(1) ends it even while it looks up a name.  The request
# is sent by another process, at once: a server that responds before it has read all of it would end this one.
# The rest of the response is read, so that the server does not log a broken connection.
_CONNECT = r"""
exec 3<>"/dev/tcp/$1/$2" || exit
[ "$3" ] || exit 0
printf -v request "%s\r\n" "GET $3 HTTP/1.0" "$4" "User-Agent: sirikata-cluster" "Connection: close"
cat <<<"$request"$'\r' >&3
IFS= read -r line <&3
timeout 1 head -c 100000 <&3 >/dev/null
line=${line%$'\r'}
case $line in HTTP/[0-9]*\ $5[0-9][0-9]*) exit 0 ;; esac
printf "%s\n" "the response is ${line:-empty}" >&2
exit 1"""


def endpoint(name: str, words: list[str]) -> tuple[str, str, str] | None:
    """The host, the port and the path (empty for TCP) of a probe; None for a command.  Raises Invalid."""
    if not words or not words[0].startswith(("tcp:", "http://")):
        return None

    is_http = words[0].startswith("http://")
    match = re.fullmatch(_HTTP if is_http else _TCP, words[0])
    port = int(match["port"] or 80) if match else 0
    if not match or len(words) > 1 or not 0 < port < 65536:
        raise Invalid(f"{name}: neither tcp:PORT, tcp:HOST:PORT nor http://HOST:PORT/PATH: {words[0]}")

    host = (match["host"] or "127.0.0.1").strip("[]")
    if is_http:
        return host, str(port), match["path"] or "/"
    return host, str(port), ""


class Probe:
    """The probe in the parameter `name`; it has no `words` if that is not set.  Raises Invalid.

    The probe of `port` only connects if the service has a probe of its own.  Otherwise it asks for `/` and
    takes any response: a server may accept connections before its application is loaded.
    `repetition` is a command that repeats its last attempt, if that was a quick and successful connection.
    """

    def __init__(self, service: Service, name: str) -> None:
        self.name = name
        self.words = service.command_line(name)
        if name == "ready" and not self.words:
            self.words = _health_check_of_image(service)
        self._statuses = "[23]"
        self._may_be_url_path = bool(service.port) and may_be_url_path(parameter(name))
        self._names_this_node = bool(re.fullmatch(_ON_THIS_NODE, parameter(name)))
        if name == "port" and service.port:
            only_connects = has_ready_probe(service) or parameter("health") or parameter("tls") == "true"
            self.words = [f"tcp:{service.port}" if only_connects else f"http://127.0.0.1:{service.port}/"]
            self._statuses = "[1-5]"
            self._names_this_node = True
        self._named_endpoint = endpoint(name, self.words)
        self._service = service
        self.repetition: list[str] = []

    @property
    def _endpoint(self) -> tuple[str, str, str] | None:
        """Like endpoint().  What a path means is found out each time, since a container may not run yet."""
        if self._may_be_url_path and not _has_file(self._service, self.words[0]):
            return "127.0.0.1", self._service.port, self.words[0]
        return self._named_endpoint

    @property
    def _is_on_this_node(self) -> bool:
        return self._names_this_node or self._may_be_url_path

    @property
    def program(self) -> str:
        return "bash" if self._endpoint else self.words[0]

    def attempt(self, timeout: float, patience: float = RESPONSE_TIMEOUT) -> str:
        """Try it once.  Returns why it failed; empty if it succeeded.

        patience   seconds for an HTTP response, within the timeout
        """
        # However little time is left, it has a second, or its own reason would be lost.
        timeout = max(timeout, 1)
        if target := self._endpoint:
            is_http = bool(target[2])
            return self._connect(target, min(timeout, patience if is_http else CONNECT_TIMEOUT))
        if self._service.is_container:
            return self._run_in_container(timeout)
        return self._run_command(timeout)

    def lasting_failure(self, timeout: float) -> str:
        """Try it up to ATTEMPTS times.  Returns why the last attempt failed; empty if one succeeded."""
        end = time.monotonic() + timeout
        failure = self.attempt(timeout)
        for _ in range(ATTEMPTS - 1):
            if not failure or end - time.monotonic() <= PAUSE:
                break
            time.sleep(PAUSE)
            failure = self.attempt(end - time.monotonic())
        return failure

    def false_success(self, state: State) -> str:
        """Why the proxy would lead the service's requests to another program; empty if it would not."""
        port = self.local_port
        if not port or port != self._service.port:
            return ""
        return sockets.obstacle(int(port), state, has_address=False)

    def doubt(self, state: State) -> str:
        """Why its success does not show that clients reach the service; empty if it does."""
        port = self.local_port
        if not port:
            return ""
        return sockets.obstacle(int(port), state, has_address=bool(parameter("address")))

    @property
    def local_port(self) -> str:
        """The port of this node to which it connects; empty if it is a command, or asks another host."""
        if self._service.is_container:
            return ""
        target = self._endpoint
        return target[1] if target and self._is_on_this_node else ""

    def _connect(self, target: tuple[str, str, str], timeout: float) -> str:
        host, port, path = target
        authority = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
        header = self._service.probe_host or authority
        is_proxied = bool(self._service.port) and self._is_on_this_node
        if self._service.is_container and self._is_on_this_node:
            target = (PREFIX + self._service.container_value(SLOT), port, path)

        def request(*headers: str) -> Result:
            lines = "\r\n".join([f"Host: {header}", *headers])
            command = ["bash", "-c", _CONNECT, "probe", *target, lines, self._statuses]
            began = time.monotonic()
            result = _run_limited(command, timeout)
            is_quick = result.ok and time.monotonic() - began < _QUICK
            self.repetition = _limited(command, _QUICK) if is_quick else []
            return result

        result = request(*_forwarded_headers(header)) if is_proxied else request()
        if result.ok:
            return ""
        # An application may keep the path from the proxy's clients, or know it only as a redirection.
        if is_proxied and re.search(_REFUSED, result.err) and request().ok:
            return ""
        if result.code == TIMED_OUT:
            return f"{self.words[0]}: no response within {timeout:.2f} s"
        last_line = result.err.rpartition(" | ")[2]
        reason = re.sub("^.*/dev/tcp/[^ ]*: |^probe: ", "", last_line)
        if "refused" in reason and int(port) in sockets.private_ports(self._service):
            reason += " (in a container, listen on 0.0.0.0)"
        if re.search(_UNKNOWN_HOST, reason):
            reason += f" (for Host: {header}; the option probe-host sets another)"
        return f"{self.words[0]}: {reason}"

    def _run_in_container(self, timeout: float) -> str:
        from . import container

        command = container.probe_command(self._service, self.words)
        began = time.monotonic()
        result = _run_limited(command, timeout)
        is_quick = result.ok and time.monotonic() - began < _QUICK
        self.repetition = _limited(command, _QUICK) if is_quick else []
        if result.ok:
            return ""
        ending = "timed out" if result.code == TIMED_OUT else f"exited with {result.code}"
        return f"{' '.join(self.words)[:60]} {ending}: {result.err}".rstrip(": ")

    def _run_command(self, timeout: float) -> str:
        """Run it as the service would."""
        service = self._service
        account = service.account
        if not account:
            return f"no such user on this node: {service.user}"

        environment = dict(os.environ, HOME=account.pw_dir, USER=account.pw_name, LOGNAME=account.pw_name)
        for name in ("LC_ALL", "LC_CTYPE", "LANGUAGE"):  # the agent's own
            environment.pop(name, None)
        environment |= service.variables()

        result = _run_limited(self.words, timeout, service.unprivileged_account, service.cwd, environment)
        if result.ok:
            return ""
        if result.code == TIMED_OUT:
            return f"{self.words[0]} timed out: {result.err}".rstrip(": ")
        if result.code == NOT_FOUND and (problem := interpreters.problem(self.words[0])):
            return problem
        return f"exit status {result.code} {result.err}".rstrip(": ")


def _has_file(service: Service, path: str) -> bool:
    """Whether the node has a file at that path; for a container, whether the running container has one."""
    if not service.is_container:
        return os.path.isfile(path)
    from ..containers.image import resolve

    pid = service.container_value(PID)
    try:
        return bool(pid) and os.path.isfile(resolve(f"/proc/{pid}/root", path))
    except OSError:
        return False


def _health_check_of_image(service: Service) -> list[str]:
    """It stands in for `ready`, unless the service has a probe of its own."""
    if not service.is_container or parameter("health") or parameter("run_once") == "true":
        return []
    from ..containers.image import Image

    return Image(service.release_folder).health_check


def has_ready_probe(service: Service) -> bool:
    return bool(parameter("ready") or _health_check_of_image(service))


def start_probe(service: Service) -> Probe:
    """The probe that a start waits for.  Raises Invalid."""
    return Probe(service, "ready" if has_ready_probe(service) else "health")


def _forwarded_headers(host: str) -> list[str]:
    """Those of templates/proxy/haproxy.cfg.j2.  Without them, an application that forces HTTPS redirects."""
    return [
        "X-Forwarded-For: 127.0.0.1",
        "X-Forwarded-Proto: https",
        "X-Forwarded-Port: 443",
        f"X-Forwarded-Host: {host}",
    ]


def _limited(command: list[str], seconds: float) -> list[str]:
    return ["/usr/bin/timeout", "--kill-after=1", f"{seconds:.2f}", *command]


def _run_limited(
    command: list[str],
    timeout: float,
    account: pwd.struct_passwd | None = None,
    cwd: str = "",
    env: dict[str, str] | None = None,
) -> Result:
    """Run a command under timeout(1), which also ends its children.  Its errors are joined in one line."""
    command = _limited(command, timeout)
    # Not a pipe, which a process that the probe leaves behind would keep open.
    with open(os.memfd_create("probe"), "w+b") as errors:
        result = run(*command, account=account, cwd=cwd or "/", env=env, errors_to=errors.fileno())
        errors.seek(0)
        return Result(result.code, err=one_line(errors.read().decode(errors="ignore")))
