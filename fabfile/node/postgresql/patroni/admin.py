"""patroni.admin ACTION: what commands ask of etcd and Patroni.

The action's arguments are a JSON object on standard input, and its result is printed as JSON.
"""

import json
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from typing import Any, TypeVar
from urllib.parse import urlsplit

from . import etcd
from .https import Unavailable
from .server import Server

T = TypeVar("T")

_TIMEOUT = 60  # seconds


def look(endpoint: str) -> dict[str, object]:
    """The members that this node's etcd knows and, if it is part of a majority, the keys.

    `refusal` then says why it takes no writes.
    """
    state: dict[str, object] = {}
    with suppress(Unavailable):
        state["members"] = sorted(_members(endpoint))
        state["keys"] = {key: entry.value for key, entry in etcd.read("", [endpoint]).items()}
    if "keys" in state:
        try:
            state["refusal"] = etcd.refusal(endpoint)
        except Unavailable as error:
            state["refusal"] = str(error)
    return state


def free_space(endpoints: list[str]) -> None:
    """Drop the history of etcd, shrink these members, and end its alarms: "Space quota" in its manual."""
    revision = etcd.call("maintenance/status", {}, endpoints)["header"]["revision"]
    # This fails if an interrupted run has compacted that revision already.
    with suppress(Unavailable):
        etcd.call("kv/compaction", {"revision": revision, "physical": True}, endpoints, timeout=5 * _TIMEOUT)
    # A member answers nothing while it is defragmented.
    for endpoint in endpoints:
        etcd.call("maintenance/defragment", {}, [endpoint], timeout=_TIMEOUT)
    for alarm in etcd.call("maintenance/alarm", {"action": "GET"}, endpoints).get("alarms", ()):
        if alarm["alarm"] == "NOSPACE":
            etcd.call("maintenance/alarm", {**alarm, "action": "DEACTIVATE"}, endpoints)


def add_member(endpoint: str, url: str) -> list[str]:
    """Announce a new member of etcd.  Returns the names of all members."""

    def add() -> list[str]:
        if urlsplit(url).hostname not in _members(endpoint):
            etcd.call("cluster/member/add", {"peerURLs": [url]}, [endpoint])
        return sorted(_members(endpoint))

    return _retry(add)


def remove_member(endpoint: str, name: str) -> None:
    """Remove a member of etcd, which refuses if it would lose its majority."""

    def remove() -> None:
        if member_id := _members(endpoint).get(name):
            etcd.call("cluster/member/remove", {"ID": member_id}, [endpoint])

    _retry(remove)


def configure(database: str, config: dict[str, object], leader: str) -> None:
    """Replace Patroni's dynamic configuration.

    Without its key /sync, Patroni would elect any server.  So if that is missing, only `leader` may lead.
    """
    _retry(lambda: etcd.commit(_only(database, leader), unless=f"{database}/sync"))
    _retry(lambda: etcd.commit(etcd.put(f"{database}/config", config)))


def appoint(database: str, leader: str) -> None:
    """Let only that node become the primary of a database that has none."""
    obstacles = [etcd.delete(f"{database}/{key}") for key in ("failsafe", "failover", "history")]
    if not etcd.commit(_only(database, leader), *obstacles, unless=f"{database}/leader"):
        raise Unavailable(f"Patroni has elected a primary of {database} meanwhile")


def forget(database: str) -> None:
    """Delete the keys of a database whose servers have stopped."""
    _retry(lambda: etcd.commit(etcd.delete(f"{database}/")))


def switch_over(database: str, candidate: str) -> None:
    """Hand the role of this node, the primary, to a standby.  Patroni requires a synchronous one."""
    from ...events import spool  # slow to import, and each `up` starts this program

    server = Server.load(database)

    def require_synchronous() -> None:
        sync = json.loads(etcd.read(f"{database}/")["sync"].value)
        if candidate not in (sync.get("sync_standby") or "").split(","):
            raise Unavailable(f"{candidate} has not become a synchronous standby")

    def hand_over() -> None:
        spool.notify(f"switchover {database} {server.node}")  # so that it raises no alert
        request = {"leader": server.node, "candidate": candidate}
        status, text = server.ask("POST", "/switchover", request, timeout=_TIMEOUT)
        # Patroni stops waiting after 20 s, while the switchover continues.
        if status != HTTPStatus.OK and "status unknown" not in text:
            raise Unavailable(f"Patroni: {text}")

    keys = etcd.read(f"{database}/")
    usual = json.loads(keys["config"].value)["synchronous_node_count"]
    standbys = sum(key.startswith("members/") for key in keys) - 1
    _require(server, "PATCH", "/config", {"synchronous_node_count": max(usual, standbys)})
    try:
        _retry(require_synchronous)
        hand_over()
    finally:
        _require(server, "PATCH", "/config", {"synchronous_node_count": usual})


def restart(database: str) -> None:
    """Restart this node's server in its place."""
    _require(Server.load(database), "POST", "/restart", {})


def await_pause(database: str, paused: bool) -> None:
    """Wait until every Patroni has entered its maintenance mode, or left it."""

    def check() -> None:
        for name, entry in etcd.read(f"{database}/members/").items():
            if json.loads(entry.value).get("pause", False) != paused:
                raise Unavailable(f"Patroni on {name} has not {'paused' if paused else 'resumed'}")

    _retry(check)


def _only(database: str, leader: str) -> dict[str, object]:
    return etcd.put(f"{database}/sync", {"leader": leader, "sync_standby": None})


def _members(endpoint: str) -> dict[str, str]:
    """The ids of etcd's members, by node.  A member has no name before its first start, but a URL."""
    members = etcd.call("cluster/member/list", {}, [endpoint]).get("members", ())
    return {urlsplit(member["peerURLs"][0]).hostname: member["ID"] for member in members}


def _require(server: Server, method: str, path: str, body: object) -> None:
    status, text = server.ask(method, path, body, timeout=10 * _TIMEOUT)
    if status != HTTPStatus.OK:
        raise Unavailable(f"Patroni: {text}")


def _retry(action: Callable[[], T]) -> T:
    """etcd refuses changes during an election, and new members for 5 s after another one has connected."""
    deadline = time.monotonic() + _TIMEOUT
    while time.monotonic() < deadline:
        with suppress(Unavailable):
            return action()
        time.sleep(0.3)
    return action()


_ACTIONS: tuple[Callable[..., Any], ...] = (
    look, free_space, add_member, remove_member, configure, appoint, forget, switch_over, restart,
    await_pause,
)  # fmt: skip


def main(arguments: list[str]) -> int:
    actions = {action.__name__: action for action in _ACTIONS}
    try:
        json.dump(actions[arguments[0]](**json.load(sys.stdin)), sys.stdout)
    except Unavailable as error:
        sys.stderr.write(f"{error}\n")
        return 1
    return 0
