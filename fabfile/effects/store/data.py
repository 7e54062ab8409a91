"""The archives with data of services in a home, and the list of the removals that made them."""

from collections.abc import Iterable
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from ...core.errors import StoreError
from ...core.services.data import Folder, Removal, Removals, removal_id
from .. import host
from ..files.text import writing
from . import files
from .store import Store

# Part of the record, so every operator gets it.  The archives are not.
_FILE = "data.json"


def has_list(store: Store) -> bool:
    """Whether removals were ever listed, which earlier versions did not do."""
    return (store.folder / _FILE).exists()


def removals(store: Store) -> tuple[Removal, ...]:
    """The listed removals.  Raises StoreError."""
    if not has_list(store):
        return ()
    return files.read_document(store.folder / _FILE, Removals).removals


def save_removals(store: Store, listed: Iterable[Removal]) -> None:
    files.write_document(store.folder / _FILE, Removals(tuple(listed)))


def to_text(listed: Iterable[Removal]) -> str:
    """Removals as one line of text."""
    return files.document_text(Removals(tuple(listed)), indent=None)


def from_text(text: str, source: str) -> tuple[Removal, ...]:
    """The removals in a result of to_text().  Raises StoreError, which names the `source`."""
    return files.read_document(Path(source), Removals, text.encode()).removals


def new_removal(service_id: str, folder: Folder) -> Removal:
    """A removal at this moment, without an archive."""
    return Removal(id=removal_id(datetime.now(UTC)), service=service_id, folder=folder)


def saved_here(store: Store, removal: Removal) -> Removal:
    """That removal with an archive in this home."""
    return replace(removal, archive=f"{host.operator()}:{archive_path(store, removal)}")


def archive_path(store: Store, removal: Removal) -> Path:
    """Where this home has the archive of a removal, if it has it."""
    return store.secret_path(removal.file_name)


def archives(store: Store) -> list[Path]:
    """All archives in this home."""
    return sorted(store.secret_path("").glob("data-*.tar.gz"))


def unlisted_path(store: Store, service_id: str) -> Path:
    """The place of an archive that names no removal: earlier versions saved it, or the user put it there."""
    return store.secret_path(f"data-{service_id}.tar.gz")


def unlisted(store: Store, service_id: str, folder: Folder) -> Removal | None:
    """A removal for the archive at unlisted_path(), dated by that file; None if there is none."""
    path = unlisted_path(store, service_id)
    if not path.exists():
        return None
    modified = datetime.fromtimestamp(path.stat().st_mtime, UTC)
    return saved_here(store, Removal(id=removal_id(modified), service=service_id, folder=folder))


def rename_unlisted(store: Store, removal: Removal) -> None:
    """Give the archive of a result of unlisted() its name."""
    target = archive_path(store, removal)
    with writing(target, StoreError):
        files.rename(unlisted_path(store, removal.service), target)
