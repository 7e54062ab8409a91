"""The members of etcd follow the cluster's nodes."""

from collections.abc import Collection, Sequence
from functools import partial

from ...core.errors import ClusterError
from ...core.files import answers
from ...core.files.contents import packed
from ...core.postgresql import etcd, resources
from ...core.report import listed
from ...core.services import suspension
from ...core.spec.database import majority
from ...core.spec.node import Node
from ...core.templates import script
from ...effects import keys
from ..facts import patroni, postgresql
from ..pacemaker import configuration, quorum, settling
from ..session import Session

_TIMEOUT = 40  # seconds for members to find each other
_SCRIPT_TIMEOUT = 120  # seconds
_WIPE = ("sh/erase.sh", "etcd/wipe.sh")


def reconcile_etcd(session: Session) -> list[str]:
    """Configure and start etcd, which is installed, and update its membership.  Returns the changes.

    May be interrupted and repeated.  Raises ClusterError if it has no majority.
    """
    changed = _set_up(session)
    if etcd.is_lost(patroni.etcd_states(session), patroni.silent(session)):
        _create(session)
        return ["started etcd"]

    patroni.etcd_member(session)
    changed += _free_space(session)
    plan = etcd.changes(session.spec.node_names, patroni.etcd_states(session))
    if plan == etcd.Changes():
        return changed
    with session.report.step("update the members of etcd"):
        member = patroni.etcd_member(session)
        for name in plan.remove:
            patroni.request(session, member, "remove_member", endpoint=etcd.LOCAL, name=name)
        _run(session, [*plan.wipe, *plan.join], script(*_WIPE))
        # etcd admits one member at a time.
        for name in plan.join:
            members = patroni.request(
                session, member, "add_member", endpoint=etcd.LOCAL, url=etcd.peer_url(name)
            )
            _join(session, [name], members, "existing")
    changed += [f"{name} left etcd" for name in plan.remove if name not in plan.join]
    return changed + [f"{name} joined etcd" for name in plan.join]


def remove_etcd(session: Session) -> None:
    """Stop etcd on all nodes that answer, and delete its data and its files."""
    names = [name for name, state in patroni.etcd_states(session).items() if state.data or state.files]
    if names:
        with session.report.step("remove etcd"):
            configuration.change(session, resources.drop_alert, seconds=0)
            _run(session, names, script(*_WIPE, "etcd/delete.sh"))


def _set_up(session: Session) -> list[str]:
    """Write the files that differ, and start the members that have stopped."""
    states = patroni.etcd_states(session)
    files = {name: patroni.etcd_files(session, name) for name in states}
    outdated = [name for name, state in states.items() if answers.outdated(state.files, files[name])]
    stopped = [name for name, state in states.items() if state.data and not state.healthy]
    set_up = script("sh/folder.sh", "sh/replace.sh", "etcd/set-up.sh")

    def write(node: Node) -> None:
        session.remote.sudo(node, set_up, stdin=packed(files[node.name]), timeout=_SCRIPT_TIMEOUT)

    nodes = _nodes(session, [*outdated, *stopped])
    restarting = [node for node in nodes if etcd.must_restart(states[node.name], files[node.name])]
    session.remote.fan_out([node for node in nodes if node not in restarting], "configure etcd", write)
    if stopped and not etcd.is_lost(states, patroni.silent(session)):
        _wait(session, stopped)
    # One at a time, so that the others keep their majority.
    for node in restarting:
        write(node)
        _wait(session, [node.name])
    return [f"configured etcd on {node.name}" for node in nodes]


def _free_space(session: Session) -> list[str]:
    """Repair an etcd that has reached its quota, and so refuses writes.  Raises ClusterError."""
    states = patroni.etcd_states(session)
    if not etcd.refusal(states):
        return []
    members = [name for name, state in states.items() if state.healthy]
    endpoints = [f"{name}:{etcd.CLIENT_PORT}" for name in members]
    with session.report.step("compact and defragment etcd"):
        patroni.request(session, members[0], "free_space", endpoints=endpoints)
    if reason := etcd.refusal(patroni.etcd_states(session)):
        raise ClusterError(
            f"etcd still refuses writes ({reason}). See on each node: journalctl -u sirikata-etcd"
        )
    return ["etcd takes writes again"]


def _create(session: Session) -> None:
    """Start an empty etcd, for the first database or in the place of one that has lost its majority.

    With the keys, Patroni loses its record of the synchronous standbys.  So only a primary that still works
    may lead afterwards; otherwise the user chooses one.
    """
    name = session.spec.name
    databases = patroni.running(session)
    states = patroni.etcd_states(session)
    voters = etcd.voters(session.spec.node_names)
    founders = [voter for voter in voters if voter in states]
    if len(founders) < majority(len(voters)) or (databases and patroni.silent(session)):
        absent = [node for node in session.spec.node_names if node not in states]
        raise ClusterError(f"etcd cannot be created without {listed(absent)}. To repair: fab up {name}")

    ids = [database.id for database in databases]
    views = [postgresql.view(session, database) for database in databases]
    with session.report.step("start etcd"):
        if ids:
            settling.require_free(session, quorum.require(session), ids)
            configuration.change(session, partial(suspension.suspend, ids=ids), stopped=ids)
            # No Patroni may see the empty etcd, even where Pacemaker does not run.
            _run(session, states, "systemctl stop 'sirikata-patroni@*.service'")
        _run(session, states, script(*_WIPE))
        _join(session, founders, founders, "new")
        for database, view in zip(databases, views, strict=True):
            patroni.configure(session, database, view.primary if view.state == "running" else "")
        if ids:
            configuration.change(session, partial(suspension.resume, ids=ids), seconds=0)


def _join(session: Session, names: Sequence[str], members: Sequence[str], state: str) -> None:
    urls = ",".join(f"{name}={etcd.peer_url(name)}" for name in members)
    _run(session, names, script("etcd/join.sh", members=urls, state=state, token=keys.mark()))
    if not _wait(session, names):
        raise ClusterError(
            f"etcd on {listed(names)} does not reach the other members. Check that TCP port {etcd.PEER_PORT}"
            " is open between the nodes, and see there: journalctl -u sirikata-etcd"
        )


def _wait(session: Session, names: Sequence[str]) -> bool:
    """Wait until those members are part of a majority; returns whether they are."""

    def healthy() -> bool:
        states = patroni.etcd_states(session)
        return all(name in states and states[name].healthy for name in names)

    return bool(session.wait_until(healthy, timeout=_TIMEOUT, poll=0.5, longest=3))


def _nodes(session: Session, names: Collection[str]) -> list[Node]:
    return [node for node in session.running() if node.name in names]


def _run(session: Session, names: Collection[str], text: str) -> None:
    run = partial(session.remote.sudo, script=text, timeout=_SCRIPT_TIMEOUT)
    session.remote.fan_out(_nodes(session, names), "change etcd", run)
