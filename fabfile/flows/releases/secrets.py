"""The secrets of a cluster in its folder, and the secret variables of its services."""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from ...core.releases import secrets
from ...core.spec import references
from ...core.spec.configs import TEMPLATE, fill
from ...core.spec.configs import key as key_of_config
from ...core.spec.service import DATABASE_URL, REDIS_URL, Service, database_of, own_name, redis_variables
from ...core.spec.service_checks import variable_of
from ...effects import keys
from ...effects.store import log
from ..facts import postgresql
from ..facts import redis as redis_facts
from ..session import Session
from . import configs

_PREFIX = "secret-"
_KEY = "versions_key"
# Shorter values would be found in any text.
_SHORTEST = 4

# Values that replace the stored ones, by name, until they are saved.
Unsaved = Mapping[str, str]


def names(session: Session) -> list[str]:
    """The names of the cluster's secrets."""
    return session.store.secret_names(_PREFIX)


def value(session: Session, name: str) -> str | None:
    stored = session.store.secret(_PREFIX + name)
    return None if stored is None else stored.decode()


def save(session: Session, values: Unsaved) -> None:
    for name, text in values.items():
        session.store.save_secret(_PREFIX + name, text.encode())


def forget(session: Session, name: str) -> None:
    session.store.forget_secret(_PREFIX + name)


def variables(session: Session, service: Service, unsaved: Unsaved | None = None) -> dict[str, str] | None:
    """The secret variables and the configs of a service; None if the cluster's folder lacks one of them."""
    values = {}
    for name in service.secrets:
        text = (unsaved or {}).get(name) or value(session, name)
        if text is None:
            return None
        values[variable_of(name)] = text

    referenced = {f"secret.{name}": text for name, text in values.items()}
    referenced |= {f"{other}.address": address for other, address in service.peers}
    for redis_id, variable in redis_variables(service).items():
        redis = session.spec.redis_server(redis_id)
        if redis is None:
            continue
        redis_password = redis_facts.passwords(session, redis)["services"]
        for name in (redis_id, own_name(service, redis_id)):
            referenced |= secrets.redis_parts(redis, redis_password, name, by_id=bool(service.image))
        values.setdefault(variable, referenced[f"{redis_id}.url"])
        if variable == REDIS_URL:
            referenced |= secrets.redis_parts(redis, redis_password, by_id=bool(service.image))

    server = session.spec.database(database_of(service))
    if server:
        password = postgresql.passwords(session, server).get(secrets.database_name(service, server))
        if password is None:
            return None
        referenced |= secrets.database_parts(service, server, password)
        values[DATABASE_URL] = referenced["database.url"]
        log.conceal([password])
    log.conceal(values.values())

    for name, text in references.of_cluster(service.env_from).items():
        if not referenced.keys() >= set(references.used(text)):  # its database is not there yet
            return None
        values[name] = references.fill(text, referenced)

    for path, version in service.config_versions:
        config = configs.text(session, version)
        if config is None:
            return None
        values[key_of_config(path)] = fill(config, referenced) if version.startswith(TEMPLATE) else config
    return values


def with_version(session: Session, service: Service, unsaved: Unsaved | None = None) -> Service:
    """The service with the version of its present secrets; unchanged if one of them is unknown here."""
    values = variables(session, service, unsaved)
    if values is None:
        return service
    return replace(service, secrets_version=secrets.version_of(values, key(session) if values else b""))


def is_stale(session: Session, service: Service) -> bool:
    """Whether the secrets of a service have other values than those of its version, such as a new URL."""
    return with_version(session, service) != service


def key(session: Session) -> bytes:
    """The key of the versions of secrets, which is generated once."""
    if session.store.secret(_KEY) is None:
        save_key(session, keys.token())
    return session.store.secret(_KEY) or b""


def save_key(session: Session, content: bytes) -> None:
    session.store.save_secret(_KEY, content)


def masked(session: Session, text: str, services: Iterable[Service], unsaved: Unsaved | None = None) -> str:
    """The output of a program without the secrets of those services."""
    hidden = set()
    for service in services:
        for name, text_of_secret in (variables(session, service, unsaved) or {}).items():
            is_config = "/" in name
            # In configs and in the values of env-from, only the passwords are secret.
            if not is_config and name not in dict(service.env_from):
                hidden.update(text_of_secret.splitlines())
    for server in session.spec.databases:
        hidden.update(postgresql.passwords(session, server).values())
    for redis in session.spec.redis:
        hidden.update(redis_facts.passwords(session, redis).values())
    for line in sorted(hidden, key=len, reverse=True):
        if len(line) >= _SHORTEST:
            text = text.replace(line, "…")
    return text
