"""Gives this node the proxy that the bundle on the Puppet master describes, and renewed certificates.

The bundle is made by fabfile/core/proxy/bundle.py.  Exits with 1 and a reason after a failure.
"""

import fcntl
import json
import os
import shutil
import sys
import time
from typing import Any

from .. import files, master
from ..commands import one_line, run
from ..containers import hosts
from . import certificates, control, layout, loaded
from .loaded import Loaded

BUNDLE = "proxy.json"
LOCK = "/run/sirikata-cluster-proxy.lock"
HAPROXY = "/usr/sbin/haproxy"
_CANDIDATE = f"{layout.FOLDER}.new"
_TIMEOUT = 30  # seconds for the master, and for a reload
_POLL_INTERVAL = 0.05


class Refused(Exception):
    """The proxy cannot be set up."""


def main(_arguments: list[str]) -> int:
    os.umask(0o022)
    settings = master.agent_settings()
    if settings is None:
        print("this node has no certificate of the Puppet master yet", file=sys.stderr)
        return 1

    # Fetched under the lock, so that an older bundle never replaces a newer one.
    fcntl.flock(os.open(LOCK, os.O_CREAT | os.O_RDONLY, 0o600), fcntl.LOCK_EX)
    try:
        _synchronize(settings)
    except (Refused, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    return 0


def _synchronize(settings: dict[str, str]) -> None:
    text = _fetch(settings, (BUNDLE,)).get(BUNDLE)
    if text is None:  # a new master, which `up` has not configured yet
        return
    bundle = json.loads(text)
    if not bundle:
        _remove()
        return
    configuration = bundle["configurations"].get(settings["certname"].partition(".")[0])
    if configuration is None:
        raise Refused("the proxy's configuration lacks this node")

    contents = {name: content.encode() for name, content in bundle["files"].items()}
    contents["haproxy.cfg"] = _for_this_kernel(configuration).encode()
    contents |= _ordered_certificates(settings, bundle)
    served = {}
    for name, candidates in bundle["certificates"].items():
        served[name] = next(file for file in candidates if file in contents)
    contents["certificates.list"] = certificates.listing(served).encode()

    checksums = {name: loaded.checksum(content) for name, content in contents.items()}
    present = loaded.read()
    is_loaded = present is not None and present["files"] == checksums and loaded.is_intact(present)
    if not (is_loaded and control.responds()):
        _install_package()
        _check(contents)
        _place(contents)
        _load()
    hosts.refresh()
    _start_watching(restart=not is_loaded)
    if is_loaded and present and present["bundle"] == loaded.checksum(text):
        return

    record = Loaded(
        bundle=loaded.checksum(text),
        files=checksums,
        routes=bundle["routes"],
        hosts=bundle["hosts"],
        certificates=served,
        lifetimes={name: certificates.lifetime(contents[file]) for name, file in served.items()},
    )
    loaded.write(record)


def _fetch(settings: dict[str, str], names: tuple[str, ...]) -> dict[str, bytes]:
    try:
        return master.fetch(settings, names, _TIMEOUT)
    except OSError as error:
        raise Refused(f"the Puppet master {settings['server']} does not respond: {error}") from error


def _for_this_kernel(configuration: str) -> str:
    if os.path.exists("/proc/net/if_inet6"):
        return configuration
    return "".join(line for line in configuration.splitlines(keepends=True) if " v6only" not in line)


def _ordered_certificates(settings: dict[str, str], bundle: dict[str, Any]) -> dict[str, bytes]:
    """The latest ones of the master's ACME client.  This node keeps those that a new master lacks."""
    names = []
    for candidates in bundle["certificates"].values():
        names += [file for file in candidates if file not in bundle["files"]]
    offered = _fetch(settings, tuple(names)) if names else {}

    contents = {}
    for name in names:
        present = files.read_bytes(f"{layout.FOLDER}/{name}")
        if content := certificates.newer(present, offered.get(name, b"")):
            contents[name] = content
    return contents


def _install_package() -> None:
    if os.path.exists(HAPROXY) and run("getent", "passwd", "haproxy").ok:
        return
    _must("/usr/lib/sirikata-cluster/install-daemon", "haproxy.service", "haproxy")


def _check(contents: dict[str, bytes]) -> None:
    """Raise Refused for files that HAProxy would not load: it could never start again."""
    shutil.rmtree(_CANDIDATE, ignore_errors=True)
    os.mkdir(_CANDIDATE, 0o700)
    try:
        for name, content in contents.items():
            files.replace(f"{_CANDIDATE}/{name}", content, 0o600)
        with control.locked():
            files.replace(layout.COPIES, files.read_bytes(layout.COPIES))
        result = run(HAPROXY, "-c", "-f", "haproxy.cfg", cwd=_CANDIDATE)
    finally:
        shutil.rmtree(_CANDIDATE)
    if not result.ok:
        raise Refused(f"HAProxy rejects its configuration: {one_line(result.err)}")


def _place(contents: dict[str, bytes]) -> None:
    """Those that name others come last, so that HAProxy can start after a power cut at any step."""
    os.makedirs(layout.FOLDER, mode=0o700, exist_ok=True)
    for name in sorted(contents, key=lambda name: (name == "haproxy.cfg", name == "certificates.list")):
        files.replace(f"{layout.FOLDER}/{name}", contents[name], 0o600)
    for name in os.listdir(layout.FOLDER):
        if name not in contents and f"{layout.FOLDER}/{name}" != layout.LOADED:
            files.remove(f"{layout.FOLDER}/{name}")


def _load() -> None:
    """Start HAProxy, or let new workers take over its ports."""
    _must("systemctl", "enable", "--quiet", "--no-reload", layout.UNIT, layout.SYNC_TIMER)
    _must("systemctl", "start", layout.SYNC_TIMER)
    if not control.responds():
        if not run("systemctl", "restart", layout.UNIT).ok:
            raise Refused(f"the proxy does not start: {_last_alert()}")
        return

    with control.locked():
        former = set(control.workers())
        _must("systemctl", "reload", layout.UNIT)
        deadline = time.monotonic() + _TIMEOUT
        while former.issuperset(control.workers()):
            if time.monotonic() >= deadline:
                raise Refused(f"the proxy keeps its former configuration: {_last_alert()}")
            time.sleep(_POLL_INTERVAL)


def _start_watching(*, restart: bool) -> None:
    """Also without a reload: a node that was off may have got its configuration before this program."""
    if restart or not run("systemctl", "is-active", "--quiet", layout.WATCH_UNIT).ok:
        _must("systemctl", "enable", "--quiet", "--no-reload", layout.WATCH_UNIT)
        _must("systemctl", "restart", layout.WATCH_UNIT)


def _last_alert() -> str:
    command = ["journalctl", "--quiet", "--output=cat", "--lines=30", f"_SYSTEMD_UNIT={layout.UNIT}"]
    alerts = [line for line in run(*command).out.splitlines() if "[ALERT]" in line]
    return one_line("\n".join(alerts[-2:]))


def _remove() -> None:
    """The package stays, like those of other features that were switched off."""
    if os.path.exists(layout.FOLDER):
        _must("systemctl", "disable", "--quiet", "--now", layout.UNIT, layout.SYNC_TIMER, layout.WATCH_UNIT)
        shutil.rmtree(layout.FOLDER)


def _must(*command: str) -> None:
    result = run(*command)
    if not result.ok:
        raise Refused(one_line(result.err) or result.reason)
