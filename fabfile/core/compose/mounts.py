"""The mounts of a container become volumes, scratch folders and configs."""

import posixpath
from typing import Any

from ..clusterfile.compose import is_idle_in_volume
from ..spec.mounts import contains
from . import names
from .draft import Draft
from .syntax import Mount

# Their files are unsafe on a shared volume, and too slow there.
_OTHER_DATABASES = (
    *("mysql", "mysql-server", "mariadb", "percona", "mongo", "clickhouse", "clickhouse-server"),
    *("elasticsearch", "opensearch", "timescaledb", "influxdb", "couchdb", "cassandra"),
)
_TIME_ZONE = ("/etc/localtime", "/etc/timezone")
_OF_THE_HOST = ("/dev", "/proc", "/run", "/sys", "/var/run", "/var/lib/docker")
_MOST_CONFIGS = 50  # in one folder


def is_other_database(service: dict[str, Any]) -> bool:
    return names.program(service) in _OTHER_DATABASES


def convert(draft: Draft, name: str) -> dict[str, Any]:
    """The keys of a service.  The files in `configs` still have their paths in the project."""
    project = draft.project
    service = project.services[name]
    keys: dict[str, Any] = {"volumes": [], "scratch": [], "configs": project.granted_files(name)}
    keys["scratch"] += [item.partition(":")[0] for item in service.get("tmpfs", ())]
    for mount in service.get("volumes", {}).values():
        if mount.kind == "tmpfs":
            keys["scratch"].append(mount.target)
        elif mount.source in _TIME_ZONE:
            project.note("left out", f"{name}: {mount.source}. For a time zone, set the variable TZ")
        elif mount.source == "/" or any(contains(folder, mount.source) for folder in _OF_THE_HOST):
            text = f"{mount.source} belongs to one host, and containers get no access to their node"
            project.refuse(name, "volumes", f"{text}. Remove this mount, or the service")
        elif configs := _configs(draft, name, mount):
            keys["configs"] |= configs
        elif is_other_database(service) and "data" not in keys and not contains("/var/log", mount.target):
            keys |= {"on": 0, "failover": False, "data": mount.target}
            text = (
                f"{name} is bound to node0, with its data. The cluster neither replicates nor backs them up"
            )
            project.note("does not survive a machine", text)
        else:
            mode = ":ro" if mount.is_read_only else ""
            keys["volumes"].append(f"{_volume(draft, name, mount)}:{mount.target}{mode}")
    return keys


def _configs(draft: Draft, name: str, mount: Mount) -> dict[str, str]:
    """The files of a mount of configuration, by their paths in the container; none for a mount of data."""
    project = draft.project
    if mount.kind != "bind":
        return {}
    if project.has_file(mount.source):
        configs = {mount.target: mount.source}
    else:
        files = project.surroundings.files(project.surroundings.absolute(mount.source)) or []
        is_settings = mount.target.startswith(("/etc/", "/docker-entrypoint")) and "data" not in mount.target
        if not (mount.is_read_only or is_settings) or len(files) > _MOST_CONFIGS:
            return {}
        configs = {f"{mount.target}/{file}": posixpath.join(mount.source, file) for file in files}
    if configs:
        project.note("replaced", f"{name}: {mount.source} by read-only configs")
    return configs


def _volume(draft: Draft, name: str, mount: Mount) -> str:
    project = draft.project
    is_folder = mount.kind == "bind"
    source = project.surroundings.absolute(mount.source) if is_folder else mount.source
    source = source or f"{name}{mount.target.replace('/', '-')}"
    if source in draft.volumes:
        return draft.volumes[source]

    volume = names.identifier(posixpath.basename(source), draft.volumes.values())
    draft.volumes[source] = volume
    if is_folder:
        project.note("replaced", f"{name}: {mount.source} by the volume {volume}")
        if project.surroundings.files(source) or mount.is_read_only:
            project.note("to-do", f"{name}: copy the files of {mount.source} into the volume {volume}")
    for key, value in project.declaration("volumes", source).items():
        if not is_idle_in_volume(key, value):
            project.note("left out", f"volume {volume}: {key}. Its files are on the disks of the nodes")
    return volume
