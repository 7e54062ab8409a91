"""The name server of a container: dnsmasq(8) has the names of its /etc/hosts, and forwards all others."""

import os
import re
import subprocess
from collections.abc import Sequence

from .. import files
from . import layout, network

_PROGRAM = "/usr/sbin/dnsmasq"
_HOSTS = f"{layout.RESOLVER}/hosts"
# Podman starts no container unless each search domain is a host name with a letter, and not too long.
_LABEL = r"[a-z0-9]([a-z0-9-]*[a-z0-9])?"
_DOMAIN = re.compile(rf"(?=.*[a-z])(?!.{{254}}){_LABEL}(\.{_LABEL})*\.?", re.IGNORECASE | re.ASCII)


def is_installed() -> bool:
    """A node that has its images from an earlier version gets the package with its next image."""
    return os.path.exists(_PROGRAM)


def start() -> "subprocess.Popen[bytes]":
    """Returns when it listens, or has ended."""
    update_names()
    forwarders = servers(files.read_text("/etc/resolv.conf"))
    endpoint = f"{network.NAME_SERVER}:{network.NAME_SERVER_PORT}"
    return network.start_server(command_line(_HOSTS, forwarders), endpoint)


def command_line(hosts: str, forwarders: Sequence[str]) -> list[str]:
    """`hosts` is the path of the file with its own names."""
    command = [_PROGRAM, "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file=", "--log-facility=-"]
    command += ["--bind-interfaces", f"--listen-address={network.NAME_SERVER}"]
    command += [f"--port={network.NAME_SERVER_PORT}", "--no-hosts", f"--addn-hosts={hosts}"]
    # Otherwise it would ask the internet for the IPv6 address of a service.
    command += ["--domain-needed", "--no-resolv", "--cache-size=0", "--dns-forward-max=1000"]
    # Only the first may know private names, and another one is often faster at denying them.
    command.append("--strict-order")
    return command + [f"--server={server}" for server in forwarders]


def servers(settings: str) -> list[str]:
    """The name servers in a node's resolv.conf(5), as a container reaches them."""
    _, *further = re.findall(r"(?m)^nameserver\s+([0-9.]+)\s*$", settings) or [""]
    return [network.OUTER_NAME_SERVER, *(server for server in further if not server.startswith("127."))]


def search_domains(settings: str) -> list[str]:
    """Those in a node's resolv.conf(5), where the last such line counts."""
    lines = re.findall(r"(?m)^(?:search|domain)[ \t]+([^#;\n]*)", settings)
    if not lines:
        return []
    return [domain for domain in lines[-1].split() if _DOMAIN.fullmatch(domain)]


def update_names() -> bool:
    """Copy the names to where dnsmasq can read them.  Returns whether it has to read them again."""
    own = files.read_text(f"{layout.RUNTIME}/{layout.HOSTS}")
    taken = set(own.split())
    lines = []
    # The node's resolver may know these, but is not asked for names without a dot.
    for line in files.read_text("/etc/hosts").splitlines():
        if re.match(r"(?!127\.)[0-9]+\.", line) and taken.isdisjoint(line.split()[1:]):
            lines.append(f"{line}\n")
    return files.replace(_HOSTS, (own + "".join(lines)).encode())
