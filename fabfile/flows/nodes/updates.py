"""Restart machines, and install Debian updates."""

from collections.abc import Mapping, Sequence

from ...core import updates
from ...core.errors import NodeError
from ...core.printable import plural
from ...core.spec.node import Node, master
from ...core.templates import Script, script
from ...core.updates import Waiting
from ...effects.waiting import wait_until
from ..session import Session

# Deleted by a restart of the machine: /run is created at each boot.
_RUNNING = "/run/sirikata-cluster-running"
_APT = "machines/apt.sh"
_DOWNLOAD_TIMEOUT = 1800.0  # seconds to download and install packages, during which nothing is printed
_ANSWER_TIMEOUT = 20  # seconds for a machine to report whether it has restarted


def restart(session: Session, node: Node) -> None:
    """Restart a machine by its own system, and wait until it responds.  Raises NodeError if it does not."""
    session.remote.sudo(node, restart_script())
    session.remote.forget(node)

    def has_restarted() -> bool:
        try:
            return session.remote.sudo(node, restarted_script(), timeout=_ANSWER_TIMEOUT).out.strip() == "yes"
        except NodeError as error:
            if error.lasting:
                raise
            return False

    seconds = session.provider.boot_timeout
    if not wait_until(has_restarted, timeout=seconds, poll=1.0):
        problem = f"does not respond {seconds:.0f} s after its restart"
        raise NodeError(node.name, problem, session.provider.explain(node))


def available(session: Session, node: Node) -> bool:
    """Whether Debian has updates for a machine, or a restart is due after earlier updates."""
    count = int(session.remote.sudo(node, updates_script(), timeout=_DOWNLOAD_TIMEOUT).out)
    is_restart_due = _is_restart_due(session, node)
    due = ", and a restart is due" if is_restart_due else ""
    session.report.node(node.name, plural(count, "update") + due)
    return count > 0 or is_restart_due


def take(session: Session, node: Node) -> None:
    """Install all updates, and restart the machine if they require it, or programs have old libraries."""
    session.remote.sudo(node, upgrade_script(), timeout=_DOWNLOAD_TIMEOUT)
    if _is_restart_due(session, node):
        restart(session, node)


def _is_restart_due(session: Session, node: Node) -> bool:
    return updates.parse(session.remote.sudo(node, updates.question().script).out).is_restart_due


def own_master(session: Session) -> list[Node]:
    """The machine that the cluster has for its Puppet master, if that runs."""
    machine = master(session.machines()) if session.spec.own_master else None
    return [machine] if machine and machine.running else []


def take_on_master(session: Session, machine: Node) -> None:
    """Like take(), and wait for the Puppet server."""
    take(session, machine)
    session.remote.sudo(machine, "systemctl start puppetserver", timeout=_DOWNLOAD_TIMEOUT)


def record(session: Session, machines: Sequence[Node]) -> None:
    """Let those machines look for updates now, instead of within an hour."""
    command = script("machines/record-updates.sh")
    session.remote.fan_out(
        machines,
        "record the updates",
        lambda node: session.remote.sudo(node, command, timeout=_DOWNLOAD_TIMEOUT),
    )


def restart_script() -> Script:
    return script("machines/reboot.sh", running=_RUNNING)


def restarted_script() -> Script:
    """Print `yes` if the machine has restarted since, else `no`."""
    return script("machines/rebooted.sh", running=_RUNNING)


def updates_script() -> Script:
    """Print the number of available updates."""
    return script(_APT, "machines/apt-update.sh", "machines/updates.sh")


def upgrade_script() -> Script:
    """Install all updates, and delete former kernels and the downloaded packages."""
    return script(_APT, "puppet/install.sh.j2", "machines/upgrade.sh")


def waiting(session: Session, nodes: Sequence[Node]) -> dict[str, Waiting]:
    """What waits on those nodes and on the master, by name.  Local machines are only for rehearsals."""
    if session.spec.provider == "local":
        return {}
    # A node whose lists have changed answers seconds after the others.
    return session.patient().answers([*nodes, *own_master(session)], updates.question())


def warnings(cluster: str, by_machine: Mapping[str, Waiting]) -> list[str]:
    return [
        f"{name} cannot refresh its package lists, so it learns of no security update. To see why: fab"
        f" cluster.roll {cluster} --upgrade"
        for name, due in by_machine.items()
        if due.has_stale_lists
    ]
