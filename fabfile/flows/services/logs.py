"""The logs of a service, collected from all nodes."""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass

from ...core.errors import ClusterError, NodeFailures, Problem, UsageError, named
from ...core.look import Question
from ...core.redis.files import journal_units
from ...core.services.logs import (
    LogLine,
    Place,
    access_script,
    database_units,
    last_run_script,
    log_script,
    merged,
    parse_log,
    unit,
)
from ...core.spec.capabilities import workdir
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...core.spec.placeholders import fill, values
from ...core.spec.redis import Redis
from ...core.spec.service import Service
from ..nodes import commands
from ..session import Session

# Seconds without a byte after which a node is skipped.
TIMEOUT = 15
# The most lines that systemd itself logs about one run of a service.
_SYSTEMD_LINES = 20


@dataclass(frozen=True)
class Requests:
    """The access log of a service with that id."""

    id: str


Source = Service | Database | Redis | Requests


def source(owner: Service | Database | Redis, *, access: bool) -> Source:
    """The log of a service or a database, or its access log.  Raises UsageError if it has none."""
    if not access:
        return owner
    if not (isinstance(owner, Service) and owner.domains):
        text = f"{named('access')} shows requests through the proxy, but it has no domain"
        raise UsageError(Problem(owner.id, "access", text))
    return Requests(owner.id)


def read(session: Session, service: Source, lines: int) -> list[LogLine]:
    """The last lines of a service's log, from the running nodes, by time.

    Warns of nodes that do not respond.  Raises ClusterError if no node runs.
    """
    session.running()
    entries, silent = _fetch(session, service, lines, {})
    _warn(session, silent.values())
    return merged(entries, lines)


def of_last_run(
    session: Session,
    service: Service,
    lines: int,
    *,
    failed_on: Collection[str],
    active_on: Collection[str] = (),
) -> list[LogLine]:
    """The last lines that a service wrote, by time, in one run on each of those nodes.  Skips silent nodes.

    That is the run that has failed, or on the other nodes the one in progress.
    """

    def question(node: Node) -> Question[list[LogLine]]:
        log = _log_file(session, service, node)
        script = last_run_script(service.id, log, lines + _SYSTEMD_LINES, has_failed=node.name in failed_on)
        return Question(script, lambda result: parse_log(node.name, result.out)[0])

    nodes = [node for node in session.members() if node.running and node.name in {*failed_on, *active_on}]
    written = []
    for answer in session.ask(nodes, question).values():
        if not isinstance(answer, ClusterError):
            written += [line for line in answer if line.source != "systemd"]
    return merged(written, lines)


def complete(session: Session, service: Source, lines: int) -> list[LogLine]:
    """The last lines of a service's log, from all nodes, by time.

    Raises NodeFailures with each node that should run and does not respond, and the lines of the others as
    its results; ClusterError if no node runs.
    """
    chosen = commands.choose(session)
    entries, silent = _fetch(session, service, lines, {})
    last_lines = merged(entries, lines)
    if failures := {**chosen.absent, **silent}:
        by_node = {}
        for node in chosen.nodes:
            if node.name not in failures:
                by_node[node.name] = [line for line in last_lines if line.node == node.name]
        raise NodeFailures("service.logs", failures, by_node)
    return last_lines


def follow(session: Session, service: Source, lines: int) -> Iterator[list[LogLine]]:
    """The last lines, then, at every step, the new lines from all nodes; never ends.

    A silent node is skipped, with one warning, until it responds again; then all its lines follow.
    """
    places: dict[str, Place] = {}
    _warn(session, commands.choose(session).absent.values())
    warned: set[str] = set()
    last: int | None = lines
    for _ in session.rounds():
        entries, silent = _fetch(session, service, lines, places)
        _warn(session, [error for name, error in silent.items() if name not in warned])
        warned = set(silent)
        yield merged(entries, last)
        last = None


def _log_file(session: Session, service: Service, node: Node) -> str:
    folder = workdir(session.spec, node.index)
    return fill(service.log, values(service, node, session.spec.name, folder))


def _warn(session: Session, errors: Iterable[ClusterError]) -> None:
    for error in errors:
        session.report.warn(f"{error}. Its lines are skipped")


def _fetch(
    session: Session, service: Source, lines: int, places: dict[str, Place]
) -> tuple[list[LogLine], dict[str, ClusterError]]:
    """The new lines from every running node, behind its place in `places`; and why nodes do not respond."""

    def read(node: Node) -> tuple[list[LogLine], Place]:
        if isinstance(service, Requests):
            script = access_script(service.id, lines, places.get(node.name))
        elif isinstance(service, Database):
            script = log_script(database_units(service.id), "", lines, places.get(node.name))
        elif isinstance(service, Redis):
            script = log_script(journal_units(service), "", lines, places.get(node.name))
        else:
            log = _log_file(session, service, node)
            script = log_script(unit(service.id), log, lines, places.get(node.name))
        out = session.remote.sudo(node, script, check=False, timeout=TIMEOUT).out
        return parse_log(node.name, out, places.get(node.name))

    answers = session.remote.ask([node for node in session.members() if node.running], read)

    entries: list[LogLine] = []
    silent = {}
    for name, answer in answers.items():
        if isinstance(answer, ClusterError):
            silent[name] = answer
            continue
        new_lines, place = answer
        entries += new_lines
        places[name] = place
    return entries, silent
