"""The plan of a cluster file: its edits as steps."""

from collections.abc import Mapping
from dataclasses import replace

from ..preview import Step
from ..spec.capabilities import node_type
from ..spec.cluster import CLUSTER_OPTIONS, ClusterSpec
from ..spec.host import Host
from ..spec.node import node_name
from ..spec.options import as_text
from ..spec.software import Software
from . import ownership
from .keys import word


def setting_steps(existing: ClusterSpec, wanted: ClusterSpec, *, renew_lifetime: bool = False) -> list[Step]:
    """The steps to other options, more nodes, volumes and Redis, and other types, operators and receivers."""
    steps = []
    for key, option in CLUSTER_OPTIONS.items():
        before = option.value_in(existing)
        after = option.value_in(wanted)
        # Each operator has a private key of their own, and new nodes have a step each.
        is_silent = key == "ec2.pem" or (key == "size" and after > before)
        if key == "ec2.ttl" and after and (renew_lifetime or after != before):
            steps.append(Step(existing.name, f"restart its lifetime: {after}"))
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

    steps += ownership.steps(existing, wanted)
    steps += [
        Step(new.subject, "add this volume", new.disk_details)
        for new in wanted.volumes
        if not existing.volume(new.name)
    ]
    steps += [Step(new.id, "add this Redis") for new in wanted.redis if not existing.redis_server(new.id)]
    steps += _by_name("operator", _operators(existing), _operators(wanted))
    for operator in wanted.operators:
        if operator.key in existing.revoked:
            steps.append(Step(operator.name, "accept its key again, which was revoked", consent="yes"))
    steps += _by_name("receiver of alerts", _receivers(existing), _receivers(wanted))
    if wanted.heartbeat != existing.heartbeat:
        steps.append(Step(existing.name, f"change heartbeat: {wanted.heartbeat or '(unset)'}"))
    if wanted.dns != existing.dns:
        steps.append(_dns_step(wanted))
    return steps


def _dns_step(wanted: ClusterSpec) -> Step:
    if not wanted.dns:
        return Step(wanted.name, "no longer update its DNS records, which stay as they are")
    if not wanted.writes_dns:
        return Step(wanted.name, "save dns, but change no record: it is a local cluster or a restored copy")
    action = f"keep its DNS records at {wanted.dns.provider}, with a TTL of {wanted.dns.seconds} s"
    return Step(wanted.name, action)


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
