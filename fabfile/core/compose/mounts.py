"""The mounts of a container become volumes, scratch folders and configs."""

import posixpath
import re
from typing import Any

from ..clusterfile.compose import is_idle_in_volume
from ..services import sqlite_files
from ..spec.mounts import contains
from . import contents, disks, names, roles, settings, sources
from .draft import Draft
from .syntax import Mount

_TIME_ZONE = ("/etc/localtime", "/etc/timezone")
_RANDOM = ("/dev/random", "/dev/urandom")
_MOST_CONFIGS = 50  # in one folder


def convert(draft: Draft, name: str) -> dict[str, Any]:
    """The keys of a service.  The files in `configs` still have their paths in the project."""
    project = draft.project
    keys: dict[str, Any] = {"volumes": [], "scratch": [], "configs": {}, "with": []}
    keys["scratch"] += [item.partition(":")[0] for item in project.services[name].get("tmpfs", ())]

    for mount in contents.all_mounts(project, name):
        if mount.kind == "tmpfs":
            keys["scratch"].append(mount.target)
        elif mount.source in _TIME_ZONE:
            project.note("left out", f"{name}: {mount.source}. For a time zone, set the variable TZ")
        elif mount.source in _RANDOM:
            project.note("left out", f"{name}: {mount.source}. Its own /dev/random does not block")
        elif problem := sources.problem(project, mount):
            project.refuse(name, "volumes", problem)
        elif server := _replaced_server(draft, name, mount):
            project.note("left out", f"{name}: its mount of the files of {server} at {mount.target}")
        elif configs := _configs(draft, name, mount):
            keys["configs"] |= configs
            if mount.target not in configs:
                # A mounted folder hides the image's own files there, such as the default site of nginx.
                keys["scratch"].append(f"{mount.target}:755")
        else:
            mode = ":ro" if mount.is_read_only else ""
            keys["volumes"].append(f"{_volume(draft, name, mount)}:{mount.target}{mode}")
            find_partners = disks.partners if disks.is_disk(draft, name, mount) else _socket_partners
            keys["with"] += [
                other for other in find_partners(draft, name, mount) if other not in keys["with"]
            ]

    kept = [mount.target for mount in contents.all_mounts(project, name)]
    for variable in sqlite_files.unkept(settings.variables(project, name).items(), kept):
        text = f"the SQLite database in {variable} of {name}, unless you move it into a volume with 'disk'"
        project.note("does not survive a machine", text)
    if roles.is_store(project, name) and not disks.has_disk(draft, name):
        project.note(
            "does not survive a machine", f"the data of {name}, unless you give it a volume with 'disk'"
        )
    return keys


def _replaced_server(draft: Draft, name: str, mount: Mount) -> str:
    """The server that the cluster replaces, and that had its data in the files of a mount; else empty."""
    users = sources.users(draft.project).get(sources.identity(draft.project, name, mount), {})
    for server in sorted(users.keys() & draft.servers.keys()):
        for own in draft.project.services[server]["volumes"].values():
            if own.source == mount.source and contains("/var/lib/postgresql", own.target):
                return server
    return ""


def _configs(draft: Draft, name: str, mount: Mount) -> dict[str, str]:
    """The files of a mount of configuration, by their paths in the container; none for a mount of data."""
    project = draft.project
    if mount.kind != "bind":
        return {}
    if project.has_file(mount.source):
        configs = {mount.target: mount.source}
    else:
        files = project.files_in(mount.source)
        uses = [mount, *sources.sharers(project, name, mount).values()]
        is_written = not all(map(sources.is_settings, uses))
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
    source = sources.identity(project, name, mount)
    if source in draft.volumes:
        return draft.volumes[source]

    volume = names.identifier(posixpath.basename(source), draft.volume_names)
    draft.volumes[source] = volume
    draft.volume_names.add(volume)

    if mount.kind == "bind":
        project.note("replaced", f"{name}: {mount.source} by the volume {volume}")
        has_no_writer = mount.is_read_only and not sources.sharers(project, name, mount)
        if has_no_writer or sources.has_files(project, mount):
            project.note("to-do", f"{name}: copy the files of {mount.source} into the volume {volume}")
    for key, value in project.declaration("volumes", source).items():
        if not is_idle_in_volume(key, value):
            project.note("left out", f"volume {volume}: {key}. Its files are on the disks of the nodes")
    return volume


def _socket_partners(draft: Draft, name: str, mount: Mount) -> list[str]:
    """A Unix socket in a volume connects only programs on one node."""
    if not re.search(r"sock|^(/var)?/run(/|$)", f"{mount.target} {mount.source}"):
        return []
    for other in sources.sharers(draft.project, name, mount):
        if other in draft.servers:
            text = f"{name} cannot reach {other} by a socket in {mount.target}. Give it the host {other}"
            draft.project.note("to-do", text)
        elif other in draft.entries:
            draft.project.note(
                "replaced", f"{name} runs on the node of {other}, for a socket in {mount.target}"
            )
            return [draft.ids[other]]
    return []
