"""The backups of secrets and certificates.  Each command that changes one of them ends with a backup."""

import hashlib
import json
import re
from collections.abc import Collection
from dataclasses import asdict, dataclass, field, replace
from datetime import datetime
from typing import Any

from ...core.alerts.settings import needed_secrets
from ...core.backups.places import SECRETS, Entry
from ...core.errors import ClusterError
from ...core.postgresql.files import REPLICATOR
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.service import needed_secrets as secrets_of
from ...core.upgrades import root_services, secret_backups
from ...effects import changes, keys
from ...effects.store import log
from ..facts import authorities, places, postgresql
from ..phase import Operation, Phase
from ..proxy import acme, certificates
from ..releases import secrets
from ..replicas import snapshots
from ..session import Session

# The other authorities and passwords stay behind, so that a returning node cannot join the new databases.
_CERTIFICATE = re.compile(rf"acme-[\w.-]+\.pem|{re.escape(authorities.SECRETS['proxy'])}")


@dataclass(frozen=True, kw_only=True, repr=False)
class Content:
    """One backup.

    secrets       the user's secrets, by name
    passwords     by the id of a database, and by role
    certificates  with their keys, by the names of their files in the state directory
    applications  their names
    root_services  the ids of the services that run as root without naming a user; None: all of them do
    """

    secrets: dict[str, str] = field(default_factory=dict)
    passwords: dict[str, dict[str, str]] = field(default_factory=dict)
    certificates: dict[str, str] = field(default_factory=dict)
    applications: list[str] = field(default_factory=list)
    root_services: list[str] | None = None


def entry(place: str) -> Entry:
    """The repository exists also without a key, since its snapshots tell whose place this is."""
    return Entry(subject="the secrets", repository=SECRETS, place=place, created=False)


def _content(session: Session) -> Content:
    as_root = root_services.saved_ids(session.spec)
    if not session.spec.backup.key:
        return Content(root_services=as_root)
    passwords = {database.id: postgresql.passwords(session, database) for database in session.spec.databases}
    for by_role in passwords.values():
        by_role.pop(REPLICATOR, None)
    files = filter(_CERTIFICATE.fullmatch, session.store.secret_names(""))
    return Content(
        secrets={name: secrets.value(session, name) or "" for name in secrets.names(session)},
        passwords=passwords,
        certificates={name: (session.store.secret(name) or b"").decode() for name in files},
        applications=[application.name for application in session.spec.applications],
        root_services=as_root,
    )


def mark(session: Session) -> str:
    """A checksum of what a backup would have now, and of its place."""
    document = secret_backups.without_idle_keys(asdict(_content(session)), session.spec)
    text = json.dumps([session.spec.backup.to, document], sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()


def is_due(session: Session) -> bool:
    """Whether the last backup lacks a change.  A cluster that is half restored makes none."""
    spec = session.spec
    if not spec.writable(spec.backup.to) or (spec.restore and spec.restore.sources):
        return False
    return places.last_made(session, SECRETS) != mark(session)


def problems(session: Session) -> list[str]:
    if not (session.spec.backup.key and is_due(session)):
        return []
    return [
        "the latest secrets are not backed up. To back them up, or to see what fails: fab up"
        f" {session.spec.name}"
    ]


def back_up(session: Session) -> None:
    """Raises ClusterError."""
    repository = places.repository(session, session.spec.backup.to, SECRETS)
    with session.report.step(f"{_action(session.spec)}: {session.spec.backup.to}"):
        snapshots.call(session, "put", repository, document=asdict(_content(session)), tag="secrets")
    places.note_made(session, SECRETS, mark(session))


def follow(session: Session, mark_before: str = "") -> None:
    """Make a backup if one is due.  A failure does not undo the command: the next one tries again.

    It is a shortfall unless the command has changed no secret, as `mark_before` shows.
    """
    if changes.active() or not is_due(session) or not any(node.running for node in session.members()):
        return
    try:
        back_up(session)
    except ClusterError as error:
        report = session.report.warn if mark(session) == mark_before else session.fall_short
        report(f"the secrets were not backed up: {error}")


def _action(spec: ClusterSpec) -> str:
    return "back up its secrets" if spec.backup.key else "mark the backups as its own"


def _plan(spec: ClusterSpec, due: bool) -> list[Operation]:
    return [Operation([Step(spec.name, _action(spec))], follow)] if due else []


PHASE = Phase(gather=is_due, plan=_plan, runs_once=True)


def unknown(session: Session, spec: ClusterSpec) -> list[tuple[str, str, str]]:
    """The subject, the field and the name of each secret that is needed, but neither stored nor exported."""
    needed = needed_secrets(spec)
    needed += [("", option, name) for name, option in certificates.secret_fields(spec).items()]
    needed += [(service.id, "secrets", name) for service in spec.services for name in secrets_of(service)]
    for database in spec.databases:
        needed += [(database.id, "container_login", name) for name in database.login_secrets]
    if spec.writes_dns:
        needed.append(("", "dns/token", spec.dns.token))
    return [need for need in needed if not (secrets.value(session, need[2]) or keys.of_environment(need[2]))]


def fetch(session: Session, place: str, moment: datetime | None) -> Content:
    """The secrets as they were at a moment, with those that were added later; and the latest certificates."""
    repository = places.repository(session, place, SECRETS)
    listed = snapshots.call(session, "snapshots", repository)

    def last(tag: str, until: float = float("inf")) -> Any:
        ids = [snapshot["id"] for snapshot in listed if tag in snapshot["tags"] and snapshot["time"] <= until]
        return snapshots.call(session, "get", repository, snapshot=ids[-1]) if ids else {}

    # Without a backup, nothing shows that a service needs root.
    content = Content(**last("secrets") or {"root_services": []})
    if moment:
        earlier = Content(**last("secrets", moment.timestamp()))
        content.secrets.update(earlier.secrets)
        content = replace(content, applications=earlier.applications)
    for name, renewed in last("certificates").items():
        known = content.certificates.get(name, "")
        content.certificates[name] = acme.newest([known.encode(), renewed.encode()]).decode()
    log.conceal(content.secrets.values())
    return content


def install(session: Session, content: Content, exported: Collection[str]) -> None:
    """Store the secrets of a backup.  Those that the user has set or exported have priority."""
    kept = {*secrets.names(session), *exported}
    secrets.save(session, {name: value for name, value in content.secrets.items() if name not in kept})


def install_identity(session: Session, content: Content, final: ClusterSpec) -> None:
    """Store the passwords and certificates, so that clients take this cluster for the former one."""
    for database in final.databases:
        passwords = content.passwords.get(database.id, {})
        session.store.save_secret(postgresql.secret(database), json.dumps(passwords).encode())
    for name, pem in content.certificates.items():
        if _CERTIFICATE.fullmatch(name):
            session.store.save_secret(name, pem.encode())
