"""The container logins of a database, as templates/proxy/postgresql-login.lua reads them."""

from collections.abc import Mapping

from ..spec.database import NO_PASSWORD, STAND_IN, SUPERUSER, Database, role_of


def arguments(database: Database, secrets: Mapping[str, str], passwords: Mapping[str, str]) -> str:
    """The arguments of the action; empty if no login has its passwords yet.

    `secrets` are by name, and `passwords` are those of the server, by role.
    """
    logins = []
    for user, secret in database.container_logins:
        role = role_of(user)
        if role in passwords and (secret == NO_PASSWORD or secrets.get(secret)):
            asked = "" if secret == NO_PASSWORD else secrets[secret]
            logins.append(":".join(text.encode().hex() for text in (user, role, asked, passwords[role])))
    if not logins:
        return ""
    return f"{','.join(logins)} {STAND_IN if STAND_IN in database.databases else SUPERUSER}"
