"""The plan of a cluster file: its edits as steps."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from ..postgresql import options as database_options
from ..preview import Step
from ..spec.capabilities import node_type
from ..spec.cluster import CLUSTER_OPTIONS, ClusterSpec
from ..spec.database import Database
from ..spec.host import Host
from ..spec.node import node_name
from ..spec.options import as_text
from ..spec.software import Software
from .edits import Edits
from .keys import word


def setting_steps(existing: ClusterSpec, edits: Edits) -> list[Step]:
    """The steps from an existing specification to `edits.grown`."""
    wanted = edits.grown
    steps = []
    for key, value in edits.options.items():
        option = CLUSTER_OPTIONS[key]
        if key != "ec2.pem":  # each operator has an own one
            values = f"{as_text(option.value_in(existing)) or '(unset)'} -> {as_text(value) or '(unset)'}"
            steps.append(Step(existing.name, f"change {word(option.name)}: {values}"))

    for index in wanted.indexes:
        name = node_name(index)
        host = wanted.hosts.get(index)
        if index not in existing.indexes:
            steps.append(Step(name, f"add it: {host}" if host else "add it"))
        elif host and _shared(host) != _shared(existing.hosts[index]):
            steps.append(Step(name, f"change the settings of {host}"))
        if node_type(existing, index) != node_type(wanted, index):
            types = f"{node_type(existing, index)} -> {node_type(wanted, index)}"
            steps.append(Step(name, f"change its type: {types}"))

    steps += _by_name("operator", _operators(existing), _operators(wanted))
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
    steps = []
    if known is None or is_lost:
        action = "create it again, empty: its data are lost" if is_lost else "add this PostgreSQL server"
        steps.append(Step(wanted.id, action, (f"databases: {', '.join(wanted.databases)}",)))
    elif differences := database_options.differences(known, wanted):
        same_server = replace(known, databases=wanted.databases, roles=wanted.roles, clients=wanted.clients)
        if database_options.differences(same_server, wanted):
            action = "change its options, and restart its servers if they need it"
            steps.append(Step(wanted.id, action, tuple(differences), effect="restart"))
        else:
            steps.append(Step(wanted.id, "change its options", tuple(differences)))
    if pending and not any(step.effect == "restart" for step in steps):
        steps.append(
            Step(wanted.id, "restart its servers for these settings", tuple(pending), effect="restart")
        )
    if wanted.backup != (known.backup if known else ""):
        steps.append(Step(wanted.id, f"back it up to {wanted.backup}"))
    return steps


def dropped_databases(existing: ClusterSpec, edits: Edits) -> Sequence[str]:
    return [
        database_id for database_id in existing.database_ids if database_id not in edits.final.database_ids
    ]


def removal_steps(existing: ClusterSpec, edits: Edits) -> list[Step]:
    """The removal of databases and nodes."""
    steps = []
    for database_id in dropped_databases(existing, edits):
        steps.append(Step(database_id, "stop it, and delete its data on all nodes", effect="delete"))
    for index in edits.leaving:
        end = f"release {existing.hosts[index]}" if existing.hosts else "terminate its machine"
        steps.append(Step(node_name(index), f"move its services away, and {end}", effect="delete"))
    return steps
