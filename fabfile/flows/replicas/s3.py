"""The access key with which nodes reach backups in S3."""

import json

from ...core.errors import Problem, UsageError
from ...effects import keys
from ...effects.store import log
from ..session import Session


def access_key(
    session: Session, place: str, subject: str, field: str, *, stored: str = ""
) -> tuple[str, str] | None:
    """That of the environment; None if the nodes need none.  Raises UsageError about that field.

    `stored`: the name of a file with a key that is preferred.
    """
    if not place.startswith("s3://") or session.spec.provider == "ec2":
        return None
    content = session.store.secret(stored) if stored else None
    if content:
        found: tuple[str, str] | None = tuple(json.loads(content))
    elif keys.has_session_token():
        text = "AWS_SESSION_TOKEN is set, so that access key expires: backups need a lasting one"
        raise UsageError(Problem(subject, field, text))
    else:
        found = keys.of_s3()
    if found is None:
        text = f"{place} needs an access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
        raise UsageError(Problem(subject, field, text))
    log.conceal(found[1:])
    return found
