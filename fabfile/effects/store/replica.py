"""A home as a replica of the record that the cluster's machines keep."""

import hashlib
import time
from dataclasses import dataclass, replace
from pathlib import Path

from ...core.errors import StoreError
from ...core.spec.cluster import ClusterSpec
from ...core.team import record as records
from ...core.team.record import SPEC, Record
from .. import host, keys
from . import files
from .home import own
from .store import Store

_FILE = "replica.json"
_PUBLIC_KEY = "secrets/ssh_key.pub"
# Revisions without a confirmation that are remembered.
_MOST_SENT = 100


@dataclass(frozen=True, kw_only=True)
class Position:
    """How the files of a home relate to the record.

    token     random; with the place of the home, it tells this home from others
    revision  the newest one that a machine is known to have, and whose changes are here
    digest    of the files at that revision
    sent      later revisions of this home, which a machine may have
    adopted   whether another home has created the cluster
    """

    token: str = ""
    revision: int = 0
    digest: str = ""
    sent: tuple[int, ...] = ()
    adopted: bool = False


class Replica:
    """The shared files of one cluster in this home.  Its user holds the lock of the home."""

    def __init__(self, store: Store, provider: str) -> None:
        self._store = store
        self._provider = provider
        self._path = store.folder / _FILE
        self.position = Position(token=keys.mark())
        if self._path.exists():
            self.position = files.read_document(self._path, Position)

    @property
    def home(self) -> str:
        """A word that differs between homes, also if one is a copy of the other."""
        place = f"{self.position.token} {host.name()} {own()}"
        return hashlib.sha256(place.encode(errors="surrogateescape")).hexdigest()[:32]

    def read(self) -> dict[str, bytes]:
        """The files that belong to the record, as they are now."""
        folder = self._store.folder
        contents = {}
        for path in [*folder.glob("*"), *folder.glob("secrets/*")]:
            name = path.relative_to(folder).as_posix()
            if not records.is_shared(name, self._provider):
                continue
            try:
                contents[name] = path.read_bytes()
            except FileNotFoundError:  # another thread has just deleted it
                continue
        return contents

    def is_foreign(self, record: Record) -> bool:
        """Whether a record has changes that this home lacks."""
        return record.revision > self.position.revision and record.revision not in self.position.sent

    def keep_unshared(self) -> Path | None:
        """Copy the files to a new folder if they have changes that no machine has.  Returns that folder."""
        contents = self.read()
        if records.KEY not in contents or records.digest(contents) == self.position.digest:
            return None
        folder = self._store.folder / "replaced" / time.strftime("%Y%m%d-%H%M%S")
        for name, content in contents.items():
            files.replace(folder / name, content)
        return folder

    def next_revision(self, after: int) -> int:
        """A revision for the present files, which is noted as sent.

        It follows the clock, so that it also exceeds the revisions of machines that no longer exist.
        """
        revision = max(after + 1, self.position.revision + 1, time.time_ns() // 1_000_000)
        self._save(replace(self.position, sent=(*self.position.sent[-_MOST_SENT:], revision)))
        return revision

    def confirm(self, record: Record) -> None:
        """Note that a machine has saved a record of this home."""
        if record.revision <= self.position.revision:
            return
        sent = tuple(revision for revision in self.position.sent if revision > record.revision)
        digest = records.digest(record.files)
        self._save(replace(self.position, revision=record.revision, digest=digest, sent=sent))

    def install(self, record: Record, own_spec: ClusterSpec) -> None:
        """Replace the files of this home by a record; `own_spec` has the paths of this computer.

        After an interruption, the next command installs it again.  Raises StoreError.
        """
        store = self._store
        spec = spec_of(record)
        if spec.name != store.name:
            raise StoreError(f"the machines belong to the cluster {spec.name!r}, not to {store.name!r}")
        has_own_key = self._provider != "local" and store.secret("ssh_key") is not None
        kept = {SPEC, _PUBLIC_KEY} if has_own_key else {SPEC}

        for name in self.read().keys() - record.files.keys() - kept:
            (store.folder / name).unlink()
        for name, content in record.files.items():
            if name not in kept and records.is_shared(name, self._provider):
                files.replace(store.folder / name, content)
        store.save_spec(records.with_own_paths(spec, own_spec, str(store.folder / "fencing")))

        position = replace(self.position, revision=record.revision, sent=(), adopted=not has_own_key)
        self._save(replace(position, digest=records.digest(self.read())))

    def _save(self, position: Position) -> None:
        files.write_document(self._path, position)
        self.position = position


def spec_of(record: Record) -> ClusterSpec:
    """The specification in a record.  Raises StoreError if this version cannot read it."""
    try:
        return files.read_document(Path(SPEC), ClusterSpec, record.files[SPEC])
    except StoreError as error:
        raise StoreError(
            f"the specification that {record.author} has saved in the cluster cannot be read"
            f" ({error.__cause__ or error}). Use the same version of this tool"
        ) from error
