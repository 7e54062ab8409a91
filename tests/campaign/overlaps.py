"""Faults that overlap: the first starts a recovery of the database, and the second strikes during it."""

import random
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from fabfile.core.postgresql.patroni import ALERT

from ..integration.database import Running
from ..integration.lab import BUSY
from .servers import Server


@dataclass
class Round:
    """A healthy database, the roles that its servers have at first, and what is then done to them."""

    db: Running
    primary: Server
    standbys: list[Server]
    chance: random.Random
    is_fenced: bool = True
    began: float = field(default_factory=time.time)
    story: list[str] = field(default_factory=list)

    @property
    def servers(self) -> list[Server]:
        return [self.primary, *self.standbys]

    def strike(self, fault: str, server: Server) -> bool:
        """Make a fault.  Returns whether that was possible."""
        made = FAULTS[fault](self, server)
        if made:
            self.story.append(f"{fault} on {server.name}")
        return made


def happens(condition: Callable[[], object], *, within: float) -> bool:
    """Whether a condition comes true.  It is polled often, since some last only a moment."""
    deadline = time.monotonic() + within
    while time.monotonic() < deadline:
        if condition():
            return True
        time.sleep(0.03)
    return False


# --- faults; each returns whether it could be made ---


def _block(server: Server, program: str) -> bool:
    ports = ", ".join(server.ports(program))
    if not ports:
        return False
    return server.filter(f"tcp dport {{ {ports} }} drop") and server.filter(f"tcp sport {{ {ports} }} drop")


def _part_pair(round: Round, server: Server) -> bool:
    other = round.chance.choice([peer for peer in round.servers if peer != server])
    return server.filter(f"ip saddr {other.address} drop") and other.filter(f"ip saddr {server.address} drop")


def _freeze_etcd(round: Round, _: Server) -> bool:
    frozen = [server.signal("STOP", "etcd") for server in round.servers]
    return any(frozen)


def _refuse_standbys(round: Round, server: Server) -> bool:
    peers = ", ".join(peer.address for peer in round.servers)
    return server.filter(f"ip saddr {{ {peers} }} tcp dport 5432 reject with tcp reset")


def _alert_late(round: Round, _: Server) -> bool:
    """Deliver, only now, the alerts of fencings that preceded the last boot of each node."""
    alive = [server for server in round.servers if not server.is_frozen()]
    script = ""
    for fenced in alive:
        boot = fenced.machine.sudo("stat --format=%Y /run/systemd/system")
        if boot.exit == 0:
            event = f"CRM_alert_node={fenced.name} CRM_alert_timestamp_epoch={int(boot.out) - 1}"
            script += f"CRM_alert_kind=fencing CRM_alert_rc=0 {event} runuser -u hacluster {ALERT}\n"
    delivered = [server.machine.sudo(script).exit == 0 for server in alive]
    return any(delivered)


FAULTS: dict[str, Callable[[Round, Server], bool]] = {
    "power cut": lambda _, server: server.victim.cut_power(),
    "cable pulled": lambda _, server: server.victim.link("down"),
    "machine frozen": lambda _, server: server.victim.set("cgroup.freeze", 1),
    "PostgreSQL killed": lambda _, server: server.signal("KILL", "postgres"),
    "Patroni killed": lambda _, server: server.signal("KILL", "patroni"),
    "Patroni frozen": lambda _, server: server.signal("STOP", "patroni"),
    "late fencing alerts everywhere and": _alert_late,
    "etcd frozen everywhere and": _freeze_etcd,
    "etcd's ports blocked": lambda _, server: _block(server, "etcd"),
    "Patroni's port blocked": lambda _, server: _block(server, "patroni"),
    "replication refused": _refuse_standbys,
    "one peer unreachable": _part_pair,
}


# --- recoveries; each yields whether it is under way ---


def _write_unacknowledged(server: Server) -> None:
    """Leave WAL on a primary that no standby receives.  The commit waits, and the client gives up."""
    server.query("insert into ballast select generate_series(1, 20000)", patience=1.5)


@contextmanager
def _switch(round: Round, target: Server) -> Iterator[None]:
    """Run a switchover in the background.  It may fail: a fault is about to strike."""
    cluster = round.db.cluster
    index = target.name.removeprefix("node")
    round.story.append(f"switchover to {target.name}")
    with cluster.home.start("postgresql.switch", cluster.name, round.db.id, f"--index={index}") as command:
        try:
            yield
        finally:
            command.kill()


@contextmanager
def _hold(server: Server, program: str) -> Iterator[bool]:
    """Pause a program as soon as it runs, so that it cannot finish before the second fault."""
    caught = happens(lambda: server.processes(program), within=20 * BUSY)
    try:
        yield caught and server.signal("STOP", program)
    finally:
        server.signal("CONT", program)


@contextmanager
def election(round: Round) -> Iterator[bool]:
    round.strike(round.chance.choice(["power cut", "cable pulled", "machine frozen"]), round.primary)
    # Any moment from the loss, through the fencing, to the promotion.
    moment = round.chance.uniform(1, 8)
    happens(lambda: any(server.is_primary() for server in round.standbys), within=moment)
    yield True


@contextmanager
def lone_promotion(round: Round) -> Iterator[bool]:
    """The election after a new primary has died with a timeline that no standby knows."""
    target = round.standbys[0]
    round.strike("replication refused", target)
    with _switch(round, target):
        promoted = happens(target.is_primary, within=10 * BUSY)
        _write_unacknowledged(target)
        round.strike("power cut", target)
    others = [round.primary, *round.standbys[1:]]
    happens(lambda: any(server.is_primary() for server in others), within=10)
    yield promoted


@contextmanager
def rewind(round: Round) -> Iterator[bool]:
    for standby in round.standbys:
        standby.filter(f"ip saddr {round.primary.address} tcp sport 5432 drop")
    _write_unacknowledged(round.primary)
    round.strike("power cut", round.primary)
    if not round.is_fenced:  # nothing else would switch it on
        happens(lambda: any(server.is_primary() for server in round.standbys), within=40)
        round.primary.victim.switch_on()
    with _hold(round.primary, "pg_rewind") as caught:
        yield caught


@contextmanager
def base_backup(round: Round) -> Iterator[bool]:
    standby = round.standbys[0]
    standby.machine.said(f"cd /var/lib/postgresql/[0-9]* && mv {round.db.id} gone && rm -rf gone")
    round.story.append(f"data deleted on {standby.name}")
    standby.signal("QUIT", "postgres")
    with _hold(standby, "pg_basebackup") as caught:
        yield caught


@contextmanager
def switchover(round: Round) -> Iterator[bool]:
    postmaster = round.primary.processes("postgres")
    with _switch(round, round.standbys[0]):
        yield happens(lambda: round.primary.processes("postgres") != postmaster, within=10 * BUSY)


RECOVERIES = (lone_promotion, election, rewind, base_backup, switchover)
