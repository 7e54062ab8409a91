"""Save the data of services in this home before their machines are removed, or let them be deleted."""

from collections.abc import Callable, Collection, Sequence

from ...core.errors import ClusterError, NodeError, Problem, UsageError
from ...core.look import Question
from ...core.preview import Step
from ...core.report import listed
from ...core.services import data
from ...core.services.data import Folder, Removal
from ...core.spec.node import Node
from ...core.templates import script
from ...effects.files.saved import damage
from ...effects.files.text import writing
from ...effects.store import data as stored
from ...effects.store import files
from ..facts import pacemaker
from ..pacemaker import configuration
from ..session import Session
from . import backups, leftovers
from . import removals as data_removals
from . import restore as data_restore

_PIECE = 1 << 20  # bytes


def problems(session: Session, machines: Sequence[Node]) -> list[Problem]:
    """The data on those machines that save() cannot keep."""
    refusals = leftovers.problems(session, machines)
    holders = _holders(session, machines)
    if not holders:
        return refusals
    services = data.folders(session.spec.services)
    removals = data_removals.load(session, session.spec.services)
    running = [node for node in machines if node.running and node in holders.values()]
    session.ask(running, *map(_omissions, holders))

    for folder, node in holders.items():
        service_id = services[folder].id
        if not node.running:
            obstacle = f"{node.name} does not run. Switch it on first"
            refusals.append(_refusal(session, service_id, folder, obstacle))
            continue
        try:
            if not _awaits_archive(session, node, removals.get(folder)):
                _omitted(session, node, folder)
        except ClusterError as error:
            obstacle = f"they cannot be read ({error}). Correct that first"
            refusals.append(_refusal(session, service_id, folder, obstacle))
    return refusals


def check(session: Session, machines: Sequence[Node]) -> list[Step]:
    """The steps of save().  Raises UsageError with the data that cannot be saved; warns of omitted parts."""
    if refusals := problems(session, machines):
        raise UsageError(refusals)
    holders = _holders(session, machines)
    services = data.folders(session.spec.services)
    removals = data_removals.load(session, session.spec.services) if holders else {}

    steps = []
    for folder, node in holders.items():
        if _awaits_archive(session, node, removals.get(folder)):
            continue
        service_id = services[folder].id
        for line in _omitted(session, node, folder):
            session.report.warn(f"{service_id}: on {node.name}, {line}")
        steps.append(Step(service_id, f"stop it, and save {folder} on this computer"))
    return steps


def _holders(session: Session, machines: Sequence[Node]) -> dict[Folder, Node]:
    """The folders on the nodes of those machines, each with its machine."""
    by_index = {node.index: node for node in machines if not node.gone}
    folders = data.folders(session.spec.services)
    return {folder: by_index[folder.index] for folder in folders if folder.index in by_index}


def _awaits_archive(session: Session, node: Node, removal: Removal | None) -> bool:
    """Whether a machine is a new one, to which an archive has not been restored yet.  Raises ClusterError."""
    if removal is None or not removal.archive:
        return False
    return not data_removals.is_live(session, node, removal)


def _omissions(folder: Folder) -> Question[list[str]]:
    """The parts of a folder that are not saved, as sentences; it fails if nothing can be saved."""
    text = script("services/data-folder.sh", path=folder.path)
    return Question(text, lambda result: result.out.splitlines())


def _omitted(session: Session, node: Node, folder: Folder) -> list[str]:
    """Raises ClusterError if nothing can be saved."""
    answer = session.ask([node], _omissions(folder))[node.name]
    if isinstance(answer, ClusterError):
        raise answer
    return answer


def _refusal(session: Session, service_id: str, folder: Folder, obstacle: str) -> Problem:
    name = session.spec.name
    way_out = f"to delete them: {data_restore.deletion_command(name, folder)}"
    if folder in backups.restorable(session):
        way_out = f"to return to their last backup: {data_restore.deletion_command(name, folder)}"
    if session.spec.provider == "adhoc":
        way_out = f"to leave them on that host: fab service.remove {name} {service_id}"
    text = f"its data ({folder}) would be lost, since {obstacle}; or, {way_out}"
    return Problem(service_id, "delete_data", text)


def save(session: Session, machines: Sequence[Node]) -> None:
    """Stop the services that have data on those machines, and save the data.

    `up` starts them again, also after an interruption.
    """
    holders = _holders(session, machines)
    removals = data_removals.load(session, session.spec.services) if holders else {}
    for folder, node in list(holders.items()):
        if _awaits_archive(session, node, removals.get(folder)):
            del holders[folder]
    if not holders:
        return
    services = data.folders(session.spec.services)
    ids = [service.id for service in session.spec.services if data.folder_of(service) in holders]
    archives = {
        folder: stored.saved_here(session.store, stored.new_removal(services[folder].id, folder))
        for folder in holders
    }

    def download() -> None:
        for folder, node in holders.items():
            _download(session, node, archives[folder])

    with session.report.step(f"save the data of {listed(ids)}"):
        # Only Pacemaker may show that an earlier archive is outdated, and the services leave it next.
        outdated = {folder: removals.pop(folder) for folder in holders if folder in removals}
        if outdated:
            data_removals.save(session, removals)
        configured = pacemaker.services(session, session.running())
        if to_stop := [service_id for service_id in ids if service_id in configured]:
            configuration.remove(session, to_stop, between=download)
        else:
            download()

        for folder, node in holders.items():
            removal = archives[folder]
            data_removals.mark(session, node, removal)
            removals[folder] = removal
            data_removals.save(session, removals)
            if folder in outdated:
                data_removals.delete_if_marked(session, node, outdated[folder])


def _download(session: Session, node: Node, removal: Removal) -> None:
    """Write the archive of a removal.  It gets its name only after a check."""
    archive = stored.archive_path(session.store, removal)
    name = f"data-{removal.service}.part"

    def receive(read: Callable[[int], bytes]) -> None:
        pieces = iter(lambda: read(_PIECE), b"")
        session.store.save_secret(name, lambda target: target.writelines(pieces))

    try:
        pack = script("services/data-save.sh", path=removal.folder.path)
        session.remote.receive(node, pack, receive, sudo=True)
        received = session.store.secret_path(name)
        if reason := damage(received):
            problem = f"the data of {removal.service} arrived damaged ({reason}). Run the same command again"
            raise NodeError(node.name, problem)
        with writing(archive):
            files.rename(received, archive)
    finally:
        session.store.forget_secret(name)


def unsaved(session: Session, indexes: Collection[int]) -> list[Folder]:
    """The folders on those nodes that this home could not restore to new machines."""
    folders = [folder for folder in data.folders(session.spec.services) if folder.index in indexes]
    if not folders:
        return []
    removals = data_removals.load(session, session.spec.services)
    return [folder for folder in folders if data_restore.obstacle(session, folder, removals.get(folder))]


def is_missed(session: Session, index: int) -> bool:
    """Whether `up` refuses to start a service of that node for lack of its data."""
    services = [service for service in session.spec.services if service.on == index]
    return bool(data_restore.missing(session, services))


def deletion_steps(session: Session, folders: Sequence[Folder]) -> list[Step]:
    """The steps of give_up()."""
    services = data.folders(session.spec.services)
    restorable = backups.restorable(session) if folders else set()
    steps = []
    for folder in folders:
        details = ("`up` restores their last backup",) if folder in restorable else ()
        steps.append(Step(services[folder].id, f"give up its data ({folder})", details, effect="delete"))
    return steps


def give_up(session: Session, folders: Sequence[Folder]) -> None:
    """Let the services of those folders start without their data.  No archive is deleted."""
    if not folders:
        return
    services = data.folders(session.spec.services)
    removals = data_removals.load(session, session.spec.services)
    for folder in folders:
        removals[folder] = stored.new_removal(services[folder].id, folder)
    data_removals.save(session, removals)


def require_no_archives(session: Session) -> None:
    """Raise ClusterError if this home has archives, which would be deleted with the cluster's folder."""
    if archives := stored.archives(session.store):
        raise ClusterError(
            f"{session.spec.name!r} has saved data of services: {', '.join(map(str, archives))}. To go on,"
            " move or delete these files"
        )


def withdraw_note(session: Session) -> None:
    """Tell other homes that the archives of this home wait no longer."""
    if not stored.has_list(session.store):
        return
    noted = data_removals.notes(session).get(session.spec.id, ())
    others = [removal for removal in noted if stored.saved_here(session.store, removal) != removal]
    if len(others) < len(noted):
        data_removals.leave_note(session, session.spec.id, others)
