"""The phase of data: archives go back to their nodes, and no service starts without data that it had."""

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from ...core.errors import ClusterError, Problem, UsageError
from ...core.preview import Step
from ...core.services import data
from ...core.services.data import Folder, Removal
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node, node_name
from ...core.spec.service import Service
from ...core.templates import script
from ...effects import changes
from ...effects.files import archive
from ...effects.files.saved import damage
from ...effects.store import data as stored
from ..phase import Operation, Phase, needs_no_puppet
from ..session import Session
from . import backups
from . import removals as data_removals


def deletion_command(cluster: str, folder: Folder) -> str:
    """The command after which the service of a folder starts without its data."""
    return f"fab cluster.nodes.terminate {cluster} --index={folder.index} --delete-data"


def obstacle(session: Session, folder: Folder, removal: Removal | None) -> str:
    """Why this home could not give a new machine the data of a folder; empty if it could, or need not."""
    if removal and not removal.archive:
        return ""
    go_there = f"let that operator run: fab up {session.spec.name}"
    if removal is None or folder in data_removals.seen_in_use(session):
        return (
            f"{node_name(folder.index)} has no machine, and no archive of them is known here. If another"
            f" operator has removed the machine, {go_there}"
        )
    path = stored.archive_path(session.store, removal)
    if not path.exists():
        return f"they are saved in {removal.archive}. Copy that file to {path.parent}; or {go_there}"
    if reason := damage(path):
        return f"{path} is damaged ({reason}). Replace it by a good copy"
    return ""


def missing(session: Session, services: Sequence[Service]) -> list[Problem]:
    """A problem for each of those services whose data are not on its node, in this home or in a backup."""
    # An earlier command of a dry run has removed the machines, and would have saved the data.
    if changes.has_left_machines(session.spec.name):
        return []
    folders = _unsettled(session, services)
    if not folders:
        return []
    removals = data_removals.load(session, services)
    had_data = data.folders(session.spec.services)
    restorable = backups.restorable(session)

    problems = []
    for folder, service in folders.items():
        removal = removals.get(folder)
        if removal is None and (folder not in had_data or folder in restorable):
            continue
        if _may_have_data(session, folder, removal):
            continue
        if reason := obstacle(session, folder, removal):
            problems.append(_refusal(session, service, folder, reason))
    return problems


def _unsettled(session: Session, services: Sequence[Service]) -> dict[Folder, Service]:
    """The folders of those services, unless all of them are in use on their machines."""
    folders = data.folders(services)
    if not folders or stored.removals(session.store):
        return folders
    has_machines = all(data_removals.machine_of(session, folder) for folder in folders)
    if has_machines and data_removals.seen_in_use(session).issuperset(folders):
        return {}
    return folders


def _may_have_data(session: Session, folder: Folder, removal: Removal | None) -> bool:
    """Whether the machine of a folder has the data, or cannot be asked yet."""
    node = data_removals.machine_of(session, folder)
    if node is None:
        return False
    if removal and node.running:
        with suppress(ClusterError):
            return data_removals.is_live(session, node, removal)
    return True


def _refusal(session: Session, service: Service, folder: Folder, reason: str) -> Problem:
    command = deletion_command(session.spec.name, folder)
    has_backups = folder in backups.restorable(session)
    way_out = "return to their last backup" if has_backups else "start it without them"
    text = f"it needs its data ({folder}), but {reason}. If they are lost, {way_out}: {command}"
    return Problem(service.id, "data", text)


def require_present(session: Session) -> None:
    """Raise UsageError if a service of the cluster would start without its data.

    Call it before a node gets a machine: Pacemaker starts a service there as soon as that has joined.
    """
    if problems := missing(session, session.spec.services):
        raise UsageError(problems)


def change_problems(session: Session, wanted: Sequence[Service]) -> list[Problem]:
    """Why the cluster cannot run those services with the data that they had."""
    return data.change_problems(session.spec, wanted) or missing(session, wanted)


def supersede_namesakes(session: Session, *, delete_data: bool) -> None:
    """For a new cluster: raise UsageError if one of its name is down and has saved data.

    With `delete_data` the provider forgets that cluster instead; its archives stay in their home.
    """
    problems = []
    for cluster_id, removals in data_removals.notes(session).items():
        if delete_data:
            forget = partial(data_removals.leave_note, session, cluster_id, ())
            changes.do(forget, Step(cluster_id, "give up its saved data", effect="delete"))
            continue
        for removal in removals:
            text = (
                f"the cluster {cluster_id} is down, and the data of {removal.service} are saved in"
                f" {removal.archive}. With that state directory, run: fab up {session.spec.name}. If they are"
                " lost, create a new cluster without them: fab up --file=FILE --delete-data"
            )
            problems.append(Problem("", "delete_data", text))
    if problems:
        raise UsageError(problems)


def restore(session: Session, services: Sequence[Service]) -> None:
    """Give the nodes the data of those services, before they start.

    Raises UsageError if this home lacks an archive, or a node its machine.
    """
    folders = _unsettled(session, services)
    if not folders:
        return
    removals = data_removals.load(session, services)

    for folder, service in folders.items():
        removal = removals.get(folder)
        if removal is None:
            continue
        node = session.node(folder.index)
        if removal.archive and not data_removals.is_live(session, node, removal):
            if reason := obstacle(session, folder, removal):
                raise UsageError([_refusal(session, service, folder, reason)])
            _upload(session, node, removal)
        if removal.archive:
            backups.supersede(session, folder)
        del removals[folder]
        data_removals.save(session, removals)
        data_removals.delete_if_marked(session, node, removal)


def _upload(session: Session, node: Node, removal: Removal) -> None:
    folder = removal.folder
    path = stored.archive_path(session.store, removal)
    send = partial(archive.send, [path], progress=lambda percent: None)
    with session.report.step(f"restore the data of {removal.service} on {node.name}"):
        unpack = script("services/data-restore.sh", "services/data-place.sh", path=folder.path)
        result = session.remote.sudo(node, unpack, stdin=send)
        data_removals.mark(session, node, removal)
    if moved_to := result.out.strip():
        session.report.warn(f"{removal.service}: {folder} had other files, which are now in {moved_to}")


@dataclass(frozen=True)
class Facts:
    """The data that are not settled on their nodes.

    removals    those that still count, by the id of the service
    live        the folders among them that their machines have anyway
    unused      the archives in this home that no service will get
    restorable  the folders that have backups
    """

    removals: Mapping[str, Removal]
    live: Collection[Folder] = ()
    unused: Sequence[Path] = ()
    restorable: Collection[Folder] = ()


def gather(session: Session) -> Facts:
    folders = _unsettled(session, session.spec.services)
    known = data_removals.load(session, session.spec.services) if folders else {}
    removals = {service.id: known[folder] for folder, service in folders.items() if folder in known}
    live = [
        removal.folder for removal in removals.values() if _may_have_data(session, removal.folder, removal)
    ]
    needed = {removal.file_name for removal in removals.values()}
    unused = [path for path in stored.archives(session.store) if path.name not in needed]
    return Facts(removals, live, unused, backups.restorable(session))


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    steps = []
    for service_id, removal in facts.removals.items():
        if not removal.archive and removal.folder in facts.restorable:
            action = "go on from the last backup of its data"
        elif not removal.archive:
            action = "go on without its earlier data"
        elif removal.folder in facts.live:
            action = "keep the data that its node has"
        else:
            action = "restore its data"
        steps.append(Step(service_id, action))
    return [Operation(steps, partial(restore, services=spec.services), rehearse=require_present)]


def warnings(spec: ClusterSpec, facts: Facts) -> list[str]:
    texts = []
    for path in facts.unused:
        texts.append(
            f"{path} was not restored, since its service has other data by now, or was removed. Unpack the"
            " files that you need from it (tar -xzf), then delete it"
        )
    return texts


PHASE = Phase(gather=gather, plan=plan, warnings=warnings, precedes_puppet=needs_no_puppet)
