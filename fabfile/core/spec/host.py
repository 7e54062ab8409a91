"""Ad-hoc hosts as values: how to reach each, and its resources for services."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from .. import limits
from ..errors import Problem, named, shown
from ..files.yaml import inside
from .fence import Fence, fence_problems
from .names import HOST, is_host, is_login_user, is_loopback
from .types import TYPES, is_capability


@dataclass(frozen=True, kw_only=True)
class Host:
    """An existing host, as the user describes it. ~/.ssh/config and the host provide the defaults.

    host          the target of SSH: a name, an address, or a `Host` of ~/.ssh/config
    user          the account to log in to, which is root or may use sudo without a password
    port          its SSH server's port; 0: the configuration's, else 22
    key           a private key file that the host accepts
    jump          hosts to go through, `[user@]host[:port]`, the nearest first, with commas between
    address       by which the other hosts reach it: an address of its own, or a name that all of them resolve
                  to one; empty: the one at which SSH reaches it
    host_key      its SSH host key, `type base64`; empty: those of the user's known_hosts
    workdir       the folder that WORKDIR stands for in services; empty: the default
    capabilities  words by which services can choose it: `--on=capability:WORD`
    fence         the device that cuts its power; None: the cluster cannot fence it
    """

    host: str
    user: str = ""
    port: int = 0
    key: str = ""
    jump: str = ""
    address: str = ""
    host_key: str = ""
    workdir: str = ""
    capabilities: tuple[str, ...] = ()
    fence: Fence | None = None

    def __str__(self) -> str:
        user = f"{self.user}@" if self.user else ""
        port = f":{self.port}" if self.port else ""
        return f"{user}{self.host}{port}"

    @property
    def endpoint(self) -> tuple[str, int]:
        """The address and port, which identify a host."""
        return self.host.lower(), self.port or 22


@dataclass(frozen=True, kw_only=True)
class AdhocOptions:
    """The hosts of a cluster, by their node's index."""

    hosts: tuple[Host, ...] = ()


_LOGIN = re.compile(
    rf"(?:ssh://)?(?:(?P<user>.+)@)?(?P<host>{HOST}|\[[0-9a-fA-F:.]+\])(?::(?P<port>[0-9]{{1,5}}))?"
)


def parse_host(text: str, defaults: Host) -> Host:
    """`[user@]host[:port]` as a host, with defaults for the rest.

    Any other text is kept as `host`.  An IPv6 address with a port needs brackets.
    """
    login = _LOGIN.fullmatch(text)
    if not login:
        return replace(defaults, host=text)
    host = login["host"].strip("[]")
    return replace(
        defaults, host=host, user=login["user"] or defaults.user, port=int(login["port"] or defaults.port)
    )


def is_login(text: str) -> bool:
    """Whether the text is `[user@]host[:port]`."""
    login = _LOGIN.fullmatch(text)
    if login is None or not is_host(login["host"].strip("[]")):
        return False
    return login["user"] is None or is_login_user(login["user"])


def host_problems(host: Host) -> list[Problem]:
    """Every problem of a single host; their subject is the host."""
    predicates = [*_login_problems(host), *_content_problems(host)]
    problems = [(field, f"{named(field)} {text}") for field, text in predicates]
    if host.fence:
        problems += [(inside("fence", key), text) for key, text in fence_problems(host.fence)]
    return [Problem(str(host), field, text) for field, text in problems]


def _login_problems(host: Host) -> Iterator[tuple[str, str]]:
    """The problems of its SSH settings and its address: each field, and its predicate."""
    if not is_host(host.host):
        yield "host", "must be [user@]host[:port], for example 'debian@db1.example.edu:22'"
    if host.user and not is_login_user(host.user):
        yield "user", f"must be the name of a Linux account, got {shown(host.user)}"
    if not 0 <= host.port <= 65535:
        yield "port", f"must be from 1 to 65535, got {host.port}"
    if not limits.is_path(host.key):
        yield "key", f"must be the path of a file, got {shown(host.key)}"
    if host.jump and not all(is_login(hop.strip()) for hop in host.jump.split(",")):
        yield "jump", f"must be [user@]host[:port], several separated by commas, got {shown(host.jump)}"
    if host.address and not is_host(host.address):
        yield "address", f"must be an IP address or a host name, got {shown(host.address)}"
    elif is_loopback(host.address):
        meant = f"{host.address} means the local host on every host"
        yield "address", f"must be the one by which the other hosts reach it; {meant}"
    # The types of keys that OpenSSH accepts today (ssh_config(5), HostKeyAlgorithms).
    form = r"(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)) [A-Za-z0-9+/]{40,}={0,3}"
    if host.host_key and not re.fullmatch(form, host.host_key):
        yield "host_key", "must be 'TYPE BASE64', as in the host's /etc/ssh/ssh_host_ed25519_key.pub"


def _content_problems(host: Host) -> Iterator[tuple[str, str]]:
    """The problems of its resources for services."""
    if host.workdir and not re.fullmatch(r"/[A-Za-z0-9._/+@=:,-]{0,254}", host.workdir):
        wanted = "must be an absolute path of letters, digits and ._/+@=:,-, at most 255"
        yield "workdir", f"{wanted}, got {shown(host.workdir)}"
    elif host.workdir and _is_system_folder(host.workdir):
        wanted = "must be a folder for services alone, such as /srv/work"
        yield "workdir", f"{wanted}; {host.workdir} belongs to the system"
    for word in host.capabilities:
        if not is_capability(word):
            wanted = "must be words of lower-case letters, digits and dashes, at most 31 characters"
            yield "capabilities", f"{wanted}, got {shown(word)}"
        elif word in TYPES:
            remedy = "To set it: fab cluster.nodes.set-type"
            yield "capabilities", f"cannot include {word!r}, which is a type of nodes. {remedy}"


def _is_system_folder(path: str) -> bool:
    """Whether the folder contains system files (hier(7)); `..` is not resolved."""
    parts = [part for part in path.split("/") if part not in ("", ".")]
    if not parts or ".." in parts:
        return True
    first, *below = parts
    if re.fullmatch(r"home|media|mnt|opt|srv|tmp|var", first):  # the user may have folders below these
        return not below
    systems = r"bin|boot|dev|etc|lib|lib32|lib64|libx32|proc|root|run|sbin|sys|usr|lost\+found"
    return re.fullmatch(systems, first) is not None


def adhoc_problems(options: AdhocOptions, size: int) -> list[Problem]:
    """Every problem of the hosts of a cluster of that size."""
    if not options.hosts:
        text = "a cluster of your own hosts needs all their names: fab adhoc.create NAME --host=A --host=B …"
        return [Problem("", "hosts", text)]
    problems = [problem for host in options.hosts for problem in host_problems(host)]
    if len(options.hosts) != size:
        text = f"the cluster has {size} nodes, but {len(options.hosts)} hosts: list one host per node"
        problems.append(Problem("", "hosts", text))
    return problems + duplicate_problems(options.hosts)


def duplicate_problems(hosts: Sequence[Host]) -> list[Problem]:
    """Duplicate hosts; the subject is the later one."""
    problems = []
    for index, host in enumerate(hosts):
        for earlier in hosts[:index]:
            if (host.host.lower(), host.port or 22) == (earlier.host.lower(), earlier.port or 22):
                problems.append(Problem(str(host), "host", "this host is listed twice"))
                break
            if host.address and host.address == earlier.address:
                text = f"{named('address')} {host.address} is also the address of {earlier}"
                problems.append(Problem(str(host), "address", text))
    return problems
