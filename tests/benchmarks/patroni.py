"""PostgreSQL run by Patroni with etcd on nodes of ours, from Debian's packages: a peer to measure beside."""

from ..integration.database import Running
from ..integration.lab import Cluster, eventually
from ..integration.writer import Failed, Writer
from . import packages

NODES = ["node0", "node1", "node2"]
# Seconds.  Patroni accepts no lower values than the fastest: its manual, "Dynamic Configuration Settings".
# With a `primary_start_timeout` of 0, a standby takes over when PostgreSQL crashes.
SETTINGS = {
    "fastest": {"ttl": 20, "loop_wait": 1, "retry_timeout": 3, "primary_start_timeout": 0},
    "defaults": {"ttl": 30, "loop_wait": 10, "retry_timeout": 10, "primary_start_timeout": 300},
}

_ETCD = """\
ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://NODE:2380
ETCD_ADVERTISE_CLIENT_URLS=http://NODE:2379
ETCD_INITIAL_CLUSTER=node0=http://node0:2380,node1=http://node1:2380,node2=http://node2:2380
"""
# PostgreSQL's own timeouts are those of templates/postgresql/cluster.conf.j2.
_PATRONI = """\
scope: benchmark
name: NODE
etcd3:
  hosts: node0:2379,node1:2379,node2:2379
restapi:
  listen: 0.0.0.0:8008
  connect_address: NODE:8008
bootstrap:
  dcs:
    synchronous_mode: true
    synchronous_mode_strict: true
    postgresql:
      use_pg_rewind: true
      parameters:
        wal_receiver_timeout: 3s
        wal_sender_timeout: 3s
        wal_retrieve_retry_interval: 200ms
  initdb:
    - data-checksums
    - encoding: UTF8
postgresql:
  listen: 0.0.0.0:5432
  connect_address: NODE:5432
  data_dir: /var/lib/postgresql/17/patroni
  bin_dir: /usr/lib/postgresql/17/bin
  authentication:
    superuser: {username: postgres, password: benchmark}
    replication: {username: replicator, password: benchmark}
  pg_hba:
    - local all all trust
    - host all all samenet scram-sha-256
    - host replication all samenet scram-sha-256
"""


class Patroni(Running):
    """A database that Patroni runs, and the URL by which libpq finds its primary."""

    @property
    def primary(self) -> str:
        [name] = Writer(self.url).query("select pg_read_file('/etc/hostname')", patience=30)
        return name.strip()

    def whole(self) -> bool:
        """Whether the primary has both standbys, and Patroni knows which of them it may promote."""
        try:
            found = Writer(self.url).query("select 1 from pg_stat_replication where state = 'streaming'")
        except Failed:
            return False
        return len(found) == 2 and "Sync Standby" in self.control("list")

    def control(self, command: str) -> str:
        """What patronictl(1) prints on the first node on which it succeeds."""
        for node in NODES:
            done = self.cluster.machine(node).sudo(f"patronictl -c /etc/patroni/config.yml {command}")
            if done.exit == 0:
                return done.out
        return ""

    def configure(self, settings: str) -> None:
        """Use the settings of that name."""
        options = " ".join(f"--set {name}={value}" for name, value in SETTINGS[settings].items())
        assert self.control(f"edit-config --force {options}")


def start(cluster: Cluster) -> Patroni:
    """Run it instead of our cluster on these machines."""
    hosts = ",".join(f"{node['address']}:5432" for node in cluster.status()["nodes"])
    machines = [cluster.machine(node) for node in NODES]
    for each in machines:
        each.said("systemctl disable --now pacemaker corosync puppet")
        # Else the package would create a database of its own.
        each.said("mkdir -p /etc/postgresql-common/createcluster.d")
        each.said("echo create_main_cluster=false >/etc/postgresql-common/createcluster.d/patroni.conf")
    packages.install("postgresql-17 patroni python3-etcd etcd-server", cluster, range(len(NODES)))
    for each in machines:
        each.sudo("cat >/etc/default/etcd", stdin=_ETCD.replace("NODE", each.name).encode())
        each.sudo("cat >/etc/patroni/config.yml", stdin=_PATRONI.replace("NODE", each.name).encode())
        # The package has started an etcd of one member.
        each.said("systemctl stop etcd && rm -rf /var/lib/etcd/default")
        each.said("systemctl enable --now --no-block etcd patroni")
    # In a random order: the writer gives up before libpq would try the next one after a silent host.
    options = "target_session_attrs=read-write&load_balance_hosts=random"
    found = Patroni(cluster, f"postgresql://postgres:benchmark@{hosts}/postgres?{options}")
    eventually(found.whole, within=60, what="Patroni runs with all copies")
    return found
