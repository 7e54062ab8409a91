"""The mounts of a container become volumes, a folder of data, scratch folders and configs."""

import posixpath
import re
from typing import Any

from ..clusterfile.compose import is_idle_in_volume
from ..spec.mounts import contains
from . import images, names, roles, syntax
from .draft import Draft
from .project import Project
from .syntax import Mount

_TIME_ZONE = ("/etc/localtime", "/etc/timezone")
_OF_THE_HOST = ("/dev", "/proc", "/run", "/sys", "/var/run", "/var/lib/docker")
_MOST_CONFIGS = 50  # in one folder
_BACKUP_PAUSE = 20  # seconds
_FILE_NAME = re.compile(r"(\.(conf|cnf|cfg|ini|toml|ya?ml|json|xml|env|py|js|php|sh|pem|crt|key)|Caddyfile)$")
_DATABASE_FILE = re.compile(r"\.(db|sqlite3?)$")


def convert(draft: Draft, name: str) -> dict[str, Any]:
    """The keys of a service.  The files in `configs` still have their paths in the project."""
    project = draft.project
    keys: dict[str, Any] = {"volumes": [], "scratch": [], "configs": {}}
    keys["scratch"] += [item.partition(":")[0] for item in project.services[name].get("tmpfs", ())]
    data = roles.data_folder(project, name)
    if data:
        keys |= _bound(draft, name, data)

    for mount in _mounts(project, name):
        if mount.target == data:
            continue
        if mount.kind == "tmpfs":
            keys["scratch"].append(mount.target)
        elif mount.source in _TIME_ZONE:
            project.note("left out", f"{name}: {mount.source}. For a time zone, set the variable TZ")
        elif problem := _problem(project, mount):
            project.refuse(name, "volumes", problem)
        elif servers := [other for other in _sharers(draft, name, mount) if _is_data_of(draft, other, mount)]:
            project.note("left out", f"{name}: its mount of the files of {servers[0]} at {mount.target}")
        elif configs := _configs(draft, name, mount):
            keys["configs"] |= configs
            if mount.target not in configs:
                # A mounted folder hides the image's own files there, such as the default site of nginx.
                keys["scratch"].append(mount.target)
        else:
            mode = ":ro" if mount.is_read_only else ""
            keys["volumes"].append(f"{_volume(draft, name, mount)}:{mount.target}{mode}")
            keys |= _socket_partner(draft, name, mount)

    if keys["volumes"] and roles.is_store(project, name):
        text = f"{name} on hosts without fencing, where it may run twice and damage its files in the volume"
        project.note("does not survive a machine", text)
    return keys


def _mounts(project: Project, name: str) -> list[Mount]:
    """Those of the file and of its Dockerfile, without the source code of the image."""
    mounts: dict[str, Mount] = dict(project.services[name].get("volumes", {}))
    build = images.build_of(project, name)
    absolute = project.surroundings.absolute
    for source in list(mounts.values()):
        if build and source.kind == "bind" and absolute(source.source) == absolute(build["context"]):
            project.note("left out", f"{name}: {source.source}, which would hide the code of each new image")
            # These only kept it from hiding a part of the image, such as node_modules.
            inner = [mount for mount in mounts.values() if not mount.source]
            hidden = [source, *(mount for mount in inner if contains(source.target, mount.target))]
            mounts = {target: mount for target, mount in mounts.items() if mount not in hidden}

    for path in images.declared_volumes(project, name):
        if not any(contains(target, path) for target in mounts):
            mounts[path] = Mount("volume", "", path, is_read_only=False)
    return list(mounts.values())


def _bound(draft: Draft, name: str, data: str) -> dict[str, Any]:
    text = f"{name} is bound to node0, with its data. They are not replicated, so add the key backup"
    draft.project.note("does not survive a machine", text)
    keys = {"on": 0, "failover": False, "data": data, "backup-pause": _BACKUP_PAUSE}
    taken = [entry["data"] for entry in draft.entries.values() if "data" in entry]
    if data.count("/") < 2 or any(contains(other, data) or contains(data, other) for other in taken):
        keys |= {"data": f"/srv/{draft.name}/{draft.ids[name]}", "data-mount": data}

    mount = draft.project.services[name].get("volumes", {}).get(data)
    for other in _sharers(draft, name, mount) if mount else ():
        draft.project.note("to-do", f"{other} no longer shares the files of {name} in {data}")
    return keys


def _problem(project: Project, mount: Mount) -> str:
    if mount.kind != "bind":
        return ""
    if mount.source == "/" or any(contains(folder, mount.source) for folder in _OF_THE_HOST):
        text = f"{mount.source} belongs to one host, and containers get no access to their node"
        return f"{text}. Remove this mount, or the service"
    is_data = _DATABASE_FILE.search(mount.target)
    if is_data or (project.has_file(mount.source) and project.text(mount.source) is None):
        return f"{mount.source} is a single file of data, which cannot be a config. Mount its folder instead"
    exists = project.surroundings.exists(project.surroundings.absolute(mount.source))
    if not exists and _FILE_NAME.search(mount.target):
        return f"there is no file {mount.source}. Create it as the application's manual says"
    return ""


def _source(project: Project, name: str, mount: Mount) -> str:
    """What identifies the files of a mount."""
    if mount.kind == "bind":
        return project.surroundings.absolute(mount.source)
    return mount.source or syntax.anonymous_name(name, mount.target)


def _sharers(draft: Draft, name: str, mount: Mount) -> dict[str, Mount]:
    """The mounts of the same files in other services, by their names."""
    project = draft.project
    source = _source(project, name, mount)
    sharers = {}
    for other, service in project.services.items():
        for theirs in service.get("volumes", {}).values():
            if other != name and _source(project, other, theirs) == source:
                sharers[other] = theirs
    return sharers


def _is_data_of(draft: Draft, server: str, mount: Mount) -> bool:
    """Whether a server that the cluster replaces had its data in the files of a mount."""
    if server not in draft.servers:
        return False
    own = draft.project.services[server]["volumes"].values()
    return any(
        other.source == mount.source and contains("/var/lib/postgresql", other.target) for other in own
    )


def _is_settings(mount: Mount) -> bool:
    has_usual_path = mount.target.startswith(("/etc/", "/docker-entrypoint")) and "data" not in mount.target
    return mount.is_read_only or has_usual_path


def _configs(draft: Draft, name: str, mount: Mount) -> dict[str, str]:
    """The files of a mount of configuration, by their paths in the container; none for a mount of data."""
    project = draft.project
    if mount.kind != "bind":
        return {}
    if project.has_file(mount.source):
        configs = {mount.target: mount.source}
    else:
        files = project.files_in(mount.source)
        is_written = not all(map(_is_settings, [mount, *_sharers(draft, name, mount).values()]))
        if is_written or len(files) > _MOST_CONFIGS:
            return {}
        configs = {f"{mount.target}/{file}": posixpath.join(mount.source, file) for file in files}
        if any(project.text(file) is None for file in configs.values()):
            return {}
    if configs:
        caveat = "" if mount.is_read_only else ". If it has to write there, give it a volume instead"
        project.note("replaced", f"{name}: {mount.source} by read-only configs{caveat}")
    return configs


def _volume(draft: Draft, name: str, mount: Mount) -> str:
    project = draft.project
    source = _source(project, name, mount)
    if source in draft.volumes:
        return draft.volumes[source]

    volume = names.identifier(posixpath.basename(source), draft.volumes.values())
    for other, other_volume in draft.volumes.items():
        if mount.kind == "bind" and (contains(other, source) or contains(source, other)):
            text = (
                f"the volumes {other_volume} and {volume} share no files, although their folders were nested"
            )
            project.note("to-do", f"{text}. If they must, mount the outer volume in both places")
    draft.volumes[source] = volume

    if mount.kind == "bind":
        project.note("replaced", f"{name}: {mount.source} by the volume {volume}")
        is_filled = any(not file.endswith(("keep", "ignore")) for file in project.files_in(source))
        if is_filled or (mount.is_read_only and not _sharers(draft, name, mount)):
            project.note("to-do", f"{name}: copy the files of {mount.source} into the volume {volume}")
    for key, value in project.declaration("volumes", source).items():
        if not is_idle_in_volume(key, value):
            project.note("left out", f"volume {volume}: {key}. Its files are on the disks of the nodes")
    return volume


def _socket_partner(draft: Draft, name: str, mount: Mount) -> dict[str, str]:
    """A Unix socket in a volume connects only programs on one node."""
    if not re.search(r"sock|^(/var)?/run(/|$)", f"{mount.target} {mount.source}"):
        return {}
    for other in _sharers(draft, name, mount):
        if other in draft.servers:
            text = f"{name} cannot reach {other} by a socket in {mount.target}. Give it the host {other}"
            draft.project.note("to-do", text)
        elif other in draft.entries:
            draft.project.note(
                "replaced", f"{name} runs on the node of {other}, for a socket in {mount.target}"
            )
            return {"with": draft.ids[other]}
    return {}
