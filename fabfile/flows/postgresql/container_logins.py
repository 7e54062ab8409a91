"""The secrets with the passwords of container logins, which only the proxy gets."""

from collections.abc import Mapping, Sequence

from ...core import limits
from ...core.errors import Problem, named
from ...core.spec.database import NO_PASSWORD, Database
from ...effects import keys
from ...effects.store import log
from ..releases import secrets
from ..session import Session


def offered(
    session: Session, databases: Sequence[Database], filed: Mapping[str, str]
) -> tuple[dict[str, str], list[Problem]]:
    """The new passwords in the environment or the secrets file, and the problems of missing ones."""
    values = {}
    problems = []
    for database in databases:
        for user, name in database.container_logins:
            if name == NO_PASSWORD:
                continue
            stored = secrets.value(session, name)
            password = keys.of_environment(name) or filed.get(name) or stored
            if not (password and limits.is_utf8(password)):
                # Without its name: the user may have written the password itself.
                text = f"{named('container_login')} names an unknown secret for {user}. Export that variable"
                problems.append(Problem(database.id, "container_login", text))
            elif password != stored:
                values[name] = password
    log.conceal(values.values())
    return values, problems
