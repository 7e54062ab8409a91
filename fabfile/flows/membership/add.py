"""Grow or shrink an existing cluster."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from ...core.corosync.status import parts
from ...core.errors import Problem, UsageError, named
from ...core.preview import Step
from ...core.report import listed
from ...core.services.resize import grown
from ...core.spec.cluster import ClusterSpec, validate
from ...core.spec.host import Host, parse_host
from ...core.spec.node import Node, node_name
from ...effects import changes
from ...effects.providers import room_problems
from ..corosync import distribute, form
from ..fencing import setup as fencing
from ..session import Session
from . import remove


def enlarge(session: Session, count: int, hosts: Sequence[str] = (), *, force: bool = False) -> Session:
    """Add that many nodes to the specification; `up` launches them.

    Returns the session with the new specification.  `hosts`: the new hosts of an ad-hoc cluster,
    `[user@]host[:port]`, reached like its first host unless that says otherwise.  `force`: allow more nodes
    than this host has resources for.  Raises UsageError with every problem.
    """
    spec, new, problems = session.spec, list[Host](), list[Problem]()
    if spec.provider == "adhoc":
        # The SSH options that all hosts of a cluster share.
        like = replace(
            next(iter(spec.hosts.values())),
            host="any",
            address="",
            host_key="",
            workdir="",
            capabilities=(),
            fence=None,
        )
        new = [parse_host(text, like) for text in hosts]
        count = len(new)
        if not new:
            text = "a cluster of your own hosts needs a host for each new node: add"
            problems.append(Problem("", "host", f"{text} {named('host')}=[user@]host[:port] for each"))
    else:
        if hosts:
            problems.append(hosts_only(spec, "host"))
        if count < 1:
            problems.append(Problem("", "count", f"{named('count')} must be at least 1, got {count}"))
    wanted = grown(spec, spec.size + max(count, 0), new)
    problems += [] if problems else [*validate(wanted), *([] if force else room_problems(wanted))]
    if problems:
        raise UsageError(problems)
    names = [node_name(index) for index in wanted.indexes if index not in spec.indexes]
    changes.announce(Step(spec.name, f"grow to {wanted.size} nodes: {', '.join(names)} join"))
    return session.save_spec(wanted)


def nodes(session: Session, count: int, hosts: Sequence[str] = (), *, force: bool = False) -> Session:
    """Like enlarge(), also when it was interrupted: nodes that do not exist yet count, and hosts that joined.

    While no node exists at all, none counts.
    """
    spec, there = session.spec, {node.index for node in session.members()}
    waiting = [node_name(index) for index in spec.indexes if there and index not in there]
    hosts_there = {host.host for host in spec.hosts.values()}
    joined = [text for text in hosts if parse_host(text, Host(host="any")).host in hosts_there]
    counted = waiting[: max(count, 0)] or joined
    if not counted:
        return enlarge(session, count, hosts, force=force)
    session.report.note(f"{listed(counted)}: requested before, and counted")
    count, hosts = count - len(counted), [text for text in hosts if text not in joined]
    return enlarge(session, count, hosts, force=force) if count > 0 or hosts else session


def to_size(session: Session, size: int, *, shrink: bool = False, force: bool = False) -> Session:
    """Set the cluster's size: it grows in the specification, which `up` applies.

    To shrink it, the nodes that joined last are removed.  Raises UsageError, which names them, unless
    `shrink`.
    """
    spec = session.spec
    if size > spec.size and spec.provider == "adhoc":
        text = (
            f"{spec.name!r} consists of {spec.size} of your own hosts. To add one: fab cluster.nodes.add"
            f" {spec.name} --host=[user@]host[:port]"
        )
        raise UsageError(Problem("", "size", text))
    if size > spec.size:
        return enlarge(session, size - spec.size, force=force)
    leaving = spec.indexes[max(size, 0) :]
    if leaving and not shrink:
        names = ", ".join(map(node_name, leaving))
        text = (
            f"{spec.name!r} has {spec.size} nodes, and {names} would be removed. To confirm: add"
            f" {named('yes')}; to remove other nodes: fab cluster.nodes.remove {spec.name} INDEX"
        )
        raise UsageError(Problem("", "size", text))
    for index in reversed(leaving):
        session = remove.remove(session, index)
    return session


def hosts_only(spec: ClusterSpec, field: str) -> Problem:
    """The problem of an option for own hosts that was given for another cluster."""
    text = f"{named(field)} applies to clusters of your own hosts, but this one is on {spec.provider}"
    return Problem("", field, text)


def newcomers(nodes: Sequence[Node], known: Mapping[str, Mapping[str, str]]) -> list[Node]:
    """The nodes that a running member lacks among its addresses, `known`; none if no member runs."""
    members = [has for has in known.values() if has]
    return [node for node in nodes if not all(node.name in has for has in members)]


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
