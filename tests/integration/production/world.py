"""Three rented hosts, the services of the internet that they use, and the owner of the application."""

import json
import os
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from tests.nameserver import NameServer, name_server
from tests.receivers import webhook

from ..lab import SUDO, Cluster, call, eventually
from ..minio import Minio, Moto, minio
from ..pebble import pebble
from ..programs import require
from ..registry import Registry, base_layer, layer, registry
from ..rig import Rig, rig
from ..stores import Stores
from ..test_rented import HOSTS, documented_ports, documented_ranges
from ..visitor import visitor
from . import leaks
from .customer import DOMAIN, Customer

PROJECT = Path(__file__).with_name("orders")
NAME = "orders"
NODES = {f"node{index}": host for index, host in enumerate(HOSTS)}
_CONFINED = {
    "reaches": ["queue"],
    "internal": True,
    "read-only": True,
    "cap-drop": ["ALL"],
    "cap-add": ["CHOWN"],
    "no-new-privileges": True,
}


@dataclass
class World:
    """`site` has the owner's cluster file and commands.  `printed` has the output of each `up`."""

    hosts: Rig
    site: Stores
    images: Registry
    bucket: Minio
    zone: NameServer
    customer: Customer
    printed: list[str] = field(default_factory=list)

    def up(self) -> None:
        done = self.site.up()
        self.printed.append(done.out + done.err)
        print(done)

    def published(self) -> set[str]:
        """The nodes in the records of the domain; other addresses as they are."""
        nodes = {self.hosts.hosts[host].address: node for node, host in NODES.items()}
        return {nodes.get(address, address) for address in self.zone.values(DOMAIN)}

    def await_records(self, *nodes: str, within: float = 120) -> None:
        eventually(lambda: self.published() == set(nodes), within=within, what=f"DNS names {nodes}")

    def await_whole(self) -> Any:
        """Wait until the cluster could lose any host.  Returns the status."""
        cluster = self.site.cluster
        self.await_records(*NODES)
        try:
            eventually(
                lambda: cluster.fab("cluster.status", "--check").exit == 0, within=90, what="all is well"
            )
        except AssertionError as error:
            raise AssertionError(f"{error}\n{cluster.fab('cluster.status')}") from error
        return cluster.status()

    def database_primary(self) -> str:
        return json.loads(self.site.cluster.ok("postgresql.status", "db", "--json").out)["primary"]

    def gather_on(self, node: str) -> None:
        """Make a node PostgreSQL's primary, and the holder of the disk."""
        cluster = self.site.cluster
        index = node.removeprefix("node")
        if self.database_primary() != node:
            cluster.ok("postgresql.switch", "db", f"--index={index}")
        cluster.ok("service.move", "archive", index)
        self.await_whole()

    def deploy(self, version: str) -> None:
        push(self.images, version)
        self.up()

    def leaked(self) -> list[str]:
        """A sentence for each secret of marked_world() that is where the manual does not have it."""
        texts = {"the output of up": "".join(self.printed)}
        for name in self.bucket.names():
            with suppress(self.bucket.client.exceptions.NoSuchKey):  # the lock of an hourly backup
                texts[f"the backup {name}"] = self.bucket.read(name).decode("latin-1")
        return leaks.search(self.site, texts)

    def lose_everything(self, home: Path) -> None:
        """The owner keeps only the cluster file and the keys of the backups, and gets new hosts."""
        self.hosts.reinstall(*HOSTS)
        _trust(self.images, self.hosts)
        self.hosts.know(*HOSTS)
        shutil.rmtree(self.site.folder / ".cluster-secrets")
        heir = self.hosts.owner(home)
        heir.environment |= self.bucket.environment
        self.site.cluster = Cluster(heir, NAME)


def install_servers() -> None:
    """Install Debian's packages for the hosts' internet, if this host lacks them."""
    for program in ("docker-registry", "skopeo", "pebble", "/usr/sbin/unbound"):
        require(program, Path(program).name)


def push(images: Registry, version: str) -> None:
    """Move the tag of the application's image to that version."""
    code = layer({"app.py": (PROJECT / "app.py").read_bytes(), "VERSION": version.encode()})
    images.push(NAME, [base_layer(), code], Entrypoint=["python3", "/app.py"], ExposedPorts={"8000/tcp": {}})


def connect(hosts: Rig, *addresses: str) -> None:
    """Route between the hosts, and to those addresses of this machine.  The router outlives their reboots."""
    ports = [f"{protocol} dport {port}" for protocol, port in documented_ports()]
    ports += [f"tcp dport {numbers}" for numbers in documented_ranges()]
    hosts.route(*ports, internet=f"{{ {', '.join(addresses)} }}")
    router = [*SUDO, "ip", "-netns", f"sirikata-{hosts.hosts[HOSTS[0]].cluster}"]
    for address in addresses:
        done = call([*router, "route", "add", address, "via", hosts.gate])
        assert done.exit == 0, done


def _trust(images: Registry, hosts: Rig) -> None:
    """The hosts know the registry's authority, as they know that of a public one."""
    [authority] = images.trust
    certificate = Path(authority["source"]).read_bytes()
    for host in HOSTS:
        assert hosts[host].sudo(f"install -D -m 644 /dev/stdin {authority['path']}", certificate).exit == 0


def _converted(hosts: Rig, folder: Path, images: Registry) -> Stores:
    """The file that `init` writes, with a smaller disk, and keys for the hosts and the registry."""
    project = shutil.copytree(PROJECT, folder / NAME)
    home = hosts.owner(folder / "home")
    home.environment |= {"REGISTRY_HOST": images.host, "REGISTRY_LOGIN": images.login}
    print(home.ok("init", f"--compose={project}/compose.yaml", f"--file={project}/cluster.yaml"))

    document = yaml.safe_load((project / "cluster.yaml").read_text())
    del document["outbound"]
    document["hosts"] = [f"debian@{host}" for host in HOSTS]
    document["volumes"]["archive"]["disk"] = "100M"
    for service in ("web", "archive"):
        document["services"][service]["registry-login"] = {images.host: "REGISTRY_LOGIN"}
    machines = {node: hosts[host] for node, host in NODES.items()}
    return Stores(Cluster(home, NAME), project, document, machines)


@contextmanager
def world(folder: Path, suite: str) -> Iterator[World]:
    """All of them, after the first `up`."""
    with empty_world(folder, suite) as made:
        made.up()
        yield made


@contextmanager
def marked_world(folder: Path, suite: str) -> Iterator[World]:
    """All of them before the first `up`, with marked secrets and a confined archive."""
    with empty_world(folder, suite) as made, webhook(made.hosts.gate) as receiver:
        leaks.plant(made.site, f"http://{made.hosts.gate}:{receiver.port}")
        made.site.document["services"]["archive"] |= _CONFINED
        yield made


@contextmanager
def empty_world(folder: Path, suite: str) -> Iterator[World]:
    """All of them, before the first `up`."""
    install_servers()
    with ExitStack() as stack:
        bucket = stack.enter_context(minio(folder / "s3", Moto))
        images = stack.enter_context(registry(folder / "registry"))
        with ThreadPoolExecutor() as pool:
            pushed = pool.submit(push, images, "first")
            wanted = [{"name": host, "rented": True, "suite": suite} for host in HOSTS]
            hosts = stack.enter_context(rig(f"production-{os.getpid()}", folder / "person", *wanted))
            pushed.result()

        connect(hosts, bucket.address, images.address)
        _trust(images, hosts)
        hosts.know(*HOSTS)

        zone = stack.enter_context(name_server(folder, hosts.gate))
        acme = stack.enter_context(pebble(folder, hosts.gate, zone.server, lifetime=90 * 86400))
        guest = stack.enter_context(visitor(folder, zone))
        guest.trust(acme.authority)

        site = _converted(hosts, folder, images)
        site.document |= yaml.safe_load(zone.line)
        site.document |= {"acme": acme.directory, "acme-root": "ACME_ROOT", "backup": bucket.backup}
        site.cluster.home.environment |= {"DNS_TOKEN": zone.token(), "ACME_ROOT": acme.root}
        site.cluster.home.environment |= bucket.environment
        yield World(hosts, site, images, bucket, zone, Customer(guest))
