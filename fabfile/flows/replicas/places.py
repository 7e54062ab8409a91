"""Let the nodes reach a place of backups."""

from dataclasses import replace

from ...core import limits
from ...core.backups import files, places
from ...core.backups.places import Access
from ...core.errors import NodeFailures, Problem, UsageError
from ...effects import keys
from ...effects.providers import is_local
from ..facts import pacemaker
from ..facts import places as facts
from ..puppet import programs
from ..session import Session
from .actions import BACKUPS


def offered(session: Session, place: str, subject: str, field: str) -> Access:
    """The stored access to a place, with the environment's access key.  Raises UsageError about `field`."""
    stored = facts.access(session, place)
    if not places.is_bucket(place) or session.spec.provider == "ec2":
        return stored
    key = keys.of_s3()
    if keys.has_session_token():
        text = "AWS_SESSION_TOKEN is set, so that access key expires: backups need a permanent access key"
    elif key is None:
        text = f"{place} needs an access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
    elif not all(limits.is_line(part) and part.isascii() for part in key):
        text = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must each be one line of ASCII: export them again"
    else:
        access = replace(stored, key=key)
        facts.conceal(access)
        return access
    if stored.key is None:
        raise UsageError(Problem(subject, field, text))
    return stored


def for_entry(session: Session, place: str, subject: str, field: str) -> Access:
    """Like offered(), except that a place in use keeps its access key, since other entries rely on it."""
    if place in places.in_use(session.spec):
        return facts.access(session, place)
    return offered(session, place, subject, field)


def connect(session: Session, place: str, access: Access, repository: str, *, writes: bool) -> None:
    """Try an access on every node, in the repository of that name, and then store it.  Raises UsageError."""
    programs.install_programs(session)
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
