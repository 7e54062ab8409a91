"""Write a specification as a cluster file, without defaults, state and secrets."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import fields, replace
from typing import Any

from ...node.shared.contract import SERVED_ARCHIVES
from ..ec2.account import own_name
from ..files.yaml import dump
from ..postgresql import file as database_file
from ..services import file as service_file
from ..spec.application import CLUSTER
from ..spec.cluster import ClusterSpec, new_spec
from ..spec.env_files import EnvFiles
from ..spec.family import all_as_written
from ..spec.host import Host
from ..spec.options import Option
from ..spec.service import relocated
from ..spec.software import KeptFile
from ..spec.types import DEFAULT
from . import keys, ownership, renaming, storage
from .variables import escape

# Returns a path as the file has it.
Relative = Callable[[str], str]


def write(
    spec: ClusterSpec, relative: Relative = str, comments: Sequence[str] = (), owner: str = CLUSTER
) -> str:
    """The file from which read() returns the same cluster, or application.  `comments`: its top lines."""
    application = spec.application(owner)
    prefix = application.prefix if application else ""
    env_files = [
        replace(files, service=files.service.removeprefix(prefix))
        for files in spec.env_files
        if spec.owner(files.service) == owner
    ]
    spec = ownership.part(spec, [owner])
    if application:
        spec = renaming.to_file(spec, application)
    elif spec.sirikata_url.startswith(SERVED_ARCHIVES):
        comments = [*comments, "Its Sirikata archive is not part of this file: see fab sirikata.sync."]
        spec = replace(spec, sirikata_url="", sirikata_sha256="")
    if spec.ec2.instance_profile == own_name(spec):
        spec = replace(spec, ec2=replace(spec.ec2, instance_profile=""))
    if spec.ec2.pem:
        spec = replace(spec, ec2=replace(spec.ec2, pem=relative(spec.ec2.pem)))

    spec = storage.with_place(spec, spec.backup.to, "")

    general = {"name": spec.name, "provider": spec.provider, **_options(spec, keys.OPTIONS.values())}
    sections = {
        "ec2": _options(spec, keys.EC2_OPTIONS.values()),
        "hosts": [_host(host, relative) for host in spec.adhoc.hosts],
        "node-types": {index: kind for index, kind in enumerate(spec.types) if kind != DEFAULT},
        "operators": {operator.name: operator.key for operator in spec.operators},
        **_needs(spec),
        "puppet-code": spec.software.code and relative(spec.software.code),
        "files": [_file(kept, relative) for kept in spec.software.files],
        "volumes": {volume.name: _stated(volume, keys.VOLUME_OPTIONS) for volume in spec.volumes},
        "services": _services(spec, relative, env_files),
        "allow": _allowed(spec),
        "backup": _stated(spec.backup, keys.BACKUP_OPTIONS),
        "dns": _stated(spec.dns, keys.DNS_OPTIONS),
        "alerts": {alert.id: _set_fields(alert, without="id") for alert in spec.alerts},
        "heartbeat": spec.heartbeat,
    }
    if application:
        general = {"name": spec.name, "app": application.name}
        general |= {} if application.has_prefix else {"prefix": False}
        sections = {key: value for key, value in sections.items() if key in keys.OF_APPLICATIONS}
    parts = ["".join(f"# {' '.join(comment.split())}\n" for comment in comments) + dump(escape(general))]
    parts += [dump({key: escape(value)}) for key, value in sections.items() if value]
    return service_file.with_plain_on("\n".join(parts))


def _options(spec: ClusterSpec, options: Iterable[Option]) -> dict[str, Any]:
    defaults = new_spec(spec.name, spec.provider)
    values = {}
    for option in options:
        value = option.value_in(spec)
        is_set = value != option.value_in(defaults)
        if option.key == "size":
            is_set = spec.provider != "adhoc"
        if is_set and option.applies_to(spec.provider):
            values[option.word] = list(value) if option.is_list else value
    return values


def _stated(owner: object, options: Mapping[str, Option]) -> dict[str, Any]:
    """The options of a volume or a Redis that differ from their defaults, by their keys."""
    values = {}
    for key, option in options.items():
        value = option.value_in(owner)
        if value != option.default:
            values[key] = dict(value) if option.is_mapping else value
    return values


def _set_fields(record: Any, *, without: str) -> dict[str, Any]:
    """The fields of a dataclass that are not empty, by their keys."""
    values = {}
    for field in fields(record):
        value = getattr(record, field.name)
        if value and field.name != without:
            values[keys.word(field.name)] = list(value) if isinstance(value, tuple) else value
    return values


def _host(host: Host, relative: Relative) -> Any:
    entry = _set_fields(replace(host, key=host.key and relative(host.key)), without="fence")
    if host.fence:
        files = {name: relative(path) for name, path in host.fence.files.items()}
        device = {"agent": host.fence.agent, **host.fence.parameters, **files}
        entry["fence"] = {keys.word(name): value for name, value in device.items()}
    is_short = entry.keys() <= {"host", "user", "port"} and ":" not in host.host
    return str(host) if is_short else entry


def _needs(spec: ClusterSpec) -> dict[str, list[Any]]:
    sections: dict[str, list[Any]] = {}
    for key, kind in keys.NEEDS.items():
        needs = sorted(need for need in spec.software.needs if need.kind == kind)
        sections[key] = [{"name": need.name, "type": need.type} if need.type else need.name for need in needs]
    return sections


def _allowed(spec: ClusterSpec) -> dict[str, list[str]]:
    section: dict[str, list[str]] = {}
    for target, guest in spec.allowed:
        section.setdefault(target, []).append(guest)
    return section


def _file(kept: KeptFile, relative: Relative) -> dict[str, Any]:
    return _set_fields(replace(kept, source=relative(kept.source)), without="entries")


def _services(spec: ClusterSpec, relative: Relative, env_files: Sequence[EnvFiles]) -> dict[str, Any]:
    section = {}
    for database in spec.databases:
        section[database.id] = database_file.entry(database)
    for redis in spec.redis:
        section[redis.id] = {keys.REDIS: _stated(redis, keys.REDIS_OPTIONS)}
    for service in sorted(all_as_written(spec.services), key=lambda service: service.id):
        section[service.id] = service_file.entry(relocated(service, relative), env_files)
    return section
