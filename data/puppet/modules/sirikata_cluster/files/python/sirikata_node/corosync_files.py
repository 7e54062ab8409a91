"""Fetches the cluster's key and corosync.conf from the Puppet master, before Corosync starts.

They may have changed while this node was off.  If the master does not respond within a few seconds, as while
all machines boot, Corosync starts with the files that are here, and the next agent run replaces them.
"""

import os
import signal

from . import files

FOLDER = "/etc/corosync"
# The folders of the agent's settings, with the default folder of its certificates: as in
# templates/puppet/agent-find.sh.
AGENTS = {"/etc/puppetlabs/puppet": "/etc/puppetlabs/puppet/ssl", "/etc/puppet": "/var/lib/puppet/ssl"}
MARK = "# Managed by sirikata-cluster: until"
PORT = 8140
CONNECT_TIMEOUT = 2  # seconds
TOTAL_TIMEOUT = 6
MIN_KEY_BYTES = 128  # corosync-keygen(8)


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


def fetch(settings: dict[str, str], names: tuple[str, ...]) -> dict[str, bytes]:
    """Those of the named files that the master has.  Raises OSError if it does not respond."""
    # A node that is not an agent yet, as when a cluster is formed, saves the time of these imports.
    import http.client
    import ssl

    ssldir = settings["ssldir"]
    certname = settings["certname"]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(f"{ssldir}/certs/ca.pem")
    context.load_cert_chain(f"{ssldir}/certs/{certname}.pem", f"{ssldir}/private_keys/{certname}.pem")

    master = http.client.HTTPSConnection(settings["server"], PORT, timeout=CONNECT_TIMEOUT, context=context)
    contents = {}
    try:
        master.connect()
        master.sock.settimeout(TOTAL_TIMEOUT)
        for name in names:
            # Any environment that exists will do: the mount does not depend on it.
            path = f"/puppet/v3/file_content/cluster/{name}?environment=production"
            master.request("GET", path, headers={"Accept": "application/octet-stream"})
            response = master.getresponse()
            content = response.read()
            if response.status == 200:
                contents[name] = content
    except http.client.HTTPException as error:
        raise OSError(f"{type(error).__name__} {error}") from error
    finally:
        master.close()
    return contents


def config_version(conf: bytes) -> int:
    """The config_version of a corosync.conf; -1 if it has none."""
    for line in conf.decode(errors="replace").splitlines():
        key, _, value = line.partition(":")
        if key.strip() == "config_version" and value.strip().isdecimal():
            return int(value)
    return -1


def update(contents: dict[str, bytes], folder: str) -> list[str]:
    """Install the master's files, unless they are older or damaged.  Returns the names of changed files."""
    changed = []
    key = contents.get("authkey", b"")
    if len(key) >= MIN_KEY_BYTES and files.replace(f"{folder}/authkey", key, 0o400):
        changed.append("authkey")

    # The nodes are ahead of the master while a change is under way.
    conf = contents.get("corosync.conf", b"")
    path = f"{folder}/corosync.conf"
    own_version = max(0, config_version(files.read_bytes(path)))
    if config_version(conf) >= own_version and files.replace(path, conf):
        changed.append("corosync.conf")
    return changed


def main(_arguments: list[str]) -> int:
    settings = agent_settings()
    if not settings:
        return 0

    signal.alarm(TOTAL_TIMEOUT)  # ends this process, which changes nothing before it has both files
    try:
        contents = fetch(settings, ("authkey", "corosync.conf"))
    except OSError as error:
        print(f"the Puppet master {settings['server']} does not say what is current: {error}")
        return 1
    finally:
        signal.alarm(0)

    changed = update(contents, FOLDER)
    if changed:
        print(f"changed while this node was off: {', '.join(changed)}")
    return 0
