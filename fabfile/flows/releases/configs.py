"""The texts of configs and error pages.  The cluster's folder keeps them beside its secrets, by version."""

import json
from collections.abc import Collection, Sequence
from dataclasses import replace
from pathlib import Path

from ...core.errors import Problem, UsageError, named
from ...core.releases import history
from ...core.releases.secrets import version_of
from ...core.spec import configs, guards, references
from ...core.spec.configs import TEMPLATE
from ...core.spec.service import Service, own_name, redis_ids, secret_variables
from ...effects.files.text import read_exactly
from ..session import Session

_PREFIX = "config-"


def text(session: Session, version: str) -> str | None:
    """None if the cluster's folder lacks it."""
    stored = session.store.secret(_name(version))
    return None if stored is None else json.loads(stored)


def _name(version: str) -> str:
    return _PREFIX + version.removeprefix(TEMPLATE)


def used(session: Session, service: Service, service_ids: Collection[str]) -> list[str]:
    """The references in the templates of a service."""
    versions = [version for _, version in service.config_versions if version.startswith(TEMPLATE)]
    templates = "\n".join(text(session, version) or "" for version in versions)
    return configs.used(templates, _names(service, redis_ids(service)), _names(service, service_ids))


def _names(service: Service, ids: Collection[str]) -> list[str]:
    """A template may name entries as the file of its service does."""
    return [*ids, *(own_name(service, entry_id) for entry_id in ids)]


def read(session: Session, service: Service, key: bytes) -> Service:
    """The service with the present versions of its files, which are kept from now on.  Raises UsageError."""
    saved = session.spec.service(service.id) or Service(service.id, "")
    versions = {}
    problems = []
    for path, file in service.configs:
        source = file.removeprefix(TEMPLATE)
        if (path, file) in saved.configs and not Path(source).exists():
            session.fall_short(f"{source} does not exist, so {service.id} keeps its {path}")
            versions[path] = dict(saved.config_versions)[path]
            continue
        try:
            content = read_exactly(source, configs.LARGEST)
        except UsageError as error:
            problems.append(Problem(service.id, "configs", f"{named('configs')}: {error}"))
            continue
        versions[path] = file.removesuffix(source) + _keep(session, content, key)
    if problems:
        raise UsageError(problems)
    return replace(service, config_versions=versions)


def read_error_page(session: Session, service: Service, key: bytes) -> Service:
    """The service with the present version of its error page.  Raises UsageError."""
    saved = session.spec.service(service.id)
    if saved and saved.error_page == service.error_page and not Path(service.error_page).exists():
        session.fall_short(f"{service.error_page} does not exist, so {service.id} keeps its error page")
        return replace(service, error_page_version=saved.error_page_version)
    try:
        content = read_exactly(service.error_page, guards.LARGEST_PAGE)
        if not content:
            raise UsageError(f"{service.error_page} is empty. Write the page's HTML into it")
    except UsageError as error:
        raise UsageError(Problem(service.id, "error_page", f"{named('error_page')}: {error}")) from error
    return replace(service, error_page_version=_keep(session, content, key))


def _keep(session: Session, content: str, key: bytes) -> str:
    """Store a text, and return its version."""
    version = version_of({"text": content}, key)
    if text(session, version) is None:
        session.store.save_secret(_name(version), json.dumps(content).encode())
    return version


def reference_problems(session: Session, service: Service, others: Sequence[Service]) -> list[Problem]:
    """The problems of templates that refer to something which their service does not have."""
    known = [f"secret.{name}" for name in secret_variables(service)]
    known += [f"{name}.address" for name in _names(service, [other.id for other in others if other.address])]
    if service.database:
        known += [f"database.{part}" for part in references.PARTS["database"]]
    if service.redis:
        names = ["redis", *_names(service, redis_ids(service))]
        known += [f"{name}.{part}" for name in names for part in references.PARTS["redis"]]
    remedy = f"Check the name, and the service's {named('secrets')}, {named('database')} and {named('redis')}"
    return [
        Problem(
            service.id,
            "configs",
            f"{named('configs')}: a template has {{{word}}}, which is unknown. {remedy}",
        )
        for word in used(session, service, [other.id for other in others])
        if word not in known
    ]


def prune(session: Session) -> None:
    """Forget the texts that neither a service nor a kept release has."""
    if session.turn.others:
        return
    services = list(session.spec.services)
    for release in history.stored(session.spec):
        services += [release.service, *release.followers]
    kept = {_name(version) for service in services for _, version in service.config_versions}
    kept |= {_name(service.error_page_version) for service in session.spec.services}
    for version in session.store.secret_names(_PREFIX):
        if _name(version) not in kept:
            session.store.forget_secret(_name(version))
