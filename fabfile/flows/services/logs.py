"""The logs of a service, collected from all nodes."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from ...core.errors import ClusterError, NodeFailures, Problem, UsageError, named
from ...core.look import Question
from ...core.redis.files import journal_units
from ...core.result import Result
from ...core.services.logs import (
    LogLine,
    Place,
    Selection,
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


def sources(
    owners: Sequence[Service | Database | Redis], selection: Selection, *, access: bool
) -> list[Source]:
    """Their logs, or their access logs.  A text is searched in both.  Raises UsageError."""
    if problems := selection.problems():
        raise UsageError(problems)
    requests = [Requests(owner.id) for owner in owners if isinstance(owner, Service) and owner.domains]
    if not (access or selection.status):
        return [*owners, *requests] if selection.grep else list(owners)
    if not requests:
        subject = owners[0].id if len(owners) == 1 else ""
        lack = "it has no domain" if subject else "no service has a domain"
        field = "access" if access else "status"
        raise UsageError(
            Problem(subject, field, f"{named(field)} shows requests through the proxy, but {lack}")
        )
    return list(requests)


def read(session: Session, service: Source, lines: int) -> list[LogLine]:
    """The last lines of a service's log, from the running nodes, by time.

    Warns of nodes that do not respond.  Raises ClusterError if no node runs.
    """
    session.running()
    entries, silent = _fetch(session, [service], Selection(lines=lines), {})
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


def complete(session: Session, sources: Sequence[Source], selection: Selection) -> list[LogLine]:
    """The selected lines of those logs, from all nodes, by time.

    Raises NodeFailures with each node that should run and does not respond, and the lines of the others as
    its results; ClusterError if no node runs.
    """
    chosen = commands.choose(session)
    entries, silent = _fetch(session, sources, selection, {})
    last_lines = merged(entries, selection.lines)
    if failures := {**chosen.absent, **silent}:
        by_node = {}
        for node in chosen.nodes:
            if node.name not in failures:
                by_node[node.name] = [line for line in last_lines if line.node == node.name]
        raise NodeFailures("service.logs", failures, by_node)
    return last_lines


def follow(session: Session, sources: Sequence[Source], selection: Selection) -> Iterator[list[LogLine]]:
    """The last lines, then, at every step, the new lines from all nodes; never ends.

    A silent node is skipped, with one warning, until it responds again; then all its lines follow.
    """
    places: dict[tuple[str, Source], Place] = {}
    _warn(session, commands.choose(session).absent.values())
    warned: set[str] = set()
    last: int | None = selection.lines
    for _ in session.rounds():
        entries, silent = _fetch(session, sources, selection, places)
        _warn(session, [error for name, error in silent.items() if name not in warned])
        warned = set(silent)
        yield merged(entries, last)
        last = None


def _log_file(session: Session, service: Service, node: Node) -> str:
    if service.literal:
        return service.log
    folder = workdir(session.spec, node.index)
    return fill(service.log, values(service, node, session.spec.name, folder))


def _warn(session: Session, errors: Iterable[ClusterError]) -> None:
    for error in errors:
        session.report.warn(f"{error}. Its lines are skipped")


def _script(session: Session, source: Source, node: Node, selection: Selection, place: Place | None) -> str:
    if isinstance(source, Requests):
        return access_script(source.id, selection, place)
    if isinstance(source, Database):
        return log_script(database_units(source.id), "", selection, place)
    if isinstance(source, Redis):
        return log_script(journal_units(source), "", selection, place)
    return log_script(unit(source.id), _log_file(session, source, node), selection, place)


def _fetch(
    session: Session, sources: Sequence[Source], selection: Selection, places: dict[tuple[str, Source], Place]
) -> tuple[list[LogLine], dict[str, ClusterError]]:
    """The new lines from every running node, and why nodes do not respond.

    `places` has how far each log was read, by the node and the source.
    """

    def read(node: Node) -> list[Result]:
        scripts = [
            _script(session, source, node, selection, places.get((node.name, source))) for source in sources
        ]
        return session.remote.look(node, scripts, timeout=TIMEOUT)

    answers = session.remote.ask([node for node in session.members() if node.running], read)

    entries: list[LogLine] = []
    silent = {}
    has_several_owners = len({source.id for source in sources}) > 1
    for name, answer in answers.items():
        if isinstance(answer, ClusterError):
            silent[name] = answer
            continue
        for source, result in zip(sources, answer, strict=True):
            new_lines, places[name, source] = parse_log(name, result.out, places.get((name, source)))
            entries += [replace(line, owner=source.id if has_several_owners else "") for line in new_lines]
    # The lines of a file have the time of its last change.
    return [line for line in entries if selection.covers(line.when)], silent
