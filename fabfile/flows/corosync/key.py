"""Corosync's key, which all members share: generate it, and change it by one reload of all members."""

from collections.abc import Iterable

from ...core.corosync.config import KEY_BYTES, for_new_key
from ...core.corosync.status import MemberStatus
from ...core.errors import ClusterError
from ...core.preview import Step
from ...core.spec.node import node_name
from ...effects import changes, keys
from ..facts.corosync import in_force, known_statuses
from ..nodes import credentials
from ..puppet import master as puppet_master
from ..session import Session
from . import form, transaction
from .transaction import KEY

# Seconds until the others notice that a node was switched off: their token timeout and more.
_MISSED_TIMEOUT = 30.0


def make(session: Session) -> str:
    """Generate the members' key, unless there is one.  Returns a message for the user."""
    if session.store.secret(KEY) is not None:
        return f"{session.spec.name} has a key already: no changes"
    if session.members():
        credentials.require_authkey(session)
    changes.announce(Step(session.spec.name, f"generate a key of {KEY_BYTES} bytes"))
    session.store.save_secret(KEY, keys.authkey())
    return f"generated a key of {KEY_BYTES} bytes for {session.spec.name}"


def rekey(session: Session, new: bytes) -> None:
    """Run every member with the new key; all members take it, or none does.

    They keep their corosync.conf, except for the values that the reload needs; the next distribution restores
    the cluster's own.  Raises ClusterError, also if a member cannot be given the key.
    """
    off = {node.node_id for node in session.members() if not node.running}
    statuses: dict[str, MemberStatus] = {}

    def missed() -> bool:
        nonlocal statuses
        statuses = _running(session)
        return not off & _member_ids(statuses.values())

    # A machine may have been cut a moment ago: the others must miss it first.
    session.wait_until(missed, timeout=_MISSED_TIMEOUT)
    nodes = [node for node in session.members() if node.name in statuses]
    if members := [node for node in nodes if statuses[node.name].quorate]:
        # Those without quorum run no services, and get the key at their next start.
        form.stop(session, [node for node in nodes if node not in members])
        nodes = members
    ids = _member_ids(statuses[node.name] for node in nodes)
    if lacking := sorted(ids.difference(node.node_id for node in nodes)):
        names = ", ".join(node_name(node_id - 1) for node_id in lacking)
        raise ClusterError(
            f"corosync runs on {names}, but the new key cannot be installed there: two keys would split the"
            f" cluster. Repair the connection or switch {names} off, then run the same command again"
        )
    version = session.store.state().config_version + 1
    session.store.update_state(config_version=version)
    transaction.run(session, nodes, for_new_key(in_force(session, nodes), version), new_key=new)


def resume(session: Session) -> list[str]:
    """Complete an interrupted change of the key, if there is one.  Returns the changes.

    Call this before each reload of corosync and before a node joins: members with different keys lose each
    other.
    """
    new = transaction.successor(session)
    if new is None:
        return []
    puppet_master.configure(session)
    statuses = _running(session)
    if any(status.quorate for status in statuses.values()):
        rekey(session, new)
    else:
        form.stop(session, [node for node in session.members() if node.name in statuses])
        transaction.settle(session)
    return ["the members have a new key"]


def _running(session: Session) -> dict[str, MemberStatus]:
    """The status of corosync on the nodes where it runs."""
    statuses = known_statuses(session, [node for node in session.members() if node.running])
    return {name: status for name, status in statuses.items() if status.active}


def _member_ids(statuses: Iterable[MemberStatus]) -> set[int]:
    """The node ids of all members that any node sees."""
    return {node_id for status in statuses for node_id in status.members}
