"""Where and how the configuration of OpenSSH leads to a host, as `ssh -G HOST` says (ssh(1), ssh_config(5)).

OpenSSH itself reads its files, so that Match, Include and everything else there mean what they mean to `ssh`.
Jump hosts are its business, too: one `ssh -W` leads through all of them, like any other ProxyCommand.
"""

import os
import re
import shlex
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache, partial
from pathlib import Path

from ...core.errors import ClusterError, UsageError
from ...core.spec.node import Node
from .. import host as programs
from . import liveness
from .options import Access, SshOptions

PORT = 22
CONNECT_TIMEOUT = 10.0  # seconds for the network, for the server's banner and for each reply while logging in
# A part of ProxyJump: [user@]host[:port], also as a URI.
_HOP = re.compile(r"(?:ssh://)?(?:(?P<user>.+)@)?\[?(?P<host>.+?)\]?(?::(?P<port>\d+))?/?")
# On the command line, so that ssh_config cannot override it: with any other value, an unknown host could be
# accepted, a connection that is already open could be used without a check, or another command could run.
_STRICT = {
    "StrictHostKeyChecking": "yes",
    "VerifyHostKeyDNS": "no",
    "ControlPath": "none",
    "RemoteCommand": "none",
}


@dataclass(frozen=True)
class Destination:
    """Where a connection leads.

    name             what was looked up in the configuration
    known_as         its names in known_hosts; the second one counts if the files hold no key for the first
    known_hosts      the files that count for it
    keys_command     the program that prints more host keys (KnownHostsCommand); we do not run it
    jump             the last jump host on the way to it
    proxy            the program to connect through: its ProxyCommand, or `ssh -W` by way of its jump hosts
    passes           whether that program connects, then passes the connection on: ProxyUseFdpass
    chosen           private key files to offer first
    identities       private key files that the configuration names for it
    certificates     files of certificates for such keys
    identities_only  whether other keys of the agent are left out
    agent            the socket of its agent; empty: the one of SSH_AUTH_SOCK; None: none
    timeout          seconds for a connection, and for each answer while logging in
    source           the address of this machine to connect from (BindAddress)
    alive_interval   the seconds of its ServerAliveInterval; 0: the configuration has none
    """

    name: str
    host: str
    port: int
    user: str
    known_as: tuple[str, ...]
    known_hosts: tuple[Path, ...] = ()
    keys_command: str = ""
    jump: str = ""
    proxy: str = ""
    passes: bool = False
    chosen: tuple[Path, ...] = ()
    identities: tuple[Path, ...] = ()
    certificates: tuple[Path, ...] = ()
    identities_only: bool = False
    agent: str | None = ""
    timeout: float = CONNECT_TIMEOUT
    source: str = ""
    alive_interval: int = 0

    def __str__(self) -> str:
        return f"{self.user}@{self.host} port {self.port}"


def of_node(node: Node, access: Access) -> Destination:
    """Where a node is reached.

    Where the user's SSH does not count, at its own address, with nothing configured.  Otherwise its own port
    (unless 22), key and jump hosts override those of the configuration.  Where its cluster's known_hosts
    counts, that names it by what does not change: `Node.known_as`, else its address and port.
    """
    options, own = access.options, (node.host_pattern,)
    if access.users:
        port = node.ssh_port if node.ssh_port != PORT else 0
        found = destination(node.ssh_host, node.user, port, node.jump, options=options)
    else:
        seconds = options.connect_timeout or CONNECT_TIMEOUT
        found = Destination(
            node.ssh_host, node.ssh_host, node.ssh_port, node.user, own, agent=None, timeout=seconds
        )
    first = ([Path(node.key)] if node.key else []) + ([access.pem.path] if access.pem else [])
    found = replace(found, chosen=(*first, *options.identities, *access.keys))
    return replace(found, known_hosts=(access.known_hosts,), known_as=own) if access.known_hosts else found


def destination(
    name: str,
    user: str = "",
    port: int = 0,
    jumps: str = "",
    *,
    options: SshOptions | None = None,
    behind: tuple[str, ...] = (),
) -> Destination:
    """Where `ssh -l user -p port -J jumps name` would go; `behind`: jump hosts that are reached through it.

    Raises UsageError, with OpenSSH's own words, when the configuration cannot be used.
    """
    options = options or SshOptions()
    resolved = partial(_resolved, options, name, user, port, jumps)
    found = resolved()

    def value(keyword: str) -> str:
        return next((value for value in found.get(keyword, ()) if value != "none"), "")

    def expanded(text: str) -> str:
        """The text with the values of its tokens, which OpenSSH shows only in some settings."""
        return resolved(command=text)["remotecommand"][0] if "%" in text else text

    def paths(files: Iterable[str]) -> tuple[Path, ...]:
        return tuple(Path(os.path.expandvars(expanded(f))).expanduser() for f in files if f != "none")

    agent: str | None = found.get("identityagent", ("",))[0]
    if agent in ("none", "SSH_AUTH_SOCK"):
        agent = None if agent == "none" else ""
    elif agent and agent.startswith("$"):
        agent = os.environ.get(agent[1:], "")
    host, port, alias = value("hostname"), int(value("port")), value("hostkeyalias")
    # As in ssh(1), an entry without a port counts for other ports, too, except if there is an alias.
    names = (host.lower(),) if port == PORT else (f"[{host.lower()}]:{port}", host.lower())
    target = Destination(
        name=name,
        host=host,
        port=port,
        user=value("user"),
        known_as=(alias,) if alias else names,
        known_hosts=paths(f"{value('userknownhostsfile')} {value('globalknownhostsfile')}".split()),
        keys_command=value("knownhostscommand"),
        proxy=expanded(value("proxycommand")),
        passes=value("proxyusefdpass") == "yes",
        identities=paths(found.get("identityfile", ())),
        certificates=paths(found.get("certificatefile", ())),
        identities_only=value("identitiesonly") == "yes",
        agent=agent,
        timeout=options.connect_timeout or float(value("connecttimeout") or CONNECT_TIMEOUT),
        source=value("bindaddress"),
        alive_interval=int(value("serveraliveinterval") or 0),
    )
    hops = [hop for each in expanded(value("proxyjump")).split(",") if (hop := _HOP.fullmatch(each))]
    # `Host *` with a ProxyJump applies to the jump host, too, which does not jump through itself.
    if not hops or name in [hop["host"] for hop in hops]:
        return target
    *before, last = hops
    if last[0] in behind:
        raise UsageError(f"circular ProxyJump in ssh_config, at {last[0]}")
    jump = destination(
        last["host"],
        last["user"] or "",
        int(last["port"] or 0),
        ",".join(hop[0] for hop in before),
        options=options,
        behind=(*behind, last[0]),
    )
    # As soon as a key is named, OpenSSH no longer tries those of ~/.ssh by itself.
    keys = [*options.identities, *jump.identities] if options.identities else []
    words = [*ssh(jump, options, keys), "-W", f"[{host}]:{port}", jump.name]
    return replace(target, jump=last[0], proxy=shlex.join(words))


def ssh(target: Destination, options: SshOptions, keys: Sequence[Path], **more: str) -> list[str]:
    """The command line of ssh(1) for a host, up to its name.

    With ProxyJump instead of our ProxyCommand, ssh_config could accept an unknown jump host.

    `keys`: private key files to name, if they exist; `more`: settings beside those that are always strict.
    """
    settings = _STRICT | {
        "ProxyCommand": target.proxy.replace("%", "%%") or "none",
        "ProxyUseFdpass": "yes" if target.passes else "no",
        "ConnectTimeout": f"{target.timeout:.0f}",
        "ServerAliveInterval": str(target.alive_interval or liveness.INTERVAL),
    }
    pairs = [*(settings | more).items(), *(("IdentityFile", quoted(key)) for key in keys if key.is_file())]
    words = ["ssh", *_file_words(options), "-l", target.user, "-p", str(target.port)]
    return words + [word for name, value in pairs for word in ("-o", f"{name}={value}")]


def quoted(path: Path) -> str:
    """A path as a value in ssh_config."""
    text = str(path).replace("%", "%%").replace("\\", "\\\\").replace('"', '\\"')
    return f'"{text}"'


def _file_words(options: SshOptions) -> list[str]:
    """The words that have `ssh` read the configuration that counts (ssh(1), -F)."""
    if options.config_file is not None:
        return ["-F", str(options.config_file)]
    return [] if options.configured else ["-F", "none"]


@lru_cache(maxsize=1024)
def _resolved(
    options: SshOptions, name: str, user: str, port: int, jumps: str, command: str = ""
) -> Mapping[str, Sequence[str]]:
    """The values of each keyword, which `ssh -G` prints in lower case, a line each."""
    given = {"-l": user, "-p": str(port or ""), "-J": jumps, "-o": command and f"RemoteCommand={command}"}
    words = [word for option, value in given.items() if value for word in (option, value)]
    try:
        done = programs.run(["ssh", "-G", *_file_words(options), *words, "--", name], check=False)
    except ClusterError as error:
        text = f"the configuration of OpenSSH cannot be read ({error}): apt-get install openssh-client"
        raise UsageError(text) from error
    found: dict[str, list[str]] = {}
    for line in done.out.splitlines():
        key, _, value = line.partition(" ")
        found.setdefault(key, []).append(value)
    if not done.ok or "hostname" not in found or "port" not in found:
        raise UsageError(f"the configuration of OpenSSH cannot be used for {name!r}: {done.last_words}")
    return found
