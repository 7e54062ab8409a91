"""Services that extend another one, their base.  Each is saved with all that it has taken from there."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any

from ...node.shared.placeholders import PORT
from ..errors import Problem, named, shown
from . import mounts
from .names import own_account
from .service import DATABASE_URL, REDIS_URL, Service, redis_variables, secret_variables, writable_paths
from .service_checks import variable_of

# A service takes these unless it has its own.  Its source and release are always those of its base.
_SINGLE = (
    *("user", "cwd", "database", "redis", "scratch_size", "entrypoint", "literal"),
    *("reaches", "internal", "read_only", "cap_drop", "cap_add", "no_new_privileges"),
)


def resolved(services: Sequence[Service], known: Iterable[Service] = ()) -> list[Service]:
    """The services, each with what it takes from its base, which is among them or the `known` ones."""
    bases = {service.id: service for service in (*known, *services)}
    return [
        _inherit(service, bases[service.extends]) if service.extends in bases else service
        for service in services
    ]


def _inherit(service: Service, base: Service) -> Service:
    """Each of its own variables replaces one of that name, from wherever the base has it.

    Likewise each of its own folders replaces the one at that path.
    """
    own = {*secret_variables(service), *dict(service.env), *dict(service.env_from)}
    taken: dict[str, Any] = {name: getattr(service, name) or getattr(base, name) for name in _SINGLE}
    for name, variable in (("database", DATABASE_URL), ("redis", REDIS_URL)):
        if variable in own:
            taken[name] = getattr(service, name)
        if getattr(service, name):
            own.add(variable)
    own.update(redis_variables(service).values())
    if service.auto_port:
        own.add(PORT)
    own_paths = {path for _, path in writable_paths(service)}
    volumes = [text for text in base.volumes if mounts.parse(text).path not in own_paths]
    scratch = [text for text in base.scratch if mounts.scratch_path(text) not in own_paths]
    if not (scratch or service.scratch):
        taken["scratch_size"] = service.scratch_size
    return replace(
        service,
        **taken,
        source=service.source or base.source,
        image=service.image or base.image,
        configs=(*(pair for pair in base.configs if pair[0] not in dict(service.configs)), *service.configs),
        env=(*(pair for pair in base.env if pair[0] not in own), *service.env),
        env_from=(*(pair for pair in base.env_from if pair[0] not in own), *service.env_from),
        secrets=(*(name for name in base.secrets if variable_of(name) not in own), *service.secrets),
        volumes=tuple(dict.fromkeys((*volumes, *service.volumes))),
        scratch=tuple(dict.fromkeys((*scratch, *service.scratch))),
    )


def as_written(service: Service, base: Service) -> Service:
    """A service without what it has in common with its base."""
    common: dict[str, Any] = {
        name: getattr(Service, name) for name in _SINGLE if getattr(service, name) == getattr(base, name)
    }
    return replace(
        service,
        **common,
        source="",
        image="",
        configs=tuple(pair for pair in service.configs if pair not in base.configs),
        env=tuple(pair for pair in service.env if pair not in base.env),
        env_from=tuple(pair for pair in service.env_from if pair not in base.env_from),
        secrets=tuple(name for name in service.secrets if name not in base.secrets),
        volumes=tuple(text for text in service.volumes if text not in base.volumes),
        scratch=tuple(path for path in service.scratch if path not in base.scratch),
    )


def all_as_written(services: Sequence[Service]) -> list[Service]:
    """The services as a file has them."""
    bases = {service.id: service for service in services}
    written = []
    for service in services:
        if service.extends in bases:
            service = as_written(service, bases[service.extends])
        elif service.user == own_account(service.id):
            service = replace(service, user="")
        written.append(service)
    return written


def following(saved: Sequence[Service], wanted: Sequence[Service]) -> list[Service]:
    """The other saved services that extend a wanted one, as they are with that base."""
    before = {service.id: service for service in saved}
    after = {service.id: service for service in wanted}
    followers = []
    for service in saved:
        if service.extends in after and service.id not in after:
            base = after[service.extends]
            follower = _inherit(as_written(service, before[service.extends]), base)
            versions = dict(service.config_versions)
            shared = dict(set(follower.configs).intersection(base.configs))
            versions |= {path: version for path, version in base.config_versions if path in shared}
            versions = {path: versions.get(path, "") for path, _ in follower.configs}
            followers.append(replace(follower, release=base.release, config_versions=versions))
    return followers


def problems(services: Sequence[Service]) -> list[Problem]:
    """The problems of the bases that services name."""
    known = {service.id: service for service in services}
    found = []
    for service in services:
        base = known.get(service.extends)
        if service.extends and (base is None or base is service):
            text = f"names {shown(service.extends)}, which is not another service"
            found.append(Problem(service.id, "extends", f"{named('extends')} {text}"))
        elif base and base.extends:
            text = f"names {base.id}, which extends {base.extends} itself: extend that service instead"
            found.append(Problem(service.id, "extends", f"{named('extends')} {text}"))
    return found


def source_problems(services: Sequence[Service], known: Iterable[Service] = ()) -> list[Problem]:
    """The problems of services that state another source than their base has."""
    bases = {service.id: service for service in (*known, *services)}
    found = []
    for service in services:
        base = bases.get(service.extends)
        for name in ("source", "image"):
            if base and getattr(service, name) not in ("", getattr(base, name)):
                text = f"{named(name)}: it runs from the release of {base.id}, so leave that out"
                found.append(Problem(service.id, name, text))
    return found
