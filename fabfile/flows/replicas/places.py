"""Let the nodes reach a place of backups."""

from collections.abc import Sequence
from dataclasses import replace

from ...core import limits
from ...core.backups import files, places
from ...core.backups.places import Access
from ...core.errors import NodeFailures, Problem, UsageError, named
from ...core.spec.backup import Backup, located
from ...effects import keys
from ...effects.providers import is_local
from ..facts import pacemaker
from ..facts import places as facts
from ..session import Session
from .actions import BACKUPS

_TEMPORARY = "AWS_SESSION_TOKEN is set, so that access key expires: backups need a permanent access key"
_TO_REPLACE = (
    "To replace it by the one in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, name these variables as"
    " access-key and secret-key, below the key 'backup'"
)


def offered(session: Session, place: str, subject: str, field: str, backup: Backup) -> Access:
    """The stored access to a place, with the environment's access key.  Raises UsageError about `field`.

    `backup` may name the variables of that key.  Otherwise a place in use keeps its key, since the variables
    of AWS often hold that of an administrator.
    """
    stored = facts.access(session, place)
    if not places.is_bucket(place) or session.spec.provider == "ec2":
        return stored
    if backup.key_variables:
        access = replace(stored, key=_named_key(session, backup, stored))
        facts.conceal(access)
        return access

    key = keys.of_s3()
    if stored.key and place in places.in_use(session.spec):
        if key not in (None, stored.key) and not keys.has_session_token():
            session.report.warn(f"{place} keeps its access key. {_TO_REPLACE}")
        return stored
    if keys.has_session_token():
        text = _TEMPORARY
    elif key is None:
        text = f"{place} needs an access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
    elif not all(_is_well_formed(part) for part in key):
        text = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must each be one line of ASCII: export them again"
    else:
        access = replace(stored, key=key)
        facts.conceal(access)
        return access
    if stored.key is None:
        raise UsageError(Problem(subject, field, text))
    return stored


def _named_key(session: Session, backup: Backup, stored: Access) -> tuple[str, str]:
    """Raises UsageError.  Once the cluster has used the variables, both may be unset."""
    key = keys.of_environment(backup.access_key), keys.of_environment(backup.secret_key)
    saved = session.spec.backup
    kept = stored.key or facts.access(session, saved.to).key
    if kept and not any(key) and backup.key_variables == saved.key_variables:
        return kept

    problems = []
    for field, variable in backup.key_variables.items():
        value = keys.of_environment(variable)
        if not value:
            # Its name is not shown, since the user may have written the key itself.
            text = f"{named(field)} names a variable that is not set. Export it"
            problems.append(located(field, text))
        elif not _is_well_formed(value):
            problems.append(located(field, f"{variable} must be one line of ASCII: export it again"))
        elif variable == "AWS_ACCESS_KEY_ID" and keys.has_session_token():
            problems.append(located(field, _TEMPORARY))
    if problems:
        raise UsageError(problems)
    return key


def _is_well_formed(part: str) -> bool:
    return limits.is_line(part) and part.isascii()


def for_entry(session: Session, place: str, subject: str, field: str) -> Access:
    """Like offered(), with the cluster's key.  A place in use keeps its access, since others rely on it."""
    if place in places.in_use(session.spec):
        return facts.access(session, place)
    access = offered(session, place, subject, field, session.spec.backup)
    return replace(access, passphrase=passphrase(session, place))


def passphrase(session: Session, place: str) -> str:
    """The key of an entry's place.  A new bucket gets the cluster's key, unless it has had another."""
    stored = facts.access(session, place).passphrase
    if stored or not _is_new_bucket(session, place):
        return stored
    return facts.access(session, session.spec.backup.to).passphrase


def exposure(session: Session, place: str) -> str:
    """Why an entry should not get that place, with the next step; empty unless it is a new, plain bucket."""
    if passphrase(session, place) or not _is_new_bucket(session, place):
        return ""
    line = "backup: {to: REPOSITORY, key: BACKUP_KEY}"
    return f"anybody who can read {place} could read your data. Write '{line}' into a cluster file"


def _is_new_bucket(session: Session, place: str) -> bool:
    return places.is_bucket(place) and place not in places.in_use(session.spec)


def connect_entries(
    session: Session, place: str, access: Access, repositories: Sequence[str], *, writes: bool
) -> None:
    """Like connect(), for the own place of entries, whose backups may have been made without the key."""
    connect(session, place, access, min(repositories), writes=writes)
    if not (access.passphrase and _is_new_bucket(session, place)):
        return

    plain = replace(access, passphrase="")
    trials = {name: places.repository(place, name, session.spec.id, plain) for name in repositories}
    if BACKUPS.call(session, pacemaker.responsive(session)[0].name, "has_plain_backups", repositories=trials):
        facts.save_access(session, place, plain)
        if writes:
            text = f"{place} has backups that are not encrypted, which cannot change. Name a new folder"
            raise UsageError(Problem("", "backup", text))


def connect(session: Session, place: str, access: Access, repository: str, *, writes: bool) -> None:
    """Try an access on every node, in the repository of that name, and then store it.  Raises UsageError."""
    share(session, place)
    if places.is_bucket(place):
        nodes = [node.name for node in pacemaker.responsive(session)]
        trial = places.repository(place, repository, session.spec.id, access)
        authority = files.authority(access)
        try:
            BACKUPS.call_on(
                session, nodes, "try_bucket", repository=trial, authority=authority, writes=writes
            )
        except NodeFailures as failed:
            first = next(iter(failed.failures.values()))
            raise UsageError(Problem("", "backup", f"{place} cannot be used on {first}")) from failed
    if access != facts.access(session, place):
        facts.save_access(session, place, access)


def share(session: Session, place: str) -> None:
    """Give local machines the folder of this host that holds backups."""
    if place.startswith("/") and is_local(session.provider):
        session.provider.share(place)
