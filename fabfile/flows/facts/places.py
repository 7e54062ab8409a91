"""What the state directory knows of the places of backups: how to use them, and what they have got."""

import json
from dataclasses import dataclass, field, replace

from ...core.backups import places
from ...core.backups.places import Access
from ...effects.store import files, log
from ...node.shared.backups import Repository
from ..session import Session

_FILE = "backups.json"


@dataclass(frozen=True, kw_only=True)
class _Places:
    """`access` is by place.  `made` identifies the last backup that a command has made, by repository."""

    access: dict[str, Access] = field(default_factory=dict)
    made: dict[str, str] = field(default_factory=dict)


def _read(session: Session) -> _Places:
    path = session.store.secret_path(_FILE)
    return files.read_document(path, _Places) if path.exists() else _Places()


def _write(session: Session, known: _Places) -> None:
    if known != _read(session):
        files.write_document(session.store.secret_path(_FILE), known)


def key_file(repository: str) -> str:
    """The file in which earlier versions have stored the access key of one repository."""
    return f"{repository}-s3.json" if "." in repository else f"postgresql-{repository}-s3.json"


def access(session: Session, place: str, repository: str = "") -> Access:
    """The stored access to a place, or to the repository of that name there."""
    stored = _read(session).access.get(place)
    if stored is None:
        stored = Access(key=_key_of_an_entry(session, place, repository))
    conceal(stored)
    return stored


def _key_of_an_entry(session: Session, place: str, repository: str) -> tuple[str, str] | None:
    if not places.is_bucket(place):
        return None
    names = [repository]
    names += [database.id for database in session.spec.databases if database.backup == place]
    names += [volume.repository for volume in session.spec.volumes if volume.backup == place]
    for name in names:
        if content := session.store.secret(key_file(name)):
            key_id, secret = json.loads(content)
            return key_id, secret
    return None


def conceal(secrets: Access) -> None:
    if secrets.key:
        log.conceal([secrets.key[1]])
    if secrets.passphrase:
        log.conceal([secrets.passphrase])


def save_access(session: Session, place: str, new: Access) -> None:
    known = _read(session)
    _write(session, replace(known, access=known.access | {place: new}))


def passphrases(session: Session) -> dict[str, str]:
    """The key of each encrypted place that a cluster has written to, also of its former ones."""
    stored = _read(session).access
    return {
        place: known.passphrase
        for place, known in stored.items()
        if known.passphrase and session.spec.writable(place)
    }


def repository(session: Session, place: str, name: str) -> Repository:
    """The repository of that name, with the stored access and the cluster's schedule."""
    plain = places.repository(place, name, session.spec.id, access(session, place, name))
    return places.scheduled(plain, session.spec.backup)


def last_made(session: Session, name: str) -> str:
    """The mark of the last backup that a command has made in the repository of that name, if any."""
    return _read(session).made.get(name, "")


def all_made(session: Session) -> list[str]:
    """The names of the repositories that have a mark."""
    return [name for name, mark in _read(session).made.items() if mark]


def note_made(session: Session, name: str, mark: str) -> None:
    known = _read(session)
    if known.made.get(name, "") != mark:
        _write(session, replace(known, made=known.made | {name: mark}))
