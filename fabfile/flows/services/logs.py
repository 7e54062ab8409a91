"""The logs of a service, collected from all nodes."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta

from ...core.backups.times import age_text
from ...core.errors import ClusterError, NodeFailures, Problem, UsageError, named
from ...core.look import Question
from ...core.redis.files import journal_units
from ...core.result import Result
from ...core.services.logs import (
    LogLine,
    Place,
    Selection,
    access_script,
    copy_ages,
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


@dataclass
class _Fetched:
    """The lines that nodes have given, by the node that was asked.

    silent  why nodes do not respond
    ages    the seconds since other nodes last got a line, by the node that it came from
    """

    by_node: dict[str, list[LogLine]] = field(default_factory=dict)
    silent: dict[str, ClusterError] = field(default_factory=dict)
    ages: dict[str, int] = field(default_factory=dict)

    @property
    def lines(self) -> list[LogLine]:
        return [line for lines in self.by_node.values() for line in lines]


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
        flag = "access" if access else "status"
        raise UsageError(
            Problem(subject, flag, f"{named(flag)} shows requests through the proxy, but {lack}")
        )
    return list(requests)


def read(session: Session, service: Source, lines: int) -> list[LogLine]:
    """The last lines of a service's log, from the running nodes, by time.

    Warns of nodes that do not respond.  Raises ClusterError if no node runs.
    """
    session.running()
    fetched = _fetch(session, [service], Selection(lines=lines), {})
    _warn(session, _not_copied(session, [service], fetched, fetched.silent).values())
    return merged(fetched.lines, lines)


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

    Raises NodeFailures with each node that should run, does not respond, and has no copies on others; its
    results are the lines that there are.  Raises ClusterError if no node runs.
    """
    chosen = commands.choose(session)
    fetched = _fetch(session, sources, selection, {})
    last_lines = merged(fetched.lines, selection.lines)
    if failures := _not_copied(session, sources, fetched, {**chosen.absent, **fetched.silent}):
        names = {*fetched.by_node, *(line.node for line in last_lines)}
        by_node = {name: [line for line in last_lines if line.node == name] for name in sorted(names)}
        raise NodeFailures("service.logs", failures, by_node)
    return last_lines


def follow(session: Session, sources: Sequence[Source], selection: Selection) -> Iterator[list[LogLine]]:
    """The last lines, then, at every step, the new lines from all nodes; never ends.

    A silent node is skipped, with one warning, until it responds again; then all its lines follow.
    """
    places: dict[tuple[str, Source], Place] = {}
    absent = commands.choose(session).absent
    fetched = _fetch(session, sources, selection, places)
    _warn(session, _not_copied(session, sources, fetched, {**absent, **fetched.silent}).values())
    yield merged(fetched.lines, selection.lines)

    # A copy may have had lines that their own node gives only later.
    shown = {line for line in fetched.lines if line.dated}
    for _ in session.rounds():
        warned = fetched.silent
        fetched = _fetch(session, sources, selection, places)
        _warn(session, [error for name, error in fetched.silent.items() if name not in warned])
        own = [line for name, lines in fetched.by_node.items() for line in lines if line.node == name]
        yield merged([line for line in own if line not in shown])


def _not_copied(
    session: Session, sources: Sequence[Source], fetched: _Fetched, missing: Mapping[str, ClusterError]
) -> dict[str, ClusterError]:
    """Those of the missing nodes whose lines no other node has.  The others are reported."""
    if any(isinstance(source, Service) and source.log for source in sources):
        return dict(missing)
    for name in sorted(missing.keys() & fetched.ages.keys()):
        seconds = max(0, fetched.ages[name])
        age = age_text(timedelta(seconds=seconds)) if seconds >= 120 else f"{seconds} s"
        session.report.warn(f"{name} does not respond. Other nodes have its lines, the latest from {age} ago")
    return {name: error for name, error in missing.items() if name not in fetched.ages}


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
) -> _Fetched:
    """The new lines from every running node.  `places` has how far each log was read, by node and source."""

    def read(node: Node) -> list[Result]:
        scripts = [
            _script(session, source, node, selection, places.get((node.name, source))) for source in sources
        ]
        return session.remote.look(node, scripts, timeout=TIMEOUT)

    answers = session.remote.ask([node for node in session.members() if node.running], read)

    fetched = _Fetched()
    has_several_owners = len({source.id for source in sources}) > 1
    for name, answer in answers.items():
        if isinstance(answer, ClusterError):
            fetched.silent[name] = answer
            continue
        lines = []
        for source, result in zip(sources, answer, strict=True):
            new_lines, places[name, source] = parse_log(name, result.out, places.get((name, source)))
            lines += (
                [replace(line, owner=source.id) for line in new_lines] if has_several_owners else new_lines
            )
            for origin, age in copy_ages(result.out).items():
                fetched.ages[origin] = min(age, fetched.ages.get(origin, age))
        # The lines of a file have the time of its last change.
        fetched.by_node[name] = [line for line in lines if selection.covers(line.when)]
    return fetched
