"""Where the data of services are: on their nodes, or in the archive of a removal.

The list of removals reaches other homes with the record.  While no machine is left to keep the record, the
provider's note has the removals whose archives wait.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.services import data
from ...core.services.data import Folder, Removal
from ...core.spec.absence import absent
from ...core.spec.node import Node
from ...core.spec.service import Service
from ...core.templates import script
from ...effects.providers.base import Noticeboard
from ...effects.store import data as stored
from ..facts import pacemaker
from ..session import Session

# On a machine: a file for each removal whose archive was saved from it or restored to it.
_MARKS_FOLDER = "/etc/sirikata-cluster/data"
_MARKS = Question(f"[ ! -d {_MARKS_FOLDER} ] || ls {_MARKS_FOLDER}", lambda result: result.out.split())


def load(session: Session, services: Sequence[Service]) -> dict[Folder, Removal]:
    """The last removal of each folder that has one.  Lists the unlisted archives of those services."""
    store = session.store
    removals = data.latest([*_unlisted_deletions(session), *stored.removals(store), *_noted(session)])
    for folder, service in data.folders(services).items():
        candidate = stored.unlisted(store, service.id, folder)
        known = removals.get(folder)
        if candidate is None or (known and known.archive and known.id != candidate.id):
            continue
        removals[folder] = candidate
        stored.save_removals(store, removals.values())
        stored.rename_unlisted(store, candidate)
    return removals


def _unlisted_deletions(session: Session) -> list[Removal]:
    """If `down` of an earlier version has ended the machines, it was told to delete what it did not save."""
    if stored.has_list(session.store) or session.store.state().keyed:
        return []
    folders = data.folders(session.spec.services)
    return [Removal(id="", service=service.id, folder=folder) for folder, service in folders.items()]


def _noted(session: Session) -> Sequence[Removal]:
    return () if session.unused else notes(session).get(session.spec.id, ())


def notes(session: Session) -> dict[str, Sequence[Removal]]:
    """The removals in the provider's notes for the clusters of this name, by cluster id."""
    if not isinstance(session.provider, Noticeboard):
        return {}
    removals: dict[str, Sequence[Removal]] = {}
    for cluster_id, text in session.provider.notes().items():
        removals[cluster_id] = stored.from_text(text, f"the note of {cluster_id}")
    return removals


def save(session: Session, removals: Mapping[Folder, Removal]) -> None:
    """Replace the list of removals, here and in the provider's note.  Call it after `changes.begin()`."""
    stored.save_removals(session.store, removals.values())
    leave_note(session, session.spec.id, [removal for removal in removals.values() if removal.archive])


def remember(session: Session) -> None:
    """List what this home knows, before it forgets that the cluster had machines."""
    if data.folders(session.spec.services):
        stored.save_removals(session.store, load(session, session.spec.services).values())


def leave_note(session: Session, cluster_id: str, waiting: Sequence[Removal]) -> None:
    """Replace the provider's note for a cluster; without removals, delete it."""
    if not isinstance(session.provider, Noticeboard):
        return
    try:
        session.provider.leave_note(cluster_id, stored.to_text(waiting) if waiting else "")
    except ClusterError as error:
        # An older IAM policy must not keep `down` from ending machines that cost money.
        text = f"the note that tells other operators of saved data was not updated ({error})"
        if waiting:
            remedy = f"so run here next: fab up {session.spec.name}"
            session.fall_short(f"{text}. They may start the services without their data, {remedy}")
        else:
            session.report.warn(text)


def machine_of(session: Session, folder: Folder) -> Node | None:
    """The machine of a folder's node; None if it has none."""
    if session.unused:
        return None
    return next((node for node in session.members() if node.index == folder.index), None)


def mark(session: Session, node: Node, removal: Removal) -> None:
    """Note on a machine that it has the contents of a removal's archive."""
    session.remote.sudo(node, script("services/data-mark.sh", folder=_MARKS_FOLDER, id=removal.id))


def _is_marked(session: Session, node: Node, removal: Removal) -> bool:
    """Whether a machine has the contents of a removal's archive, or newer ones.  Raises ClusterError."""
    answer = session.ask([node], _MARKS)[node.name]
    if isinstance(answer, ClusterError):
        raise answer
    return removal.id in answer


def delete_if_marked(session: Session, node: Node, removal: Removal) -> None:
    """Delete the archive of a removal that counts no longer, if a machine has its contents."""
    if removal.archive and _is_marked(session, node, removal):
        session.store.forget_secret(removal.file_name)


def in_use(session: Session) -> set[Folder]:
    """The folders of the services in Pacemaker's configuration.  Raises ClusterError if no node has one.

    Saving takes a service out of it.  So an archive of such a folder is older than what the service wrote.
    """
    running = session.running()
    all_nodes = [*running, *absent(session.spec, running)]
    configured = pacemaker.parsed(session, pacemaker.cib(session, running), all_nodes)
    return set(data.folders(configured.values()))


def seen_in_use(session: Session) -> set[Folder]:
    """Like in_use(), but empty for a cluster that does not run."""
    if not session.unused:
        with suppress(ClusterError):
            return in_use(session)
    return set()


def is_live(session: Session, node: Node, removal: Removal) -> bool:
    """Whether a running machine has the data, in spite of a removal.  Raises ClusterError."""
    return _is_marked(session, node, removal) or removal.folder in in_use(session)
