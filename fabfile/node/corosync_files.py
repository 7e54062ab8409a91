"""Fetches the cluster's key and corosync.conf from the Puppet master, before Corosync starts.

They may have changed while this node was off.  If the master does not respond within a few seconds, as while
all machines boot, Corosync starts with the files that are here, and the next agent run replaces them.
"""

import signal

from . import files, master

FOLDER = "/etc/corosync"
TOTAL_TIMEOUT = 6  # seconds
MIN_KEY_BYTES = 128  # corosync-keygen(8)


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
    settings = master.agent_settings()
    if not settings:
        return 0

    signal.alarm(TOTAL_TIMEOUT)  # ends this process, which changes nothing before it has both files
    try:
        contents = master.fetch(settings, ("authkey", "corosync.conf"), TOTAL_TIMEOUT)
    except OSError as error:
        print(f"the Puppet master {settings['server']} does not say what is current: {error}")
        return 1
    finally:
        signal.alarm(0)

    changed = update(contents, FOLDER)
    if changed:
        print(f"changed while this node was off: {', '.join(changed)}")
    return 0
