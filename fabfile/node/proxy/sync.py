"""Gives this node the proxy that the newest bundle describes, and renewed certificates.

The bundle is made by fabfile/core/proxy/bundle.py.  Exits with 1 and a reason after a failure.

proxy.sync              for the timer: asks the other machines first, and then starts the renewal
proxy.sync --delivered  uses the depot as it is
proxy.sync --boot       replaces the files of a proxy that has not started yet
"""

import fcntl
import glob
import json
import os
import shutil
import sys
from typing import Any

from .. import files, locks, master
from ..commands import one_line, run
from ..containers import hosts
from ..depot import refresh, store
from ..polling import wait_until
from ..shared.contract import OWN_INSTALLATION
from . import certificates, control, layout, loaded
from .loaded import Loaded

LOCK = "/run/sirikata-cluster-proxy.lock"
HAPROXY = "/usr/sbin/haproxy"
_CANDIDATE = f"{layout.FOLDER}.new"
_TIMEOUT = 30  # seconds for a reload
_BOOT_TIMEOUT = 3  # seconds for the other machines, while visitors wait
_POLL_INTERVAL = 0.05

# The certificates of each other machine, by the names of their files.
Offers = list[dict[str, bytes]]


class Refused(Exception):
    """The proxy cannot be set up."""


def main(arguments: list[str]) -> int:
    os.umask(0o022)
    settings = master.agent_settings()
    if settings is None:
        print("this node has no certificate of the Puppet master yet", file=sys.stderr)
        return 1

    try:
        if "--boot" in arguments:
            _prepare_start(settings)
        elif refresh.DELIVERED in arguments:
            _synchronize(settings, [])
        else:
            _catch_up(settings)
    except (Refused, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    return 0


def _catch_up(settings: dict[str, str]) -> None:
    try:
        offers = _fetch(settings, refresh.TIMEOUT)
    except OSError as error:  # the node still has to renew its certificates
        print(error, file=sys.stderr)
        offers = []
    _synchronize(settings, offers)
    if _document(layout.ACME_CLIENT) or os.path.exists(layout.ACME_FOLDER):
        _must("systemctl", "start", "--no-block", layout.RENEWAL_UNIT)


def _prepare_start(settings: dict[str, str]) -> None:
    try:
        fcntl.flock(os.open(LOCK, os.O_CREAT | os.O_RDONLY, 0o600), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:  # the holder has placed the files, and waits for this start
        return
    offers = _fetch(settings, _BOOT_TIMEOUT)
    if bundle := _document(layout.BUNDLE):
        contents = _contents(settings, bundle, offers)
        _check(contents)
        _place(contents)


def _document(name: str) -> dict[str, Any]:
    return dict(json.loads(store.read(name) or "{}"))


def _fetch(settings: dict[str, str], timeout: float) -> Offers:
    documents = [layout.BUNDLE, layout.ACME_CLIENT]
    return refresh.refresh(settings, documents, timeout, lambda: _ordered_names(_document(layout.BUNDLE)))


def _synchronize(settings: dict[str, str], offers: Offers) -> None:
    # Read under the lock, so that an older bundle never replaces a newer one.
    with locks.held(LOCK):
        if text := store.read(layout.BUNDLE):
            _apply(settings, text, offers)


def _contents(settings: dict[str, str], bundle: dict[str, Any], offers: Offers) -> dict[str, bytes]:
    """The files of this node's proxy, by name."""
    configuration = bundle["configurations"].get(settings["certname"].partition(".")[0])
    if configuration is None:
        raise Refused("the proxy's configuration lacks this node")

    contents = {name: content.encode() for name, content in bundle["files"].items()}
    contents["haproxy.cfg"] = _for_this_kernel(configuration).encode()
    contents |= _keep_latest_certificates(_ordered_names(bundle), offers)
    contents["certificates.list"] = certificates.listing(_served(bundle, contents)).encode()
    return contents


def _served(bundle: dict[str, Any], contents: dict[str, bytes]) -> dict[str, str]:
    """The file of each name's certificate."""
    served = {}
    for name, candidates in bundle["certificates"].items():
        served[name] = next(file for file in candidates if file in contents)
    return served


def _apply(settings: dict[str, str], text: bytes, offers: Offers) -> None:
    bundle = json.loads(text)
    _prune_certificates(_ordered_names(bundle))
    if not bundle:
        _remove()
        return

    contents = _contents(settings, bundle, offers)
    served = _served(bundle, contents)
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


def _for_this_kernel(configuration: str) -> str:
    if os.path.exists("/proc/net/if_inet6"):
        return configuration
    return "".join(line for line in configuration.splitlines(keepends=True) if " v6only" not in line)


def _ordered_names(bundle: dict[str, Any]) -> list[str]:
    """The files of the certificates that come from an ACME directory."""
    names = []
    for candidates in bundle.get("certificates", {}).values():
        names += [file for file in candidates if file not in bundle["files"]]
    return names


def _keep_latest_certificates(names: list[str], offers: Offers) -> dict[str, bytes]:
    """Give the depot the latest version of each file.  Returns the files that exist."""
    contents = {}
    for name in names:
        stored = store.read(name)
        latest = certificates.newer(files.read_bytes(f"{layout.FOLDER}/{name}"), stored)
        for offer in offers:
            latest = certificates.newer(latest, offer.get(name, b""))
        if latest != stored:
            store.write(name, latest)
        if latest:
            contents[name] = latest
    return contents


def _prune_certificates(kept: list[str]) -> None:
    for path in glob.glob(store.path("acme-*.pem")):
        if os.path.basename(path) not in kept:
            files.remove(path)


def _install_package() -> None:
    if os.path.exists(HAPROXY) and run("getent", "passwd", "haproxy").ok:
        return
    _must(OWN_INSTALLATION, "/usr/lib/sirikata-cluster/install-daemon", "haproxy.service", "haproxy")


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
        if not wait_until(lambda: set(control.workers()) - former, timeout=_TIMEOUT, poll=_POLL_INTERVAL):
            raise Refused(f"the proxy keeps its former configuration: {_last_alert()}")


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
