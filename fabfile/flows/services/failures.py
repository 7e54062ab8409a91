"""Why a switch has failed, or why services do not run, for the error of a command."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ...core.errors import ClusterError
from ...core.pacemaker.reasons import cause, output_advice
from ...core.pacemaker.status import ClusterStatus, Failure
from ...core.spec.service import Service
from ..facts.failures import whole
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

    reported = Failure(resource=service.id, node=error.node, operation="", reason=str(error), when="")
    [failure] = whole(session, [reported], [error.node])
    output = logs.of_last_run(session, service, _LOG_LINES, failed_on=[error.node])
    lines = [f"  {line.text}" for line in output]
    reason = cause(failure.reason) if lines else failure.reason
    advice = output_advice(service, [failure.reason, *lines])
    heading = [f"Its log on {error.node} ends with:"] if lines else []
    return [f"{service.id} failed on {error.node}: {reason}", *heading, *lines, *advice]


@contextmanager
def explaining(session: Session, service: Service) -> Iterator[None]:
    """Give the error of a service that does not stay up its reason and its output."""
    try:
        yield
    except switch.DidNotStayUp as error:
        raise ClusterError("\n".join(explain(session, service, error))) from error


def of_start(session: Session, service: Service, status: ClusterStatus) -> list[str]:
    """Why a service does not run in that status.  It need not be saved."""
    for failure in status.failures:
        if failure.resource == service.id:
            return explain(session, service, switch.DidNotStayUp(service, failure.node, failure.reason))
    return views.explained(session, [service.id])


def not_running(session: Session, ids: Sequence[str]) -> ClusterError:
    """The error for services that do not run, with their reasons."""
    lines = views.explained(session, ids[:_EXPLAINED])
    if len(ids) > _EXPLAINED:
        lines.append(f"and {len(ids) - _EXPLAINED} more do not run")
    lines.append(f"They stay defined. To try a service again: fab service.cleanup {session.spec.name} ID")
    return ClusterError("\n".join(lines))
