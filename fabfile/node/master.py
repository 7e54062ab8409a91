"""The files that the Puppet master serves to this cluster alone, fetched with the agent's certificate."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

from . import files
from .shared.contract import DEBIANS_PUPPET, VENDORS_PUPPET

if TYPE_CHECKING:
    import ssl
    from http.client import HTTPResponse, HTTPSConnection

# The folders of the agent's settings, with the default folder of its certificates.
AGENTS = {VENDORS_PUPPET: f"{VENDORS_PUPPET}/ssl", DEBIANS_PUPPET: "/var/lib/puppet/ssl"}
MARK = "# Managed by sirikata-cluster: until"
PORT = 8140
CONNECT_TIMEOUT = 2  # seconds


def agent_settings() -> dict[str, str] | None:
    """The settings that make this node an agent of the cluster's master; None if it has no certificate."""
    for folder, ssldir in AGENTS.items():
        settings = {"ssldir": ssldir} | _managed_settings(files.read_text(f"{folder}/puppet.conf"))
        if "certname" in settings and "server" in settings:
            certificate = f"{settings['ssldir']}/certs/{settings['certname']}.pem"
            return settings if os.path.exists(certificate) else None
    return None


def _managed_settings(puppet_conf: str) -> dict[str, str]:
    settings = {}
    for line in puppet_conf.partition(MARK)[2].splitlines()[1:]:
        if not line.strip():
            break
        key, separator, value = line.partition("=")
        if separator and not line.startswith("#"):
            settings[key.strip()] = value.strip()
    return settings


def tls_context(settings: dict[str, str], protocol: int) -> "ssl.SSLContext":
    """Presents the agent's certificate, and requires one that the master has signed."""
    import ssl

    ssldir = settings["ssldir"]
    certname = settings["certname"]
    context = ssl.SSLContext(protocol)
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(f"{ssldir}/certs/ca.pem")
    context.load_cert_chain(f"{ssldir}/certs/{certname}.pem", f"{ssldir}/private_keys/{certname}.pem")
    return context


@contextmanager
def connect(
    settings: dict[str, str],
    timeout: float,
    *,
    address: tuple[str, int] | None = None,
    source: tuple[str, int] | None = None,
) -> "Iterator[HTTPSConnection]":
    """A connection to the server of the settings, by default at its name and Puppet's port.

    The block raises OSError if the server is silent for `timeout` seconds.
    """
    # A node that is not an agent yet, as when a cluster is formed, saves the time of these imports.
    import http.client
    import socket
    import ssl

    context = tls_context(settings, ssl.PROTOCOL_TLS_CLIENT)
    server = settings["server"]
    master = http.client.HTTPSConnection(server, PORT, timeout=timeout, context=context)
    try:
        # A dead master is noticed soon, but a busy one may take long for the TLS handshake.
        master.sock = socket.create_connection(address or (server, PORT), CONNECT_TIMEOUT, source)
        master.sock.settimeout(timeout)
        master.sock = context.wrap_socket(master.sock, server_hostname=server)
        yield master
    except http.client.HTTPException as error:
        raise OSError(f"{type(error).__name__} {error}") from error
    finally:
        master.close()


def request(master: "HTTPSConnection", path: str, environment: str = "production") -> "HTTPResponse":
    """Ask for a file, by its path in a puppet: URL.  The cluster's mount is the same in every environment."""
    url = f"/puppet/v3/file_content/{path}?environment={environment}"
    master.request("GET", url, headers={"Accept": "application/octet-stream"})
    return master.getresponse()


def get(master: "HTTPSConnection", name: str) -> bytes:
    """One of the cluster's files; empty if the server lacks it.  Raises OSError if the server fails."""
    response = request(master, f"cluster/{name}")
    content = response.read()
    if response.status >= 500:
        raise OSError(f"status {response.status} for {name}")
    return content if response.status == 200 else b""


def fetch(settings: dict[str, str], names: tuple[str, ...], timeout: float) -> dict[str, bytes]:
    """Those of the cluster's files that the master has.  Raises OSError if it does not respond."""
    with connect(settings, timeout) as master:
        contents = {name: get(master, name) for name in names}
    return {name: content for name, content in contents.items() if content}
