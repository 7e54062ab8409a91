"""A change of the timing profile, which running members take by one reload."""

from collections.abc import Mapping

from ...core.corosync import config
from ..session import Session
from . import distribute

_KEYS = ("totem.token", "totem.token_coefficient")


def reconcile_timing(session: Session, known: Mapping[str, Mapping[str, str]]) -> list[str]:
    """Give all members the timing of the specification, by one transaction.  Returns the changes.

    `known`: the members' addresses, see facts/corosync.py.
    """
    text = session.store.text(distribute.CONF)
    members = [node for node in session.members() if node.running]
    if text is None or not all(known.get(node.name) for node in members):
        return []  # it is part of the file that joining nodes need anyway
    before = config.parse(text)
    after = config.parse(distribute.render_conf(session))
    if all(before.get(key) == after.get(key) for key in _KEYS):
        return []
    distribute.take_members(session, members, device=session.store.state().quorum_device)
    return [f"changed the timing to {session.spec.profile}"]
