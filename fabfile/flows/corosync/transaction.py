"""Install corosync.conf or a new key as one transaction: all nodes take it, or none does."""

import base64
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Literal

from ...core.corosync import config as corosync
from ...core.corosync.status import STATUS, MemberStatus, parse_status
from ...core.errors import ClusterError, NodeFailures
from ...core.preview import Step
from ...core.spec.node import Node
from ...core.templates import script
from ..facts.corosync import known_statuses
from ..puppet import master as puppet_master
from ..session import Session
from . import form

CONF = "corosync.conf"
# The members' key, and during a change of the key its successor.  That is stored before any node gets it, and
# until every member runs with it: after an interruption both are known, and the next command continues.
KEY = "authkey"
SUCCESSOR = "authkey.new"


def successor(session: Session) -> bytes | None:
    """The successor of the key, which nodes may have already; None: no change of the key is in progress."""
    return session.store.secret(SUCCESSOR)


def settle(session: Session) -> None:
    """Replace the old key by its successor, if there is one: every member runs with it."""
    if (new := successor(session)) is not None:
        session.store.save_secret(KEY, new)
        session.store.forget_secret(SUCCESSOR)


def run(
    session: Session,
    nodes: Sequence[Node],
    text: str,
    old: str | None = None,
    *,
    new_key: bytes | None = None,
) -> None:
    """Stage, publish on the master, commit, reload, verify on every node; or undo all of it.

    `old` is the text to restore on the master; None: the master's file is not changed.  `new_key`: the nodes'
    new key, which requires that all of them run corosync; None: each node keeps its key.
    """
    version = corosync.config_version(text)
    pending_key = successor(session)
    if pending_key not in (None, new_key):
        raise ClusterError(
            f"a change of corosync's key was interrupted. To finish it: fab corosync.rotate-key"
            f" {session.spec.name}"
        )
    txn = f"v{version}"
    subject = CONF if new_key is None else "the key"
    everywhere = partial(_everywhere, session)
    try:
        with session.report.step(f"stage and check {subject}"):
            staged = everywhere("stage", nodes, stage_script(txn), stdin=stage_input(text, new_key))
        active = _active(session, nodes, {name: parse_status(out) for name, out in staged.items()})
        if new_key is not None:
            session.store.save_secret(SUCCESSOR, new_key)  # before any node gets it
        # Published before the commit: the file has passed the check on every node, and Puppet may fetch it
        # from now on.
        if old is not None:
            puppet_master.publish(session, CONF, text.encode())
        with session.report.step(f"activate {subject}"):
            everywhere("commit", nodes, replace_script("commit", txn))
            if active:
                session.remote.sudo(active[0], reload_script())
            if new_key is not None:
                # Nodes that start fetch the key from there.
                puppet_master.publish(session, KEY, new_key)
            idle = [node for node in nodes if node not in active]
            if active and idle:
                # All members must know the joining nodes before these start.
                verify = verify_script(version, [node.node_id for node in active])
                everywhere("verify", active, verify)
                form.start(session, idle)
        if active:
            with session.report.step(f"verify {subject} on every node"):
                ids = [node.node_id for node in nodes]
                verify = verify_script(version, ids, rekeyed=new_key is not None)
                everywhere("verify", nodes, verify)
    except BaseException:
        rekeyed = pending_key is None and successor(session) is not None
        _undo(session, nodes, txn, old or "", rekeyed=rekeyed)
        raise
    everywhere("clean up", nodes, replace_script("finish"))
    settle(session)


def _active(session: Session, nodes: Sequence[Node], statuses: Mapping[str, MemberStatus]) -> list[Node]:
    """The nodes on which corosync runs.  Raises ClusterError if they have no quorum."""
    active = [node for node in nodes if node.name in statuses and statuses[node.name].active]
    if active and not any(status.quorate for status in statuses.values()):
        raise ClusterError(
            f"{session.spec.name!r} has no quorum. Bring its nodes back: fab up {session.spec.name}"
        )
    return active


def steps(
    session: Session, nodes: Sequence[Node], text: str, old: str = "", *, rekeyed: bool = False
) -> list[Step]:
    """The steps of run().  Raises ClusterError without a quorum."""
    _active(session, nodes, known_statuses(session, nodes))
    action = f"activate version {corosync.config_version(text)} of corosync.conf"
    if old == text:
        action += " again"
    if rekeyed:
        action += ", and a new key"
    changes = tuple(corosync.differences(old, text)) if old else ()
    return [Step(node.name, action, changes) for node in nodes]


def _undo(session: Session, nodes: Sequence[Node], txn: str, old: str, *, rekeyed: bool) -> None:
    """Restore the old files everywhere, or warn.  `rekeyed`: nodes may have a new key from this."""
    session.report.warn("the transaction failed: restoring the old files on every node")

    def reload() -> None:
        statuses = known_statuses(session, nodes)
        if active := [node for node in nodes if node.name in statuses and statuses[node.name].active]:
            session.remote.sudo(active[0], reload_script())

    steps: list[Callable[[], object]] = []
    if rekeyed and (former := session.store.secret(KEY)) is not None:
        steps.append(partial(puppet_master.publish, session, KEY, former))
    if old:
        steps.append(partial(puppet_master.publish, session, CONF, old.encode()))
    rollback = replace_script("rollback", txn)
    steps += [partial(_everywhere, session, "roll back", nodes, rollback), reload]
    undone = True
    for step in steps:
        try:
            step()
        except ClusterError as error:
            session.report.warn(str(error))
            undone = False
    if rekeyed and undone:
        session.store.forget_secret(SUCCESSOR)  # no node has it any longer


def _everywhere(
    session: Session, action: str, nodes: Sequence[Node], script: str, *, stdin: bytes = b""
) -> dict[str, str]:
    def run(node: Node) -> str:
        out = session.remote.sudo(node, script, stdin=stdin).out
        session.report.node(node.name, f"{action}: done")
        return out

    try:
        return session.remote.fan_out(nodes, action, run)
    except NodeFailures as failures:
        # The successful nodes are rolled back, too: nothing was partly done.
        failures.exit_code = 1
        raise


_COMMON = "corosync/common.sh"
_FILES = (_COMMON, "corosync/files.sh")


def stage_script(txn: str) -> str:
    """Put the files of stage_input(), its standard input, beside those in use, and let corosync check them.

    `txn` names the transaction.  Fails with corosync's own complaint.  Prints the status of the corosync that
    runs.  First repairs what a transaction that was cut off has left.
    """
    return script(*_FILES, *STATUS, "corosync/stage.sh", txn=txn)


def stage_input(text: str, key: bytes | None) -> bytes:
    """The standard input of stage_script(): a corosync.conf and a new key; None: each node keeps its own."""
    return base64.b64encode(key or b"") + b"\n" + text.encode()


def replace_script(step: Literal["commit", "rollback", "finish"], txn: str = "") -> str:
    """Activate the staged files, restore the old ones, or remove what is left.  Each may be repeated."""
    return script(*_FILES, f"corosync/{step}.sh", txn=txn)


def reload_script() -> str:
    """Reload every corosync of the cluster from a node where it runs.  Fails if that node refuses it."""
    return script(_COMMON, *STATUS, "corosync/reload.sh")


def verify_script(version: int, members: Sequence[int], *, rekeyed: bool = False, seconds: int = 15) -> str:
    """Wait until corosync here runs with that version, is quorate and sees those node ids; print its status.

    `rekeyed`: until they answer with the new key, too.  Polls every 0.2 s.  After `seconds` it prints the
    status all the same, says on standard error what is missing, and exits with 1.
    """
    files = (_COMMON, *STATUS, "corosync/verify.sh")
    wanted = sorted(members)
    return script(*files, version=version, wanted=wanted, rekeyed="yes" if rekeyed else "", seconds=seconds)
