"""The map that tells the proxy which services run on this node.  It is kept in a file and in each worker.

ID           the port of a copy, from its start until it has ended
ID.slot      the last byte of its address, if it is a container
ID.tls       present if its port expects HTTPS
ID.closed    present while a container without a probe listens on no port, so that no proxy chooses it
ID.ready     present while the proxies of all nodes are to choose that copy
ID.unready   present while they are to choose it only if no copy is ready
ID.refused   present while the containers of this node may be unable to connect to it
ID.stopped   present while the service is stopped on purpose, on all nodes
node.outside present while this node has no quorum, so that the other proxies send it no requests

proxy.copies load      after HAProxy has started: gives it what has changed meanwhile
proxy.copies end ID    after a copy has ended by itself
"""

import time
from collections.abc import Iterable

from .. import files
from . import control, layout

# Seconds in which the health checks of all proxies notice a change: templates/proxy/haproxy.cfg.j2.
NOTICE_TIME = 1.0
_POLL_INTERVAL = 0.1


def serve(service: str, port: str, slot: str = "") -> None:
    """Let a copy get requests."""
    _update({_slot_key(service): slot, service: port, _ready_key(service): "1", _unready_key(service): ""})


def set_tls(service: str, *, is_expected: bool) -> None:
    """Say whether the port of a copy expects HTTPS, before it gets requests."""
    _update({f"{service}.tls": "1" if is_expected else ""})


def set_closed(service: str, *, is_closed: bool) -> None:
    """Say whether a container has yet to listen on a port."""
    _update({f"{service}.closed": "1" if is_closed else ""})


def set_stopped(services: Iterable[str]) -> None:
    """Say which services are stopped on purpose."""
    _mark_only(services, "stopped")


def set_outside(is_outside: bool) -> None:
    """Say whether this node lacks the quorum."""
    _update({"node.outside": "1" if is_outside else ""})


def set_refused(ids: Iterable[str]) -> None:
    """Say to which services and servers the containers of this node may be unable to connect."""
    _mark_only(ids, "refused")


def _mark_only(ids: Iterable[str], mark: str) -> None:
    before = [key for key in _read() if key.endswith(f".{mark}")]
    _update(dict.fromkeys(before, "") | {f"{marked}.{mark}": "1" for marked in ids})


def is_closed(service: str) -> bool:
    return f"{service}.closed" in _read()


def is_known(service: str) -> bool:
    """Whether a copy has started, and was not forgotten since."""
    return service in _read()


def is_served(service: str) -> bool:
    """Whether a copy gets requests."""
    return _ready_key(service) in _read()


def slot_of(service: str) -> str | None:
    """The slot of the container that the proxy knows for a service."""
    return _read().get(_slot_key(service))


def hold_back(service: str, port: str, slot: str = "") -> None:
    """Let a copy get requests only while no copy is ready."""
    _update({_slot_key(service): slot, service: port, _unready_key(service): "1", _ready_key(service): ""})


def withdraw(service: str) -> bool:
    """Let a copy get no further requests.  Returns whether it was getting some."""
    return _update({_ready_key(service): "", _unready_key(service): ""})


def drain(service: str, seconds: float) -> None:
    """Withdraw a copy, wait at most that long until it has answered its requests, and forget it."""
    deadline = time.monotonic() + seconds
    if withdraw(service):
        time.sleep(min(NOTICE_TIME, seconds))
    _await_answers(service, deadline)
    end(service)
    # A former worker, which runs no checks, may have sent one more.
    _await_answers(service, deadline)


def _await_answers(service: str, deadline: float) -> None:
    while time.monotonic() < deadline and control.requests_in_progress(f"copy:{service}"):
        time.sleep(_POLL_INTERVAL)


def end(service: str) -> None:
    """Forget a copy.  The proxies send the requests that still arrive for it to another one."""
    keys = [_ready_key(service), _unready_key(service), service, _slot_key(service)]
    _update(dict.fromkeys([*keys, f"{service}.tls", f"{service}.closed"], ""))


def _slot_key(service: str) -> str:
    return f"{service}.slot"


def _ready_key(service: str) -> str:
    return f"{service}.ready"


def _unready_key(service: str) -> str:
    return f"{service}.unready"


def _read() -> dict[str, str]:
    return dict(line.split() for line in files.read_text(layout.COPIES).splitlines())


def _update(changes: dict[str, str]) -> bool:
    """An empty value deletes its key.  Returns whether anything has changed."""
    with control.locked():
        before = _read()
        after = {key: value for key, value in (before | changes).items() if value}
        if after == before:
            return False
        files.replace(layout.COPIES, "".join(f"{key} {value}\n" for key, value in after.items()).encode())
        for worker in control.workers():
            _tell(worker, changes)
    return True


def _tell(worker: str, changes: dict[str, str]) -> None:
    for key, value in changes.items():
        if not value:
            control.send(f"@!{worker} del map {layout.COPIES} {key}")
        elif "not found" in (control.send(f"@!{worker} set map {layout.COPIES} {key} {value}") or ""):
            control.send(f"@!{worker} add map {layout.COPIES} {key} {value}")


def catch_up(workers: Iterable[str]) -> None:
    """Give workers the changes that they have missed, while they started or were busy.  Needs the lock."""
    wanted = _read()
    for worker in workers:
        rows = (control.send(f"@!{worker} show map {layout.COPIES}") or "").splitlines()
        known = {row.split()[1]: row.split()[-1] for row in rows if row.startswith("0x")}
        if known != wanted:
            _tell(worker, dict.fromkeys(known, "") | wanted)


def main(arguments: list[str]) -> int:
    if arguments[0] == "load":
        with control.locked():
            catch_up(control.workers())
    else:
        end(arguments[1])
    return 0
