"""The plan of a cluster file: its edits as steps."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from ..postgresql import options as database_options
from ..preview import Step
from ..spec.capabilities import node_type
from ..spec.cluster import CLUSTER_OPTIONS, ClusterSpec
from ..spec.database import Database
from ..spec.host import Host
from ..spec.node import node_name
from ..spec.options import as_text
from ..spec.software import Software
from .keys import word


@dataclass(frozen=True)
class RestartLifetime(Step):
    """Let the machines exist for the wanted time from now on."""


@dataclass(frozen=True, kw_only=True)
class PutDatabase(Step):
    """Add a database, or change its options.  `is_lost`: it is known, but no machine has its data."""

    database: Database
    is_lost: bool = False


@dataclass(frozen=True)
class RestartDatabase(Step):
    """Restart the servers of the subject, one at a time."""


@dataclass(frozen=True, kw_only=True)
class BackUp(Step):
    place: str


@dataclass(frozen=True, kw_only=True)
class RemoveNode(Step):
    index: int


def setting_steps(existing: ClusterSpec, wanted: ClusterSpec, *, renew_lifetime: bool = False) -> list[Step]:
    """The steps to other options, more nodes, and other types, operators and receivers."""
    steps: list[Step] = []
    for key, option in CLUSTER_OPTIONS.items():
        before = option.value_in(existing)
        after = option.value_in(wanted)
        # Each operator has a private key of their own, and new nodes have a step each.
        is_silent = key == "ec2.pem" or (key == "size" and after > before)
        if key == "ec2.ttl" and after and (renew_lifetime or after != before):
            steps.append(RestartLifetime(existing.name, f"restart its lifetime: {after}"))
        elif after != before and not is_silent:
            values = f"{as_text(before) or '(unset)'} -> {as_text(after) or '(unset)'}"
            steps.append(Step(existing.name, f"change {word(option.name)}: {values}"))

    for index in wanted.indexes:
        name = node_name(index)
        host = wanted.hosts.get(index)
        if index not in existing.indexes:
            steps.append(Step(name, f"add it: {host}" if host else "add it"))
        elif host and (index not in existing.hosts or _shared(host) != _shared(existing.hosts[index])):
            steps.append(Step(name, f"change the settings of {host}"))
        if node_type(existing, index) != node_type(wanted, index):
            types = f"{node_type(existing, index)} -> {node_type(wanted, index)}"
            steps.append(Step(name, f"change its type: {types}"))

    steps += _by_name("operator", _operators(existing), _operators(wanted))
    for operator in wanted.operators:
        if operator.key in existing.revoked:
            steps.append(Step(operator.name, "accept its key again, which was revoked", consent="yes"))
    steps += _by_name("receiver of alerts", _receivers(existing), _receivers(wanted))
    if wanted.heartbeat != existing.heartbeat:
        steps.append(Step(existing.name, f"change heartbeat: {wanted.heartbeat or '(unset)'}"))
    return steps


def _operators(spec: ClusterSpec) -> dict[str, object]:
    return {operator.name: operator for operator in spec.operators}


def _receivers(spec: ClusterSpec) -> dict[str, object]:
    return {alert.id: alert for alert in spec.alerts}


def _shared(host: Host) -> Host:
    """A host without the paths that differ between the computers of its operators."""
    fence = host.fence and replace(host.fence, files=dict.fromkeys(host.fence.files, ""))
    return replace(host, key="", fence=fence)


def _by_name(kind: str, before: Mapping[str, object], after: Mapping[str, object]) -> list[Step]:
    steps = [Step(name, f"remove this {kind}", effect="delete") for name in before if name not in after]
    for name, value in after.items():
        if before.get(name) != value:
            steps.append(Step(name, f"{'change' if name in before else 'add'} this {kind}"))
    return steps


def software_steps(name: str, before: Software, after: Software) -> list[Step]:
    steps = []
    for need in sorted({*before.needs} ^ {*after.needs}):
        nodes = f"the nodes of type {need.type}" if need.type else "all nodes"
        if need in after.needs:
            steps.append(Step(nodes, f"add the {need.kind} {need.name}"))
        else:
            steps.append(Step(nodes, f"remove the {need.kind} {need.name}", effect="delete"))
    for kept in after.files:
        if kept not in before.files:
            steps.append(Step(kept.path, f"keep {kept.source} there"))
    places = [(kept.path, kept.type) for kept in after.files]
    for kept in before.files:
        if (kept.path, kept.type) not in places:
            steps.append(Step(kept.path, "no longer keep it"))
    if after.code_sha256 != before.code_sha256:
        steps.append(Step(name, f"{'apply' if after.code else 'no longer apply'} your Puppet code"))
    return steps


def database_steps(
    known: Database | None, wanted: Database, *, is_lost: bool, pending: Sequence[str] = ()
) -> list[Step]:
    """`is_lost`: no machine has the data of a known database, and it has no backups.

    `pending`: the settings that its servers apply only after a restart.
    """
    steps: list[Step] = []
    details = (f"databases: {', '.join(wanted.databases)}",)
    if known is None:
        steps.append(PutDatabase(wanted.id, "add this PostgreSQL server", details, database=wanted))
    elif is_lost:
        action = "create it again, empty: no machine has its data"
        steps.append(PutDatabase(wanted.id, action, details, consent="yes", database=wanted, is_lost=True))
    elif differences := tuple(database_options.differences(known, wanted)):
        same_server = replace(
            known,
            databases=wanted.databases,
            roles=wanted.roles,
            clients=wanted.clients,
            extensions=wanted.extensions,
        )
        if database_options.differences(same_server, wanted):
            action = "change its options, and restart its servers if they need it"
            steps.append(PutDatabase(wanted.id, action, differences, "restart", database=wanted))
        else:
            steps.append(PutDatabase(wanted.id, "change its options", differences, database=wanted))
    if pending and not is_lost and not any(step.effect == "restart" for step in steps):
        action = "restart its servers for these settings"
        steps.append(RestartDatabase(wanted.id, action, tuple(pending), "restart"))
    if wanted.backup != (known.backup if known else ""):
        steps.append(BackUp(wanted.id, f"back it up to {wanted.backup}", place=wanted.backup))
    return steps


def database_removals(existing: ClusterSpec, wanted: Sequence[Database]) -> list[Step]:
    staying = {database.id for database in wanted}
    action = "stop it, and delete its data on all nodes"
    return [
        Step(database_id, action, effect="delete", consent="delete_data")
        for database_id in existing.database_ids
        if database_id not in staying
    ]


def node_removals(existing: ClusterSpec, leaving: Sequence[int]) -> list[Step]:
    steps: list[Step] = []
    for index in leaving:
        if index in existing.indexes:
            end = f"release {existing.hosts[index]}" if existing.hosts else "terminate its machine"
            action = f"move its services away, and {end}"
            steps.append(RemoveNode(node_name(index), action, effect="delete", index=index))
    return steps
