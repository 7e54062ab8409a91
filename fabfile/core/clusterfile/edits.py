"""The edits that turn an existing cluster into that of a file; or why they are refused."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ...node.shared.contract import SERVED_ARCHIVES
from .. import firewall
from ..ec2 import account
from ..errors import Problem, named, shown
from ..postgresql import options as database_options
from ..postgresql.repository import bucket_problems
from ..releases.secrets import database_problems
from ..services import node_ports, reach
from ..services.capacity import wish_problems
from ..services.resize import grown, removal_problems, without
from ..spec import service as services
from ..spec.capabilities import holders
from ..spec.cluster import CLUSTER_OPTIONS, ClusterSpec, storage_problems, validate
from ..spec.database import LEAST_NODES, LOCALE, NO_ADDRESS, Database
from ..spec.ec2 import NEVER
from ..spec.host import AdhocOptions
from ..spec.options import Option
from ..spec.request import fixed_problem, with_options
from ..spec.service_checks import AUTO
from ..spec.types import DEFAULT, spanned
from ..team.operators import with_operators
from . import ownership, storage
from .read import ClusterFile

# Options without a flag of `up` that a file changes all the same.
_CHANGED_BY_FILE = ("fencing", "quorum_device", "ec2.pem")


@dataclass(frozen=True, kw_only=True)
class Edits:
    """What a file changes in a specification, apart from its software and its services.

    grown      the specification with the file's options, new nodes, node types, operators, alerts,
               settings of hosts, owners, and its new volumes and Redis servers
    leaving    the indexes of the nodes to remove, in that order
    databases  those of the file, as the cluster will have them
    final      `grown` with the file's entries and volumes, and without the nodes that leave
    """

    grown: ClusterSpec
    leaving: Sequence[int] = ()
    databases: Sequence[Database] = ()
    final: ClusterSpec


def edits(existing: ClusterSpec, file: ClusterFile, *, is_new: bool = False) -> Edits:
    """Raises UsageError with every edit that cannot be applied, each with its line and the way to do it.

    `is_new`: the cluster has never had a machine.
    """
    file = ownership.whole(existing, file)
    wanted = replace(file.spec, databases=storage.with_used_databases(existing, file.spec))
    if wanted.provider != existing.provider:
        raise file.error([fixed_problem(CLUSTER_OPTIONS["provider"], existing, wanted.provider)])

    problems: list[Problem] = []
    options = _options(existing, file, problems)
    spec, leaving = _resized(with_options(existing, options), wanted, problems)
    spec = ownership.during_change(spec, wanted)
    spec = with_operators(spec, wanted.operators)
    spec = replace(spec, types=_types(spec, wanted.types, leaving, problems))
    if set(wanted.alerts) != set(spec.alerts):
        spec = replace(spec, alerts=wanted.alerts)
    spec = replace(spec, heartbeat=wanted.heartbeat, dns=wanted.dns)
    databases = [completed(spec, entry) for entry in wanted.databases]
    for entry in wanted.databases:
        problems += _database_problems(existing, entry)

    volumes = storage.completed_volumes(existing, wanted.volumes)
    redis = storage.completed_redis(existing, wanted.redis)
    spec = storage.with_new(spec, volumes, redis)
    problems += storage_problems(spec)

    final = replace(spec, services=(), databases=tuple(databases), volumes=volumes, redis=redis)
    for index in leaving:
        problems += [replace(problem, field="size") for problem in removal_problems(final, index)]
        final = without(final, index)
    with_ports = tuple(node_ports.chosen(replace(final, services=existing.services), wanted.services))
    final = replace(final, services=with_ports, software=wanted.software, backup=wanted.backup)
    final = replace(final, applications=wanted.applications, shared_needs=wanted.shared_needs)
    problems += _final_problems(existing, final)
    if problems:
        raise file.error(dict.fromkeys(problems))
    # A cluster that has run without a profile keeps working for operators without rights in IAM.
    spec = account.with_profile(spec, final, to_fence=is_new)
    final = account.with_profile(final, final, to_fence=is_new)
    return Edits(grown=spec, leaving=leaving, databases=databases, final=final)


def _options(existing: ClusterSpec, file: ClusterFile, problems: list[Problem]) -> dict[str, Any]:
    """The options with other values.  One that the file leaves out returns to its default."""
    changed = {}
    for key, option in CLUSTER_OPTIONS.items():
        value = option.value_in(file.spec)
        if key == "size" or not option.applies_to(existing.provider):
            continue
        if key not in file.stated:
            value = _when_left_out(option, existing, file.spec)
        if value == option.value_in(existing):
            continue
        if option.in_place or key in _CHANGED_BY_FILE:
            changed[key] = value
        elif key == "ec2.instance_type" and value:
            way = f"fab cluster.nodes.replace {existing.name} INDEX --instance-type={value}"
            text = f"{named(option.name)} needs new machines. For each node in turn: {way}"
            problems.append(Problem("", option.name, text))
        else:
            problems.append(fixed_problem(option, existing, value))
    return changed


def _when_left_out(option: Option, existing: ClusterSpec, wanted: ClusterSpec) -> Any:
    """The value of an option that a file does not set."""
    present = option.value_in(existing)
    is_own_profile = option.key == "ec2.instance_profile" and present == account.own_name(existing)
    if option.pinned or option.key == "ec2.pem" or is_own_profile:
        return present
    if option.key == "profile" and existing.provider == "adhoc":
        return present  # earlier versions had another default
    if option.key == "ec2.ttl" and present:
        return NEVER
    if option.key.startswith("sirikata_") and existing.sirikata_url.startswith(SERVED_ARCHIVES):
        return present  # sirikata.sync has uploaded it
    if option.key == "puppet_master" and present in [host.host for host in wanted.adhoc.hosts]:
        return present  # the order of the hosts means nothing to an existing cluster
    return option.value_in(wanted)


def _resized(
    spec: ClusterSpec, wanted: ClusterSpec, problems: list[Problem]
) -> tuple[ClusterSpec, list[int]]:
    """The specification with its new nodes, and the indexes of the nodes that leave."""
    if spec.provider != "adhoc":
        leaving = list(reversed(spec.indexes[wanted.size :]))
        return grown(spec, max(spec.size, wanted.size)), leaving

    unmatched = {host.endpoint: host for host in wanted.adhoc.hosts}
    hosts = []
    leaving = []
    for index, known in spec.hosts.items():
        host = unmatched.pop(known.endpoint, None)
        if host is None:
            leaving.append(index)
        elif host.address != known.address:
            way = "remove the host, apply the file, and add the host again"
            problems.append(Problem(str(host), "hosts", f"its address cannot change. To change it, {way}"))
        hosts.append(replace(host, host=known.host) if host else known)
    spec = replace(spec, adhoc=AdhocOptions(hosts=tuple(hosts)))
    return grown(spec, spec.size + len(unmatched), list(unmatched.values())), leaving[::-1]


def _types(
    spec: ClusterSpec, wanted: Sequence[str], leaving: Sequence[int], problems: list[Problem]
) -> tuple[str, ...]:
    """The file's types; nodes that leave keep theirs until then."""
    staying = [index for index in spec.indexes if index not in leaving]
    by_index = {index: kind for index, kind in enumerate(spec.types) if index in leaving}
    for index, kind in enumerate(wanted):
        if index in staying:
            by_index[index] = kind
        elif kind != DEFAULT:
            text = f"there is no node {index}: the cluster will have {spanned(staying)}"
            problems.append(Problem("", f"node_types/{index}", text))
    last = max((index for index, kind in by_index.items() if kind != DEFAULT), default=-1)
    return tuple(by_index.get(index, DEFAULT) for index in range(last + 1))


def completed(existing: ClusterSpec, entry: Database) -> Database:
    """A database of the file, with what the cluster has chosen for it."""
    known = existing.database(entry.id)
    entry = _with_default_database(known, replace(entry, backup=existing.writable(entry.backup)))
    if known is None:
        return database_options.with_default_address(existing, entry)
    merged = database_options.merged(known, entry, unset(known, entry))
    return replace(merged, backup=entry.backup)


def _with_default_database(known: Database | None, entry: Database) -> Database:
    # A restored database has the databases of its backup.
    if not entry.databases and (known is None or known.databases):
        return replace(entry, databases=(entry.default_database,))
    return entry


def _database_problems(existing: ClusterSpec, entry: Database) -> list[Problem]:
    known = existing.database(entry.id)
    if known is None:
        return []
    entry = _with_default_database(known, entry)
    fixed = database_options.problems(known, replace(entry, locale=entry.locale or LOCALE))
    return [*fixed, *_lasting(known, entry)]


def unset(known: Database, wanted: Database) -> set[str]:
    """The names of the options that a database loses."""
    return database_options.removable(known) - database_options.removable(wanted) | {"port"}


def _lasting(known: Database, entry: Database) -> Iterator[Problem]:
    """The problems of what a database cannot lose."""
    for key, field_name in (("databases", "database"), ("roles", "role")):
        for name in getattr(known, key):
            if name not in getattr(entry, key):
                way = "To remove it, import a dump without it into a new entry, and delete the old entry"
                yield Problem(known.id, field_name, f"{key} lacks {name}, which it has: keep it. {way}")
    if known.backup and not entry.backup:
        text = f"its backups in {known.backup} cannot be switched off: keep {named('to')}, or change it"
        yield Problem(known.id, "to", text)


def _final_problems(existing: ClusterSpec, final: ClusterSpec) -> list[Problem]:
    """The problems of the file's services and software on the nodes that the cluster will have."""
    capable = holders(final)
    problems = validate(replace(final, services=()))
    for service in final.services:
        problems += services.validate(service, final.indexes, capable)
        problems += database_problems(service, final.databases)
    problems += wish_problems(final.services, final.indexes, capable, final.database_ids, final.redis_ids)
    problems += storage_problems(final)
    problems += reach.problems(final, existing)
    problems += firewall.problems(final)

    for database in final.databases:
        if final.size < LEAST_NODES:
            text = f"a database needs {LEAST_NODES} nodes, but the file has {final.size}"
            problems.append(Problem(database.id, "", text))
        problems += _fencing_problems(existing, final, database)
        problems += bucket_problems(database)
    problems += account.file_problems(existing, final)

    for service in final.services:
        known = existing.service(service.id)
        if final.provider == "adhoc" and service.address == AUTO and not (known and known.address):
            text = (
                f"{named('address')} must be an IP address on your own hosts, since only you know which"
                " addresses are unused"
            )
            problems.append(Problem(service.id, "address", text))

    typed: list[tuple[str, str]] = [(need.kind, need.type) for need in final.software.needs]
    typed += [(f"files/{kept.path}", kept.type) for kept in final.software.files]
    for field_name, node_type in typed:
        if node_type and node_type not in capable:
            text = f"no node has the type {shown(node_type)}: assign it to a node in node-types"
            problems.append(Problem("", field_name, text))
    return problems


def _fencing_problems(existing: ClusterSpec, final: ClusterSpec, database: Database) -> list[Problem]:
    """The problem of a new database with an address, in a cluster that will not fence its nodes."""
    if final.fencing or not database.ip or existing.database(database.id):
        return []
    text = (
        f"a database with an address needs fencing: enable fencing, or set {named('address')} to {NO_ADDRESS}"
    )
    return [Problem(database.id, "address", text)]
