"""Load one database from the backups into a running server: beside the original, or over another one."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from datetime import datetime
from functools import partial

from ...core.consent import Consent
from ...core.errors import ClusterError, Problem, UsageError, shown
from ...core.postgresql import copying, settings
from ...core.postgresql.copying import Content, DatabaseCopy, Place
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.database import Database
from ...effects import changes
from ...node.shared.messages import CopyOrder, Target
from ..calls import Program, running_node
from ..facts import backups
from ..facts import postgresql as facts
from ..pacemaker.suspension import suspended
from ..session import Session
from . import declared_extensions, guard, views

_PROGRAM = Program("postgresql.copying")


@dataclass(frozen=True)
class _Load:
    """What the destination's primary, `node`, is to load.  `backup_time`: that of the target's backup."""

    node: str
    target: Target
    order: CopyOrder
    replaces: bool
    backup_time: str


def copy(
    session: Session,
    database: str,
    into: str,
    moment: datetime | None = None,
    *,
    delete_data: bool = False,
    confirm: Callable[[Sequence[Step]], bool] | None = None,
) -> DatabaseCopy:
    """Load a database, as it was at a moment or is now, into another one.  The original is not touched.

    An existing database is replaced only with `delete_data`, or if `confirm` agrees, and only once the copy
    is complete.  Applications may deploy while it is loaded.  May be interrupted and repeated.
    """

    def require_consent(steps: Sequence[Step]) -> None:
        if not (delete_data or changes.active() or (confirm and confirm(steps))):
            Consent().require(steps)

    source, destination = _places(session, database, into)
    prepare = partial(_prepare, session, source, destination, moment, require_consent)
    load = session.turn.once("prepare", prepare)

    with _cleaned_after_failure(session, source, destination):
        fill = partial(_fill, session, source, destination, load)
        last_commit = session.turn.aside("fill", fill, stop=lambda: None)  # no rollback takes over from it

        clients = copying.clients(session.spec.services, source, destination) if load.replaces else []
        with suspended(session, clients):
            options = {"destination": _named(destination.server), "name": destination.name}
            size = _PROGRAM.call(session, load.node, "publish", replaces=load.replaces, **options)
            declared_extensions.create(session, destination.server)

    return DatabaseCopy(
        source=str(source),
        server=destination.server.id,
        name=destination.name,
        owner=load.order.owner,
        time=last_commit or load.backup_time,
        size=size,
        replaced=load.replaces,
    )


def _prepare(
    session: Session,
    source: Place,
    destination: Place,
    moment: datetime | None,
    require_consent: Callable[[Sequence[Step]], None],
) -> _Load:
    """Check the copy, announce its steps, and bring the source's last commits into its backups."""
    origin = _writable(session, source.server)
    node = _writable(session, destination.server).primary
    originals = _databases(session, source.server, origin.primary)
    existing = _databases(session, destination.server, node)
    problems = copying.new_name_problems(destination, existing)
    if not moment and source.name not in originals:
        text = f"it has no database {shown(source.name)}, only {listed(sorted(originals))}"
        problems.append(Problem(source.server.id, "", text))
    if problems:
        raise UsageError(problems)

    # The leftovers of a machine that lost its power would count against the room.
    changes.do(partial(_clean, session, source, destination))
    standby_room = _require_room(session, source, destination, moment, originals.get(source.name))

    replaces = destination.name in existing
    clients = copying.clients(session.spec.services, source, destination) if replaces else []
    when = f"of {moment.isoformat(sep=' ', timespec='seconds')}" if moment else "as it is now"
    steps = _steps(destination, f"a copy of {source} {when}", clients, replaces=replaces)
    if replaces:
        require_consent(steps)
    changes.begin(*steps)

    with session.report.step(f"complete the backups of {source.server.id}"):
        _PROGRAM.call(session, origin.primary, "archive", server=_named(source.server))
        content = backups.inventory(session, source.server, running_node(session, node))
        target = backups.target(source.server, content, moment)

    owner = copying.owner(source, destination, existing)
    times = {backup.label: backup.time for backup in content.repository.backups}
    order = CopyOrder(source.name, destination.name, owner, standby_room)
    return _Load(node, target, order, replaces, times[target.label])


def _fill(session: Session, source: Place, destination: Place, load: _Load) -> str:
    """Load the copy under a temporary name.  Returns the time of its last commit; empty if there was none."""
    with session.report.step(f"restore {source} into a scratch folder on {load.node}, and load it"):
        last_commit: str = _PROGRAM.call(
            session,
            load.node,
            "fill",
            source=_named(source.server),
            destination=_named(destination.server),
            target=asdict(load.target),
            settings=settings.for_replay(source.server),
            order=asdict(load.order),
        )
    return last_commit


def _places(session: Session, database: str, into: str) -> tuple[Place, Place]:
    """The source and the destination.  A lone name that is no server's id is a database beside the source."""
    server_id, _, name = database.partition("/")
    source = copying.place(views.find(session, server_id), name)
    server_id, slash, name = into.partition("/")
    if slash or server_id in session.spec.database_ids:
        destination = copying.place(views.find(session, server_id), name)
    else:
        destination = Place(source.server, into)
    if problems := copying.name_problems(source, destination):
        raise UsageError(problems)
    views.require_backups(session, source.server)
    return source, destination


def _writable(session: Session, server: Database) -> DatabaseView:
    """The state of a server.  Raises ClusterError unless it takes writes."""
    guard.require_free(session, server)
    view = facts.view(session, server)
    # The scratch folder may hold the data of an interrupted restore.
    if view.state != "running" or backups.pending(session, server):
        raise ClusterError(
            f"{server.id} must take writes for a copy. To repair it: fab up {session.spec.name}"
        )
    return view


def _named(server: Database) -> tuple[str, int, int]:
    return server.id, server.version, server.port


def _databases(session: Session, server: Database, primary: str) -> dict[str, Content]:
    answers = session.patient().ask([running_node(session, primary)], copying.question(server))
    return facts.answered(answers)[primary]


def _require_room(
    session: Session, source: Place, destination: Place, moment: datetime | None, original: Content | None
) -> dict[str, int]:
    """Raise UsageError unless the backups have the moment, and it fits.  Returns the standbys' free bytes."""
    view = facts.view(session, destination.server)
    content = backups.inventory(session, source.server, views.primary(session, destination.server))
    label = backups.target(source.server, content, moment).label
    [backup] = [backup for backup in content.repository.backups if backup.label == label]

    # These are estimates.  The node checks again when it knows the size at that moment.
    scratch = max(backup.size, facts.view(session, source.server).size or 0)
    free = {replica.node: replica.free for replica in view.copies if replica.free is not None}
    size = original.size if original else backup.size
    if problems := copying.room_problems(free, view.primary, copy=size, scratch=scratch):
        raise UsageError(problems)
    return {node: room for node, room in free.items() if node != view.primary}


def _steps(destination: Place, content: str, clients: Sequence[str], *, replaces: bool) -> list[Step]:
    if not replaces:
        return [Step(str(destination), f"create it from {content}")]
    return [
        Step(str(destination), f"replace it with {content}", effect="delete", consent="delete_data"),
        *(Step(service, "stop it for the exchange", effect="restart") for service in clients),
    ]


def _clean(session: Session, source: Place, destination: Place) -> None:
    """Delete what an unfinished copy has left, on each node that answers."""
    replicas = facts.view(session, destination.server).copies
    nodes = [replica.node for replica in replicas if replica.state != "unknown"]
    servers = {"source": _named(source.server), "destination": _named(destination.server)}
    _PROGRAM.call_on(session, nodes, "clean", **servers)


@contextmanager
def _cleaned_after_failure(session: Session, source: Place, destination: Place) -> Iterator[None]:
    try:
        yield
    except ClusterError, KeyboardInterrupt:
        try:
            with session.report.step("delete the unfinished copy"):
                _clean(session, source, destination)
        except ClusterError as error:
            session.report.warn(
                f"{error}\nThe same command deletes the unfinished copy when you run it again"
            )
        raise
