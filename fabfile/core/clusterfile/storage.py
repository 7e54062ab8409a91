"""The volumes and Redis servers of a file, with what an existing cluster knows of them."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import count

from ..spec.cluster import ClusterSpec
from ..spec.database import Database
from ..spec.redis import Redis
from ..spec.service import database_of
from ..spec.volume import Volume


def completed_volumes(existing: ClusterSpec, entries: Sequence[Volume]) -> tuple[Volume, ...]:
    created = {volume.name for volume in existing.volumes if volume.created}
    return tuple(replace(entry, created=entry.name in created) for entry in entries)


def completed_redis(existing: ClusterSpec, entries: Sequence[Redis]) -> tuple[Redis, ...]:
    """Known ones keep their ports.  New ones get none of those that leave, which run until the end."""
    taken = {redis.number for redis in existing.redis}
    free = (number for number in count() if number not in taken)
    completed = []
    for entry in entries:
        known = existing.redis_server(entry.id)
        if known is None:
            completed.append(replace(entry, number=next(free)))
        else:
            completed.append(replace(entry, number=known.number, created=known.created))
    return tuple(completed)


def with_new(spec: ClusterSpec, volumes: Sequence[Volume], servers: Sequence[Redis]) -> ClusterSpec:
    """The specification with those that it lacks.  Their backups and settings are saved after a trial."""
    new_volumes = [
        replace(volume, backup="", created=False) for volume in volumes if not spec.volume(volume.name)
    ]
    new_servers = [replace(redis, settings=()) for redis in servers if not spec.redis_server(redis.id)]
    return replace(spec, volumes=(*spec.volumes, *new_volumes), redis=(*spec.redis, *new_servers))


def with_place(spec: ClusterSpec, old: str, new: str) -> ClusterSpec:
    """The specification in which the databases and volumes with one place of backups have another."""
    databases = [replace(entry, backup=new) if entry.backup == old else entry for entry in spec.databases]
    volumes = [replace(entry, backup=new) if entry.backup == old else entry for entry in spec.volumes]
    return replace(spec, databases=tuple(databases), volumes=tuple(volumes))


def with_used_databases(existing: ClusterSpec, wanted: ClusterSpec) -> tuple[Database, ...]:
    """The databases of a file.  A restored server gets its default database once a service uses it."""
    used = {database_of(service) for service in wanted.services}
    databases = []
    for entry in wanted.databases:
        if entry.id in used and entry.id in existing.database_ids and not entry.databases:
            entry = replace(entry, databases=(entry.default_database,))
        databases.append(entry)
    return tuple(databases)
