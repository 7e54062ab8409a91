"""Turns one broken link into a clean cut: this node sends nothing on the cluster's own ports.

The depot stays open, at which it asks the others whether it may return.  So do SSH and the host's other
programs.  It uses routing rules, ip-rule(8), since not every node has nftables.
"""

import json
import subprocess
from collections.abc import Collection
from contextlib import suppress
from ipaddress import ip_address

from .. import corosync, files, master
from ..commands import run
from ..depot import suppliers
from ..events.departed import database_ports
from ..redis import member
from ..shared.contract import (
    DATABASE_PEERS_PORT,
    ETCD_CLIENT_PORT,
    ETCD_PEER_PORT,
    GLUSTER_PORT,
    LAUNCH,
    PROXY_PEERS_PORT,
    QUORUM_ISOLATED,
)
from . import standing

_PRIORITY = "12445"  # tells our rules from all others
_COROSYNC_PORTS = "5405-5406"
_TIMEOUT = 3  # seconds
_FAREWELL = 5  # seconds


def survey(own: str, unlinked: Collection[str] = ()) -> tuple[list[str], list[str]]:
    """The nodes that have quorum without this one, and those of them that do not answer.

    `unlinked`: those that are known not to answer, so that nobody waits for them.
    """
    settings = master.agent_settings()
    if settings is None:
        return [], []

    def members(supplier: suppliers.Supplier) -> tuple[str, list[str]]:
        with supplier.connect(_TIMEOUT) as connection:
            document = master.get(connection, standing.MEMBERS_DOCUMENT)
        return supplier.node, json.loads(document)["members"] if document else []

    answers: dict[str, list[str]] = {}
    peers = [
        supplier
        for supplier in suppliers.everyone(settings)
        if supplier.node and supplier.node not in unlinked
    ]
    with suppress(OSError):
        answers = dict(suppliers.ask(peers, members)) if peers else {}
    majority = next((names for names in answers.values() if names and own not in names), [])
    return majority, [name for name in majority if name not in answers]


def prepare() -> None:
    """Say farewell while some links still work.  That only saves time, so it gets little."""
    if database_ports():
        run(LAUNCH, "postgresql.patroni.resignation", timeout=_FAREWELL)


def impose(own: str, unreached: list[str]) -> None:
    """May be repeated: systemd-networkd deletes the rules of others when it restarts."""
    if unreached:
        files.replace(QUORUM_ISOLATED, " ".join(unreached).encode())
    flows = [("udp", _COROSYNC_PORTS), *(("tcp", str(port)) for port in _tcp_ports())]
    peers = set(corosync.member_addresses()) - {corosync.address_of(own)}
    for version in (4, 6):
        rules = [
            f"rule add priority {_PRIORITY} to {peer} ipproto {protocol} {end} {ports} unreachable"
            for peer in peers
            if ip_address(peer).version == version
            for protocol, ports in flows
            for end in ("sport", "dport")
        ]
        _ip(version, rules)


def lift() -> None:
    for version in (4, 6):
        _ip(version, [f"rule flush priority {_PRIORITY}"])
    files.remove(QUORUM_ISOLATED)


def _tcp_ports() -> list[int]:
    ports = [PROXY_PEERS_PORT, DATABASE_PEERS_PORT, GLUSTER_PORT]
    # A Patroni whose own etcd has no majority would renew its lease at another one.
    ports += [ETCD_PEER_PORT, ETCD_CLIENT_PORT, *database_ports()]
    for redis in map(member.Member.load, member.ids()):
        ports += [redis.port, redis.sentinel_port]
    return ports


def _ip(version: int, commands: list[str]) -> None:
    """A rule that exists already is an error, after which the others are still added."""
    command = ["ip", f"-{version}", "-force", "-batch", "-"]
    subprocess.run(command, input="\n".join(commands), text=True, capture_output=True, check=False)


def main(_arguments: list[str]) -> int:
    """After the monitor has ended, nobody else would lift them."""
    lift()
    return 0
