"""Fencing: its devices, its history, a test, and its switch."""

from typing import Any

from . import cluster_named, node_named, task
from .show.output import document, line, present, table
lazy from ..core.pacemaker.status import FenceEvent


@task
def status(c: Any, name: str, json: bool = False) -> None:
    """Show the fence devices and their nodes."""
    found = cluster_named(c, name).fencing()
    if json:
        document(found)
        return
    state = "fencing on" if found.enabled else "FENCING OFF"
    if found.enabled and any(device.problem for device in found.devices):
        state = "fencing on, BUT A DEVICE FAILS"
    present(f"{found.name}: {state}")
    if found.devices:
        rows = [(d.id, d.agent or "(of another tool)", d.node or "-") for d in found.devices]
        present(table(("device", "agent", "monitored on"), rows), "")
    cells = [(n.name, n.device or "-", n.power, n.state, _last(n.last)) for n in found.nodes]
    more = {"problem": ["" if n.device else n.problem for n in found.nodes]}
    present(table(("node", "device", "power", "state", "last fenced (UTC)"), cells, more))
    for problem in found.problems:
        line(f"problem: {problem}")


def _last(event: FenceEvent | None) -> str:
    if event is None:
        return "never"
    if event.status == "pending":
        return "in progress"
    return event.when if event.status == "success" else f"{event.when}, {event.status}"


@task
def history(c: Any, name: str, json: bool = False) -> None:
    """Show which nodes were fenced, and when."""
    found = cluster_named(c, name).fencing_history()
    if json:
        document(found)
    elif not found:
        line("no node was fenced since the members started")
    else:
        cells = [
            (
                e.when or "now",
                e.target,
                e.action,
                e.status,
                e.delegate or "-",
                "the cluster" if e.by_cluster else e.client,
            )
            for e in found
        ]
        more = {"reason": [e.reason if e.status == "failed" else "" for e in found]}
        present(table(("when (UTC)", "node", "action", "outcome", "by", "requested by"), cells, more))


@task(
    changes=True,
    name="test",
    help={"force": "run the test even if it interrupts a service that no other node can run"},
)
def drill(c: Any, name: str, index: str, force: bool = False) -> None:
    """Cut a node's power as a test, and await its return."""
    cluster, node = node_named(c, name, index)
    done = cluster.test_fencing(node, force=force)
    line(f"{done.node} was fenced after {done.fenced:.1f} s")
    if done.back is None:
        line(f"{done.node} has not come back. To boot it again: fab up")
    else:
        line(f"{done.node} was a member again after {done.back:.1f} s")


@task(changes=True)
def confirm(c: Any, name: str, index: str) -> None:
    """Confirm that a node is off.

    Its services then start elsewhere.  If the node is not off, they run twice.
    """
    cluster, node = node_named(c, name, index)
    line(f"{cluster.confirm_fencing(node)} is confirmed to be off")


@task(changes=True)
def on(c: Any, name: str) -> None:
    """Enable fencing.  New clusters have it enabled."""
    cluster_named(c, name).fencing_on()
    line(f"{name}: fencing on")


@task(changes=True)
def off(c: Any, name: str) -> None:
    """Disable fencing until fencing.on."""
    cluster_named(c, name).fencing_off()
    line(f"{name}: fencing off")
