"""A cluster with a volume or a Redis, and services on every node that log what these have acknowledged."""

import json
import os
import shlex
import shutil
import time
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from itertools import pairwise, product
from pathlib import Path
from typing import Any

import yaml

from fabfile.node.shared.contract import GLUSTER_PORT

from ..campaign.faults import KINDS, Victim
from .lab import SUDO, Cluster, Done, Home, Machine, call, eventually
from .web import node_addresses

FAULTS = {kind.name: kind for kind in KINDS if kind.name in ("machine frozen", "cable pulled", "power cut")}
MEDIA = "/var/lib/sirikata-volumes/mount/volumes/media/files"
BRICK = "/var/lib/sirikata-volumes/brick"
# All at once, as a disk is lost: the node keeps writing its generation into that folder.
LOSE_REPLICA = (
    f"systemctl stop sirikata-volumes-brick; mv {BRICK} {BRICK}.lost; mkdir {BRICK}; rm -r {BRICK}.lost"
)

_LOGS = "/var/lib/sirikata-cluster/work"
LEDGERS = Path(__file__).with_name("ledgers")
_LEDGER = {"source": "./ledgers", "user": "shop", "copies": "all"}
FILES = {**_LEDGER, "command": "/usr/bin/python3 files.py NODE media WORKDIR", "volumes": ["media:./media"]}
KEYS = {**_LEDGER, "command": "/usr/bin/python3 keys.py WORKDIR", "redis": "queue"}


@dataclass
class Stores:
    """`document` is the cluster file.  `kept` has the logs of machines that have been removed."""

    cluster: Cluster
    folder: Path
    document: dict[str, Any]
    machines: dict[str, Machine] = field(default_factory=dict)
    kept: dict[str, set[str]] = field(default_factory=dict)

    def fab(self, task: str, *options: str, home: Home | None = None) -> Done:
        file = self.folder / "cluster.yaml"
        file.write_text(yaml.safe_dump(self.document))
        return (home or self.cluster.home).fab(task, f"--file={file}", *options, timeout=3000)

    def up(self, *options: str, home: Home | None = None) -> Done:
        done = self.fab("up", *options, home=home)
        assert done.exit == 0, done
        return done

    def steps(self) -> list[Any]:
        done = self.fab("plan", "--json")
        assert done.exit == 0, done
        return json.loads(done.out)["steps"]

    @property
    def nodes(self) -> list[str]:
        spec = self.cluster.spec()
        indexes = [
            index for index in range(spec["size"] + len(spec["removed"])) if index not in spec["removed"]
        ]
        return [f"node{index}" for index in indexes]

    def machine(self, node: str) -> Machine:
        return self.machines.get(node) or self.cluster.machine(node)

    def others(self, node: str) -> list[str]:
        return [other for other in self.nodes if other != node]

    def victim(self, node: str) -> Victim:
        return Victim(self.machine(node).cluster_id, self.machine(node).name, ())

    @contextmanager
    def deaf(self, node: str, other: str) -> Iterator[None]:
        """The replica of one node gets nothing from another node, which has given it up in the block."""
        address = node_addresses(self.cluster)[self.nodes.index(other)]
        rule = f"ip saddr {address} tcp dport {GLUSTER_PORT} drop"
        chain = f"chain input {{ type filter hook input priority 0; {rule}; }}"
        nft = [*SUDO, "ip", "netns", "exec", f"sirikata-{self.cluster.id}.{node}", "nft"]

        def is_degraded() -> bool:
            return self.cluster.status()["volumes"][0]["state"] == "degraded"

        assert call([*nft, f"table ip deaf {{ {chain}; }}"]).exit == 0
        try:
            eventually(is_degraded, within=20, what=f"{other} gives up the replica of {node}")
            yield
        finally:
            assert call([*nft, "delete table ip deaf"]).exit == 0

    def run(self, service: str, command: str) -> Done:
        return self.cluster.fab("service.run", service, command)

    def log(self, node: str, name: str) -> list[list[str]]:
        """The words of each line; a power cut may have left half of a line, or NULs in its place."""
        text = self.machine(node).sudo(f"cat {_LOGS}/{name}").out
        rows = [line.rpartition("\0")[2].split() for line in text.splitlines()]
        return [row for row in rows if len(row) == len(rows[0])]

    def all_logs(self, name: str) -> list[list[str]]:
        """The lines that the nodes have now, and those that an earlier call has read."""
        lines = self.kept.setdefault(name, set())
        lines.update(" ".join(row) for node in self.nodes for row in self.log(node, name))
        return [line.split() for line in lines]

    @property
    def log_names(self) -> list[str]:
        logs = {"files": "counts", "keys": "keys"}
        return [name for service, name in logs.items() if service in self.document["services"]]

    def await_writes(self, nodes: Sequence[str]) -> None:
        """Wait until the services of those nodes have written again."""
        since = time.time()

        def has_written(node: str, name: str) -> bool:
            words = self.machine(node).sudo(f"tail -n1 {_LOGS}/{name}").out.split()
            return bool(words) and float(words[-1]) > since + 0.5

        for node, name in product(nodes, self.log_names):
            eventually(partial(has_written, node, name), within=24, what=f"{node} writes its {name}")

    def pause(self, name: str, nodes: Sequence[str], since: float) -> float:
        """The most seconds between two acknowledgements of a log on one of those nodes."""
        pauses = []
        for node in nodes:
            times = [float(row[-1]) for row in self.log(node, name)]
            pauses += [later - earlier for earlier, later in pairwise(times) if later > since]
        return max(pauses)

    def await_whole(self) -> Any:
        """Wait until all replicas are current, and every node writes.  Returns the status."""
        statuses = []

        def is_whole() -> bool:
            statuses.append(self.cluster.status())
            stores = [*statuses[-1]["volumes"], *statuses[-1]["redis"]]
            return all(store["state"] in ("protected", "unprotected") for store in stores)

        try:
            eventually(is_whole, within=30, what="all replicas are current")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.cluster.fab('cluster.status')}") from error
        self.await_writes(self.nodes)
        return statuses[-1]

    def require_all_files(self) -> int:
        """Assert that each replica has every acknowledged file on its disk.  Returns their number."""
        acknowledged = {(name, checksum) for name, checksum, _ in self.all_logs("files")}
        for node in self.await_whole()["volumes"][0]["replicas"]:
            listing = self.machine(node).said(
                f"cd {BRICK}/volumes/media/files && ls | grep ^node | xargs sha256sum"
            )
            present = {(line[66:], line[:64]) for line in listing.splitlines()}
            assert not acknowledged - present, f"{node} lacks {sorted(acknowledged - present)[:5]}"
        return len(acknowledged)

    def require_no_stale_read(self) -> int:
        """Assert that each read has seen the last acknowledged write.  Returns the number of reads."""
        counts = {node: self.log(node, "counts") for node in self.nodes}
        times = {node: [float(moment) for _, moment in rows] for node, rows in counts.items()}
        reads = [(reader, *row) for reader in self.nodes for row in self.log(reader, "reads")]
        for reader, began, writer, seen in reads:
            if earlier := bisect_left(times.get(writer, []), float(began)):
                latest = counts[writer][earlier - 1][0]
                assert int(seen) >= int(latest), (
                    f"{reader} has read {seen} of {writer} at {began}, not {latest}"
                )
        return len(reads)

    def require_corrected_servers(self) -> None:
        for node in self.nodes:
            memory = self.machine(node).said("cat /proc/$(pidof glusterfsd)/maps")
            assert "gluster-handles.so" in memory
            assert " rwx" not in memory
            healer = self.machine(node).said("cat /proc/$(pgrep --oldest --full 'heal[.]vol')/maps")
            assert "gluster-sources.so" in healer
            assert "gluster-zeros.so" in healer

    def primary(self) -> str:
        return self.await_whole()["redis"][0]["primary"]

    def lost_keys(self, since: float = 0) -> list[float]:
        """When each acknowledged write was sent that Redis lacks."""
        acknowledged = self.all_logs("keys")
        members = self.run("queue", "redis-cli smembers ledger")
        assert members.exit == 0, members
        present = set(members.out.split())
        assert present, members
        return sorted(
            float(sent) for entry, sent, _ in acknowledged if entry not in present and float(sent) > since
        )

    def require_all_keys(self) -> int:
        """Assert that Redis has every write that it has acknowledged.  Returns their number."""
        lost = self.lost_keys()
        assert not lost, f"{lost}\n{self.cluster.fab('service.logs', 'queue', '--lines=1000').out}"
        return len(self.kept["keys"])

    def redis_cli(self, node: str, *words: str) -> Done:
        """A command for the server of a node itself, with the rights of the cluster."""
        configuration = "/etc/sirikata-cluster/redis/queue/server.conf"
        password = f"$(grep -Po '^user cluster on >\\K\\S+' {configuration})"
        socket = f"$(sed -n 's/^unixsocket //p' {configuration})"
        client = f"REDISCLI_AUTH={password} redis-cli --user cluster -s {socket}"
        return self.machine(node).sudo(f"{client} {shlex.join(words)}")


def described(
    home: Home, folder: Path, *, volume: bool = False, redis: bool = False, rounds: int = 20, **keys: Any
) -> Stores:
    """The file of such a cluster, with more `keys`.  Each node makes a new file in that many `rounds`."""
    shutil.copytree(LEDGERS, folder / "ledgers")
    name = f"stores-{os.getpid()}"
    document: dict[str, Any] = {
        "name": name,
        "users": ["shop"],
        "packages": ["python3-redis"],
        "services": {},
    }
    if volume:
        document["volumes"] = {"media": {}}
        document["services"]["files"] = {**FILES, "env": {"ROUNDS": rounds}}
    if redis:
        document["services"] |= {"queue": {"redis": {}}, "keys": dict(KEYS)}
    return Stores(Cluster(home, name), folder, document | keys)


@contextmanager
def stores(home: Home, folder: Path, **options: Any) -> Iterator[Stores]:
    made = described(home, folder, **options)
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")
