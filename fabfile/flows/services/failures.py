"""Why a switch has failed, or why services do not run, for the error of a command."""

from collections.abc import Sequence

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.spec.service import Service
from ...core.templates import script
from ..session import Session
from . import logs, switch, views

# The lines of a service's log in the error of a failed deployment.
_LOG_LINES = 15
# The number of services for which the reasons of a failure are looked up.
_EXPLAINED = 10


def explain(session: Session, service: Service, error: switch.DidNotStayUp) -> list[str]:
    """The reason of a failure, and the service's last output on that node."""
    if not error.node:
        return [f"{service.id} failed: {error}", *views.explained(session, [service.id])]

    # Pacemaker keeps only the beginning of the agent's reason.
    question = Question(script("services/last-error.sh", id=service.id), lambda result: result.out.strip())
    nodes = [node for node in session.running() if node.name == error.node]
    logged = session.answers(nodes, question).get(error.node, "").removeprefix("ERROR: ")
    reason = logged if logged[:20] == str(error)[:20] else str(error)

    output = [line for line in logs.read(session, service, 20 * _LOG_LINES) if line.node == error.node]
    lines = [f"  {line.text}" for line in output if line.source != "systemd"][-_LOG_LINES:]
    heading = [f"Its log on {error.node} ends with:"] if lines else []
    return [f"{service.id} failed on {error.node}: {reason}", *heading, *lines]


def not_running(session: Session, ids: Sequence[str]) -> ClusterError:
    """The error for services that do not run, with their reasons."""
    lines = views.explained(session, ids[:_EXPLAINED])
    if len(ids) > _EXPLAINED:
        lines.append(f"and {len(ids) - _EXPLAINED} more do not run")
    lines.append(f"They stay defined. To try a service again: fab service.cleanup {session.spec.name} ID")
    return ClusterError("\n".join(lines))
