"""Grow or shrink an existing cluster."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from ...core.clusterfile.wanted import Wanted
from ...core.corosync.status import parts
from ...core.errors import Problem, UsageError, named
from ...core.report import listed
from ...core.services.resize import grown
from ...core.spec.cluster import ClusterSpec, validate
from ...core.spec.host import Host, parse_host
from ...core.spec.node import Node, node_name
from ...effects.providers import room_problems
from ..corosync import distribute, form
from ..fencing import setup as fencing
from ..session import Session


def enlarge(session: Session, count: int, hosts: Sequence[str] = (), *, force: bool = False) -> Wanted:
    """The specification with that many more nodes, which `up` saves and launches.

    `hosts`: the new hosts of an ad-hoc cluster, `[user@]host[:port]`, reached like its first host unless that
    says otherwise.  `force`: allow more nodes than this host has resources for.  Raises UsageError with every
    problem.
    """
    spec = session.spec
    if problems := _request_problems(spec, count, hosts):
        raise UsageError(problems)

    new_hosts = [parse_host(text, _shared_ssh_options(spec)) for text in hosts]
    if new_hosts:
        count = len(new_hosts)
    wanted = grown(spec, spec.size + count, new_hosts)
    if problems := _growth_problems(wanted, force=force):
        raise UsageError(problems)
    return Wanted(settings=wanted)


def _request_problems(spec: ClusterSpec, count: int, hosts: Sequence[str]) -> list[Problem]:
    problems = []
    if spec.provider == "adhoc":
        if not hosts:
            text = "a cluster of your own hosts needs a host for each new node: add"
            problems.append(Problem("", "host", f"{text} {named('host')}=[user@]host[:port] for each"))
        return problems
    if hosts:
        problems.append(hosts_only(spec, "host"))
    if count < 1:
        problems.append(Problem("", "count", f"{named('count')} must be at least 1, got {count}"))
    return problems


def _shared_ssh_options(spec: ClusterSpec) -> Host:
    """The first host, without the settings that belong to it alone."""
    first = next(iter(spec.hosts.values()))
    return replace(first, host="any", address="", host_key="", workdir="", capabilities=(), fence=None)


def nodes(session: Session, count: int, hosts: Sequence[str] = (), *, force: bool = False) -> Wanted:
    """Like enlarge(), also when it was interrupted: nodes that do not exist yet count, and hosts that joined.

    While no node exists at all, none counts.
    """
    spec = session.spec
    existing = {node.index for node in session.members()}
    waiting = [node_name(index) for index in spec.indexes if existing and index not in existing]
    known_hosts = {host.host for host in spec.hosts.values()}
    joined = [text for text in hosts if parse_host(text, Host(host="any")).host in known_hosts]
    counted = waiting[: max(count, 0)] or joined
    if not counted:
        return enlarge(session, count, hosts, force=force)
    session.report.note(f"{listed(counted)}: requested before, and counted")
    count -= len(counted)
    hosts = [text for text in hosts if text not in joined]
    if count > 0 or hosts:
        return enlarge(session, count, hosts, force=force)
    return Wanted()


def size_problems(spec: ClusterSpec, size: int, *, shrink: bool, force: bool) -> list[Problem]:
    """Why `up` cannot give a cluster that size.  `shrink`: the user has confirmed that nodes are removed."""
    if size > spec.size and spec.provider == "adhoc":
        text = (
            f"{spec.name!r} consists of {spec.size} of your own hosts. To add one: fab cluster.nodes.add"
            f" {spec.name} --host=[user@]host[:port]"
        )
        return [Problem("", "size", text)]
    if size > spec.size:
        return _growth_problems(grown(spec, size, []), force=force)
    if size < spec.size and not shrink:
        leaving = ", ".join(spec.node_names[size:])
        text = (
            f"{spec.name!r} has {spec.size} nodes, and {leaving} would be removed. To confirm: add"
            f" {named('yes')}; to remove other nodes: fab cluster.nodes.remove {spec.name} INDEX"
        )
        return [Problem("", "size", text)]
    return []


def _growth_problems(wanted: ClusterSpec, *, force: bool) -> list[Problem]:
    problems = list(validate(wanted))
    if not force:
        problems += room_problems(wanted)
    return problems


def hosts_only(spec: ClusterSpec, field: str) -> Problem:
    """The problem of an option for own hosts that was given for another cluster."""
    text = f"{named(field)} applies to clusters of your own hosts, but this one is on {spec.provider}"
    return Problem("", field, text)


def newcomers(nodes: Sequence[Node], known: Mapping[str, Mapping[str, str]]) -> list[Node]:
    """The nodes that a running member lacks among its addresses, `known`; none if no member runs."""
    members = [addresses for addresses in known.values() if addresses]
    return [node for node in nodes if not all(node.name in addresses for addresses in members)]


def admit(session: Session, nodes: Sequence[Node], joining: Sequence[Node]) -> list[str]:
    """Add new nodes to the running members.  Returns the changes.

    `nodes` are all nodes of the cluster, already provisioned.  First every member takes a corosync.conf with
    the new nodes, then these start: in the other order the members refuse them, and the cluster may split.
    After an interruption `up` continues.
    """
    present = [node for node in nodes if node not in joining]
    for part in parts(len(present), joining):
        with session.report.step(f"add {', '.join(node.name for node in part)}"):
            fencing.retire(session, present, part)
            present = [node for node in nodes if node in present or node in part]
            distribute.take_members(session, present, None if len(present) == len(nodes) else present)
            form.wait_for_members(session, present)
    return [f"{node.name} joined" for node in joining]
