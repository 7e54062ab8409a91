"""A cluster as the user asks for it (Specification), its durable state, and the checks of both."""

# ruff: noqa: RUF009  # option() is a field()

import re
from collections.abc import Mapping
from dataclasses import MISSING, dataclass, field, replace
from itertools import count, islice
from typing import Any, Final, Literal, get_args

from .. import limits
from ..errors import Problem, UsageError, named, shown
from . import application, database, proxy, redis, streams, volume
from . import link as links
from . import quorum_device as devices
from .alerts import Alert
from .alerts import problems as alert_problems
from .application import CLUSTER, Application
from .backup import Backup, Restore
from .backup import problems as backup_problems
from .database import Database
from .dns import Dns
from .dns import problems as dns_problems
from .ec2 import EC2_OPTIONS, Ec2Options, ec2_problems
from .env_files import EnvFiles
from .host import AdhocOptions, Host, adhoc_problems
from .names import is_host, is_new_user
from .node import node_name
from .operators import Operator, public_key
from .operators import problems as operator_problems
from .options import Option, declared, option, value_problems
from .redis import Redis
from .relations import set_problems
from .release import Release
from .service import Service, ip_of
from .service_checks import AUTO
from .software import Need, Software
from .software import problems as software_problems
from .types import type_problems
from .volume import Volume

ProviderName = Literal["local", "ec2", "adhoc"]
PROVIDERS: tuple[ProviderName, ...] = get_args(ProviderName)
# Debian's numbers for its releases, by their names.
RELEASES = {"trixie": "13", "bookworm": "12"}
SUITES = tuple(RELEASES)
PROFILES = ("lan", "cloud")

# A name becomes part of a host name (RFC 1123), of corosync's cluster_name and of a Puppet certname; with
# underscores for dashes it is the Puppet environment.
_NAME = re.compile(r"[a-z]([a-z0-9-]{0,29}[a-z0-9])?")
# votequorum and Pacemaker are not tested by their makers above 32 full members.
MAX_SIZE = 32
DEFAULT_SIZE = 3
# The nodes with a replica of the volumes and of each Redis: a majority outlasts the loss of one.
REPLICAS = 3
# The limit of nodes: local ones have addresses in a network of 254.
MAX_INDEX = 239

# The word that stands for "this machine" as a Puppet master.
THIS_MACHINE = "localhost"


def _is_url(text: str) -> bool:
    """Whether a node can download from that URL."""
    return bool(re.fullmatch(r"(https?|puppet|file)://\S{1,2000}", text)) and limits.is_line(text)


@dataclass(frozen=True, kw_only=True)
class Specification:
    """What the user asks for.

    An option is declared here, or on Ec2Options, and nowhere else: the flags of the tasks, the keywords of
    the library, `cluster.show` and the reference follow.  See Option for the details.  The other fields:

    name       tells clusters apart, `[a-z][a-z0-9-]*`, at most 31 characters
    adhoc      the hosts of a cluster of existing hosts
    types      the nodes' types, by index; missing ones are `default`
    databases  its PostgreSQL servers
    volumes    the folders that its services share
    redis      its Redis servers
    backup     where and how all its data and secrets are backed up
    dns        the provider at which it keeps the records of its domains
    software   the packages, users, files and Puppet code of its nodes
    operators  whose keys its machines accept
    alerts     the receivers of its alerts
    heartbeat  the name of the secret with a URL that the cluster requests each minute
    applications  the owners of the entries that are not in the cluster's own file
    allowed    each id, or ID/DATABASE, with another owner that may use it
    """

    name: str
    size: int = option(
        MISSING,
        f"the number of nodes, 1 to {MAX_SIZE}",
        unset=f"{DEFAULT_SIZE}; an existing cluster keeps its number",
        label="size",
        tasks=("up", "cluster.create", "local.create"),
        in_place=True,
        valid=lambda size: 1 <= size <= MAX_SIZE,
        expected=f"a number of nodes from 1 to {MAX_SIZE}",
    )
    provider: ProviderName = option(
        "local",
        "local or ec2; for existing hosts use adhoc.create",
        label="provider",
        tasks=("up", "cluster.create"),
        choices=PROVIDERS,
    )
    suite: str = option(
        "trixie",
        f"the Debian release of the machines: {' or '.join(SUITES)}",
        label="Debian",
        tasks=("up", "cluster.create", "local.create"),
        choices=SUITES,
    )
    puppet_master: str = option(
        "",
        f"your own Puppet master: a host, or '{THIS_MACHINE}'",
        unset="a separate machine",
        label="Puppet master",
        valid=is_host,
        expected="a host name or an IP address, for example 'puppet.example.edu'",
    )
    profile: str = option(
        "lan",
        "how soon a silent node counts as lost: 'lan' (sooner) or 'cloud' (later)",
        unset="lan; on EC2 and your own hosts, cloud",
        label="timing",
        in_place=True,
        choices=PROFILES,
    )
    user: str = option(
        "admin",
        "the administrator on the nodes, who may use sudo without a password",
        tasks=(),
        valid=is_new_user,
        expected="the name of a Linux account, for example 'admin'",
    )
    sirikata_url: str = option(
        "",
        "the URL from which the nodes download the Sirikata archive",
        command="fab sirikata.sync {name} ARCHIVE",
        valid=_is_url,
        expected="an http, https or file address",
    )
    sirikata_sha256: str = option(
        "",
        "the SHA-256 checksum of the archive at --sirikata-url",
        command="fab sirikata.sync {name} ARCHIVE",
        pattern=r"[0-9a-f]{64}",
        expected="64 hexadecimal digits, as sha256sum prints them",
    )
    fencing: bool = option(
        True,
        "power off a lost node before its services move, if the provider can",
        tasks=(),
        command="fab fencing.on {name}, or fab fencing.off {name}",
    )
    quorum_device: str = option(
        "",
        "the host of the quorum device, or 'own' for the machine of the Puppet master",
        tasks=(),
        command="fab quorum.device {name} --host=HOST",
        valid=devices.is_valid,
        expected=devices.EXPECTED,
    )
    link: str = option(
        "",
        "a second network between the nodes, in case the first fails: 10.0.4.0/24, 'own' to create one"
        " (local clusters only), or 'off'",
        tasks=("up",),
        off=links.OFF,
        in_place=True,
        valid=links.is_valid,
        expected=links.EXPECTED,
    )
    outbound: bool = option(
        False,
        "let local nodes connect to other systems through this host, with NAT and DNS",
        provider="local",
        in_place=True,
    )
    # None is not stated: a new cluster then gets True, and an existing one keeps its value.
    firewall: bool | None = option(
        False,
        "close the ports of the cluster and its services on your own hosts, except those that they offer",
        unset="on for a new cluster",
        provider="adhoc",
        tasks=("up",),
        in_place=True,
        pinned=True,
    )
    # None, the value of a new cluster, closes them.
    close_ports: bool | None = option(
        False,
        "let the firewall close the ports of services, so that visitors have to use the proxy",
        unset="on for a new cluster",
        provider="adhoc",
        tasks=("up",),
        in_place=True,
        pinned=True,
    )
    metrics: bool = option(
        False,
        "run Prometheus exporters for the nodes, the cluster and its databases",
        tasks=("up",),
        in_place=True,
    )
    metrics_clients: tuple[str, ...] = option(
        (),
        "the networks that may read the metrics, in addition to the nodes",
        unset="none on your own hosts, and otherwise any",
        tasks=(),
        in_place=True,
        valid=proxy.is_network,
        expected="a network such as 203.0.113.7/32",
    )
    proxy_address: str = option(
        "",
        "a floating IP address that moves to a node with a working proxy: an unused address, 'auto', or"
        " 'none'",
        unset="auto on local clusters, else none",
        tasks=("up",),
        in_place=True,
        valid=proxy.is_proxy_address,
        expected="an IP address, auto or none",
    )
    load_balancer: bool = option(
        False,
        "state that a load balancer keeps clients away from a lost node, for `plan` and the status",
        tasks=("up",),
        in_place=True,
    )
    trusted_proxies: tuple[str, ...] = option(
        (),
        "the networks of a CDN or a balancer that names each client in X-Forwarded-For, or, as"
        " proxy-protocol:NETWORK, by the PROXY protocol",
        tasks=(),
        in_place=True,
        valid=proxy.is_trusted_proxy,
        expected=proxy.EXPECTED_TRUSTED,
    )
    acme: str = option(
        "",
        "order certificates for the domains, which accepts the terms of the authority: 'letsencrypt',"
        " 'letsencrypt-staging', the URL of a directory, or 'off'",
        unset="the cluster's own authority signs them",
        tasks=("up",),
        off="off",
        in_place=True,
        valid=proxy.is_acme,
        expected=proxy.EXPECTED_ACME,
    )
    acme_root: str = option(
        "",
        "the secret with the certificate that verifies a private ACME directory",
        tasks=(),
        in_place=True,
        pattern=proxy.SECRET_NAME,
        expected="the name of a secret, such as ACME_ROOT",
        secret=True,
    )
    acme_check: bool = option(
        True,
        "order a certificate only if the Puppet master reaches the cluster by that name",
        tasks=(),
        in_place=True,
    )
    certificates: tuple[str, ...] = option(
        (),
        "the secrets that contain your own certificates, each with its chain and its private key",
        tasks=(),
        in_place=True,
        pattern=proxy.SECRET_NAME,
        expected="the name of a secret, such as SHOP_CERTIFICATE",
        secret=True,
    )
    ec2: Ec2Options = field(default_factory=Ec2Options)
    adhoc: AdhocOptions = field(default_factory=AdhocOptions)
    types: tuple[str, ...] = ()
    services: tuple[Service, ...] = ()
    databases: tuple[Database, ...] = ()
    volumes: tuple[Volume, ...] = ()
    redis: tuple[Redis, ...] = ()
    backup: Backup = field(default_factory=Backup)
    dns: Dns = field(default_factory=Dns)
    software: Software = field(default_factory=Software)
    operators: tuple[Operator, ...] = ()
    alerts: tuple[Alert, ...] = ()
    heartbeat: str = ""
    applications: tuple[Application, ...] = ()
    allowed: tuple[tuple[str, str], ...] = ()


_GENERAL_OPTIONS: Final = declared(Specification)
# Every option of a cluster, by key.
CLUSTER_OPTIONS: Final[Mapping[str, Option]] = {
    declaration.key: declaration for declaration in (*_GENERAL_OPTIONS, *EC2_OPTIONS)
}


@dataclass(frozen=True, kw_only=True)
class DurableState:
    """What this tool chose or remembers, and needs to rebuild the same cluster.  No option sets it.

    uid      four hexadecimal digits, made at creation: tells two clusters of one name on one host apart
    removed  the indexes of nodes that were removed, which no other node gets
    sirikata_before_url, sirikata_before_sha256  the previous release of Sirikata, for a rollback
    releases  those of all services with a source, oldest first
    revoked  the public keys of former operators, which no machine may accept
    proxy_ip  the address that the proxy has; empty if it has none
    replica_indexes  the nodes that have the replicas of volumes and Redis, unless those are the first ones
    restore  how it was made from backups; None if it was not
    private_files  the service's id and the path in its source of each `secrets-file` and `env-file`
    private_names  the last parts of the paths of all such files so far, in a source or not
    env_files  those of the services that have some
    shared_needs  the packages and users of applications that the cluster's own file has too
    left_folders  the node's index and the path of each data folder that a removed service has left behind
    kept_stopped  the ids of the services that the user had stopped, until new machines have them
    """

    uid: str
    removed: tuple[int, ...] = ()
    sirikata_before_url: str = ""
    sirikata_before_sha256: str = ""
    releases: tuple[Release, ...] = ()
    revoked: tuple[str, ...] = ()
    proxy_ip: str = ""
    replica_indexes: tuple[int, ...] = ()
    restore: Restore | None = None
    private_files: tuple[tuple[str, str], ...] = ()
    private_names: tuple[str, ...] = ()
    env_files: tuple[EnvFiles, ...] = ()
    shared_needs: tuple[Need, ...] = ()
    left_folders: tuple[tuple[int, str], ...] = ()
    kept_stopped: tuple[str, ...] = ()


@dataclass(frozen=True, kw_only=True)
class ClusterSpec(DurableState, Specification):
    """A Specification with its DurableState.

    They are saved as one document, because they change together: removing a node changes `size` and
    `removed`, and either change alone would name other nodes.
    """

    @property
    def id(self) -> str:
        """A unique name on this host or account, for example `demo-3f2a`."""
        return f"{self.name}-{self.uid}"

    @property
    def environment(self) -> str:
        """The Puppet environment; environments allow no dash (puppet.com, "Creating environments")."""
        return self.name.replace("-", "_")

    @property
    def indexes(self) -> tuple[int, ...]:
        """The indexes of its nodes, in order: from 0 on, without those of removed nodes."""
        usable = (index for index in count() if index not in self.removed)
        return tuple(islice(usable, max(0, self.size)))

    @property
    def node_names(self) -> list[str]:
        """The host names of its nodes, by index."""
        return [node_name(index) for index in self.indexes]

    @property
    def hosts(self) -> dict[int, Host]:
        """The hosts of an ad-hoc cluster, by the index of the node that each is."""
        return dict(zip(self.indexes, self.adhoc.hosts, strict=False))

    @property
    def own_master(self) -> bool:
        """Whether the Puppet master is a machine of the cluster's own."""
        return not self.puppet_master

    @property
    def database_ids(self) -> list[str]:
        return [server.id for server in self.databases]

    @property
    def ids(self) -> list[str]:
        """The ids of its services, databases and Redis servers."""
        return [*(service.id for service in self.services), *self.database_ids, *self.redis_ids]

    @property
    def own_needs(self) -> list[Need]:
        """The packages, users and classes that it has not only for applications."""
        claimed = {need for owner in self.applications for need in owner.needs}
        return [need for need in self.software.needs if need not in claimed or need in self.shared_needs]

    @property
    def addresses(self) -> set[str]:
        """The IP addresses that follow its services, its databases and its proxy."""
        addresses = [self.proxy_ip, *(service.address for service in self.services)]
        addresses += [server.ip for server in self.databases]
        return {ip_of(address) for address in addresses if address}

    @property
    def proxied_databases(self) -> list[Database]:
        """The databases without an address, whose primary each node's proxy finds."""
        return [server for server in self.databases if not server.ip]

    @property
    def proxied_servers(self) -> list[Database | Redis]:
        """Those databases and each Redis."""
        return [*self.proxied_databases, *self.redis]

    @property
    def redis_ids(self) -> list[str]:
        return [server.id for server in self.redis]

    @property
    def proxies_tcp(self) -> bool:
        """Whether the proxy carries other connections than those of HTTP."""
        return bool(self.proxied_servers or streams.of(self.services))

    @property
    def holders(self) -> tuple[int, ...]:
        """The index of the node with each replica of volumes and Redis, in the order of the replicas."""
        if not (self.volumes or self.redis):
            return ()
        return self.replica_indexes or self.indexes[:REPLICAS]

    @property
    def holder_names(self) -> list[str]:
        return [node_name(index) for index in self.holders]

    @property
    def writes_dns(self) -> bool:
        """Whether it changes its zone.  A local rehearsal does not, nor a copy without its own backups."""
        is_copy = self.restore and self.restore.read_only and not self.writable(self.backup.to)
        return bool(self.dns) and self.provider != "local" and not is_copy

    def writable(self, place: str) -> str:
        """That place of backups; empty if this cluster only reads it."""
        return "" if self.restore and place in self.restore.read_only else place

    @property
    def held_services(self) -> tuple[str, ...]:
        """The ids of the services that are configured as stopped, and that only start by name."""
        of_copy = self.restore.held_jobs if self.restore else ()
        return (*of_copy, *self.kept_stopped)

    @property
    def holds_heartbeat(self) -> bool:
        """Whether this is a restored copy whose heartbeat the user has yet to start."""
        return bool(self.heartbeat and self.restore and self.restore.holds_heartbeat)

    def source(self, repository: str) -> str:
        """The place from which `up --restore` has yet to restore the repository of that name, if any."""
        return dict(self.restore.sources).get(repository, "") if self.restore else ""

    def application(self, name: str) -> Application | None:
        """The application of that name, or None."""
        return next((owner for owner in self.applications if owner.name == name), None)

    def owner(self, entry_id: str) -> str:
        """The name of the application that has a service, a database or a Redis; or else CLUSTER."""
        return next((owner.name for owner in self.applications if entry_id in owner.ids), CLUSTER)

    def volume_owner(self, name: str) -> str:
        """The name of the application that has a volume; or else CLUSTER."""
        return next((owner.name for owner in self.applications if name in owner.volumes), CLUSTER)

    def volume(self, name: str) -> Volume | None:
        """The volume of that name, or None."""
        return next((volume for volume in self.volumes if volume.name == name), None)

    def redis_server(self, redis_id: str) -> Redis | None:
        """The Redis of that id, or None."""
        return next((server for server in self.redis if server.id == redis_id), None)

    def database(self, database_id: str) -> Database | None:
        """The database of that id, or None."""
        return next((server for server in self.databases if server.id == database_id), None)

    def service(self, service_id: str) -> Service | None:
        """The service of that id, or None."""
        return next((service for service in self.services if service.id == service_id), None)


def new_spec(
    name: str, provider: ProviderName = "local", *, size: int = DEFAULT_SIZE, **options: Any
) -> ClusterSpec:
    """A specification to create a cluster from, with its provider's timing.

    Options that are None or empty text take their defaults.
    """
    stated = {key: value for key, value in options.items() if is_stated(value)}
    for declaration in _GENERAL_OPTIONS:
        if stated.get(declaration.name) == declaration.off:
            del stated[declaration.name]
    if provider in ("ec2", "adhoc"):
        # Virtual machines, as most rented hosts are, may pause for a moment without being dead.
        stated.setdefault("profile", "cloud")
    if provider == "adhoc":
        stated.setdefault("firewall", None)
        stated.setdefault("close_ports", None)
    return ClusterSpec(name=name, uid="0000", provider=provider, size=size, **stated)


def is_stated(value: object) -> bool:
    """Whether a caller has set an option by this value.  False and 0 are values."""
    return value not in (None, "", [])


def name_problems(name: str) -> list[Problem]:
    """Why a cluster cannot have that name; empty if it can."""
    if _NAME.fullmatch(name):
        return []
    text = (
        f"the cluster name {shown(name)} is not valid: use lower-case letters, digits and dashes, start "
        "with a letter, do not end with a dash, at most 31 characters, for example 'web-1'"
    )
    return [Problem("", "name", text)]


def require_valid(spec: ClusterSpec) -> None:
    """Raise UsageError with every problem of a specification."""
    if problems := validate(spec):
        raise UsageError(problems)


def validate(spec: ClusterSpec) -> list[Problem]:
    """Every problem of a specification."""
    problems = name_problems(spec.name)
    problems += value_problems(spec, _GENERAL_OPTIONS)
    if spec.sirikata_url and not spec.sirikata_sha256:
        problems.append(_checksum_needed("sirikata_url", "sirikata_sha256"))
    problems += _proxy_problems(spec)
    problems += _state_problems(spec)

    # The remaining checks need a valid size.
    spec = replace(spec, size=min(max(spec.size, 1), MAX_SIZE))
    if spec.indexes[-1] > MAX_INDEX:
        text = (
            f"the cluster has had {MAX_INDEX + 1} nodes, and names of removed nodes are never used again."
            f" Export its services (fab service.export {spec.name}), and create a new cluster"
        )
        problems.append(Problem("", "size", text))
    problems += type_problems(spec.types, spec.indexes)
    problems += set_problems(spec.services, spec.indexes, databases=spec.database_ids)
    problems += database.problems(spec.databases, {service.id for service in spec.services})
    problems += storage_problems(spec)
    problems += backup_problems(spec.backup)
    problems += dns_problems(spec.dns)
    problems += software_problems(spec.software)
    problems += operator_problems(spec.operators)
    problems += alert_problems(spec.alerts, spec.heartbeat)
    problems += application.problems(spec.applications, spec.allowed)

    if spec.provider == "adhoc":
        problems += adhoc_problems(spec.adhoc, spec.size)
        problems += own_master_problems(spec)
    if spec.provider == "ec2":
        problems += ec2_problems(spec.ec2)
    return problems


def storage_problems(spec: ClusterSpec) -> list[Problem]:
    """The problems of volumes and Redis, and of the services that name them."""
    other_ids = [*(service.id for service in spec.services), *spec.database_ids]
    problems = [*volume.problems(spec.volumes), *redis.problems(spec.redis, other_ids)]
    problems += volume.unknown_problems(spec.services, spec.volumes)
    problems += redis.unknown_problems(spec.services, spec.redis)
    problems += streams.server_problems(spec.services, [*spec.databases, *spec.redis])
    if len(spec.holders) == REPLICAS - 1:
        text = (
            f"{'volumes' if spec.volumes else 'Redis'} cannot run on 2 nodes: when they lose each other,"
            " neither has a majority, so writes would stop or diverge. Use 3 nodes, or 1 without protection"
        )
        problems.append(Problem("", "size", text))
    if not set(spec.holders) <= set(spec.indexes):
        problems.append(_expected("replica_indexes", "indexes of its nodes", spec.replica_indexes))
    return problems


def own_master_problems(spec: Specification) -> list[Problem]:
    """The problems of an ad-hoc cluster's Puppet master, which its hosts find by its name alone."""
    if spec.puppet_master != THIS_MACHINE:
        return []
    if THIS_MACHINE in [host.host for host in spec.adhoc.hosts]:
        remedy = "use the name or address by which the others reach it"
        return [Problem(THIS_MACHINE, "host", f"'localhost' means the local host on every host: {remedy}")]
    text = (
        f"{named('puppet_master')} cannot be 'localhost' in a cluster of your own hosts: use the name by"
        " which the hosts reach this machine"
    )
    return [Problem("", "puppet_master", text)]


def _proxy_problems(spec: ClusterSpec) -> list[Problem]:
    problems = []
    if spec.acme_root and not spec.acme:
        problems.append(Problem("", "acme_root", f"{named('acme_root')} needs {named('acme')}"))
    if not spec.acme_check and not spec.acme:
        problems.append(Problem("", "acme_check", f"{named('acme_check')} needs {named('acme')}"))
    if spec.provider == "adhoc" and spec.proxy_address == AUTO:
        text = "must be an IP address on your own hosts, since only you know which addresses are unused"
        problems.append(Problem("", "proxy_address", f"{named('proxy_address')} {text}"))
    owners: tuple[Service | Database, ...] = (*spec.services, *spec.databases)
    for owner in owners:
        ip = ip_of(owner.address)
        if ip not in ("", AUTO) and ip in (ip_of(spec.proxy_address), ip_of(spec.proxy_ip)):
            text = f"{named('address')} {ip} belongs to the proxy: choose another one"
            problems.append(Problem(owner.id, "address", text))
    return problems


def _state_problems(state: DurableState) -> list[Problem]:
    """The problems of a state that was edited by hand or damaged."""
    problems = []
    if not all(type(index) is int and index >= 0 for index in state.removed):
        problems.append(_expected("removed", "the indexes of nodes, from 0", state.removed))
    if not all(key and public_key(key) == key for key in state.revoked):
        problems.append(_expected("revoked", "public SSH keys", state.revoked))
    if not re.fullmatch(r"[0-9a-f]{4}", state.uid):
        problems.append(_expected("uid", "four hexadecimal digits", state.uid))

    url = replace(CLUSTER_OPTIONS["sirikata_url"], name="sirikata_before_url")
    checksum = replace(CLUSTER_OPTIONS["sirikata_sha256"], name="sirikata_before_sha256")
    problems += value_problems(state, [url, checksum])
    if state.sirikata_before_url and not state.sirikata_before_sha256:
        problems.append(_checksum_needed(url.name, checksum.name))
    return problems


def _checksum_needed(url_field: str, checksum_field: str) -> Problem:
    text = f"{named(url_field)} needs {named(checksum_field)}. To print it: sha256sum ARCHIVE"
    return Problem("", checksum_field, text)


def _expected(field_name: str, wanted: str, given: object) -> Problem:
    return Problem("", field_name, f"{named(field_name)} must be {wanted}, got {shown(given)}")
