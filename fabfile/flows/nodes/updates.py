"""Restart machines, and install Debian updates."""

from collections.abc import Sequence

from ...core.errors import NodeError
from ...core.look import Question
from ...core.printable import plural
from ...core.spec.node import Node
from ...core.templates import Script, script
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
    answer = session.remote.sudo(node, updates_script(), timeout=_DOWNLOAD_TIMEOUT).out
    count, needs_restart = answer.split()
    due = ", and a restart is due" if needs_restart == "yes" else ""
    session.report.node(node.name, plural(int(count), "update") + due)
    return count != "0" or needs_restart == "yes"


def take(session: Session, node: Node) -> None:
    """Install all updates, and restart the machine if they require it."""
    needs_restart = session.remote.sudo(node, upgrade_script(), timeout=_DOWNLOAD_TIMEOUT).out.strip()
    if needs_restart == "yes":
        restart(session, node)


def restart_script() -> Script:
    return script("machines/reboot.sh", running=_RUNNING)


def restarted_script() -> Script:
    """Print `yes` if the machine has restarted since, else `no`."""
    return script("machines/rebooted.sh", running=_RUNNING)


def updates_script() -> Script:
    """Print the number of available updates, and `yes` or `no`: whether a restart is due."""
    return script(_APT, "machines/apt-update.sh", "machines/updates.sh")


def upgrade_script() -> Script:
    """Install all updates; print `yes` or `no`: whether a restart is due."""
    return script(_APT, "puppet/install.sh.j2", "machines/upgrade.sh")


def waiting(session: Session, nodes: Sequence[Node]) -> dict[str, list[str]]:
    """The packages that have a security update, by node.  Local machines are only for rehearsals."""
    if session.spec.provider == "local":
        return {}
    question = Question(script("machines/security-updates.sh"), lambda result: result.out.split())
    # A node whose lists have changed answers seconds after the others.
    answers = session.patient().answers(nodes, question)
    return {name: packages for name, packages in answers.items() if packages}
