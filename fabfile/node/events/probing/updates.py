"""Whether updates have waited for days."""

import time
from collections.abc import Sequence

from ... import files, master
from ...shared.messages import Danger
from ...software import updates
from ...software.updates import Waiting
from ..review import listed

_DAY = 24 * 3600
# Longer than the pause between two rolls a week, so that a schedule that works raises no alert.
PATIENCE = 5 * _DAY


def dangers(node: str) -> list[Danger]:
    """All have the same subject, since one command ends them all."""
    settings = master.agent_settings()
    if settings is None:
        return []
    cluster = settings["certname"].partition(".")[2]
    records = {node: updates.OWN_RECORD, "the Puppet master": updates.MASTER_RECORD}
    texts = [
        overdue(cluster, machine, updates.parse(files.read_text(path)), time.time())
        for machine, path in records.items()
    ]
    return [Danger("updates", "debian", node, text) for text in texts if text]


def overdue(cluster: str, machine: str, waiting: Sequence[Waiting], now: float) -> str:
    """The text of the alert; empty if nothing has waited that long."""
    late = [item for item in waiting if now - item.since >= PATIENCE]
    if not late:
        return ""
    days = int(now - min(item.since for item in late)) // _DAY
    kinds = {item.kind for item in late}
    if "lists" in kinds:
        return (
            f"{machine} cannot refresh its package lists, so it has learned of no security update for days."
            f" To see why: fab cluster.roll {cluster} --upgrade"
        )

    needs = []
    if packages := [item.name for item in late if item.kind == "package"]:
        needs.append(f"security updates ({listed(packages)})")
    if "reboot" in kinds:
        needs.append("a reboot")
    if programs := [item.name for item in late if item.kind == "program"]:
        needs.append(f"a restart of programs with old libraries ({listed(programs)})")
    return (
        f"{machine} has waited {days} days for {' and '.join(needs)}. To update all machines: fab"
        f" cluster.roll {cluster} --upgrade"
    )
