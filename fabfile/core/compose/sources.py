"""Which files the containers of a project mount, and which containers share them."""

import re
from typing import Final

from ..spec.mounts import contains
from . import images, syntax
from .project import Project
from .syntax import Mount

SQLITE_FILE: Final = re.compile(r"\.(db|sqlite3?)$")
_OF_THE_HOST = ("/dev", "/proc", "/run", "/sys", "/var/run", "/var/lib/docker")
_FILE_NAME = re.compile(r"(\.(conf|cnf|cfg|ini|toml|ya?ml|json|xml|env|py|js|php|sh|pem|crt|key)|Caddyfile)$")
_LIBRARIES = ("/node_modules", "/vendor", "/.venv")


def mounts_of(project: Project, name: str) -> list[Mount]:
    """Those of the file and of its Dockerfile, without the source code of the image."""
    mounts: dict[str, Mount] = dict(project.services[name].get("volumes", {}))
    build = images.build_of(project, name)
    absolute = project.surroundings.absolute
    for source in list(mounts.values()):
        may_be_code = source.kind == "bind" and not contains("/etc", source.target)
        if build and may_be_code and absolute(source.source) == absolute(build["context"]):
            project.note("left out", f"{name}: {source.source}, which would hide the code of each new image")
            # These only kept it from hiding a part of the image, such as node_modules.
            inner = [
                mount for mount in mounts.values() if not mount.source or mount.target.endswith(_LIBRARIES)
            ]
            hidden = [source, *(mount for mount in inner if contains(source.target, mount.target))]
            mounts = {target: mount for target, mount in mounts.items() if mount not in hidden}

    for path in images.declared_volumes(project, name):
        if not any(contains(target, path) for target in mounts):
            mounts[path] = Mount("volume", "", path, is_read_only=False)
    return list(mounts.values())


def identity(project: Project, name: str, mount: Mount) -> str:
    """What identifies the files of a mount."""
    if mount.kind == "bind":
        return project.surroundings.absolute(mount.source)
    return mount.source or syntax.anonymous_name(name, mount.target)


def sharers(project: Project, name: str, mount: Mount) -> dict[str, Mount]:
    """The mounts of the same files in other services, by their names."""
    source = identity(project, name, mount)
    mounts = {}
    for other, service in project.services.items():
        for theirs in service.get("volumes", {}).values():
            if other != name and identity(project, other, theirs) == source:
                mounts[other] = theirs
    return mounts


def is_settings(mount: Mount) -> bool:
    has_usual_path = mount.target.startswith(("/etc/", "/docker-entrypoint")) and "data" not in mount.target
    return mount.is_read_only or has_usual_path


def has_files(project: Project, mount: Mount) -> bool:
    """Whether a folder of the project has more than the placeholders for git."""
    files = project.files_in(mount.source) if mount.kind == "bind" else []
    return any(not file.endswith(("keep", "ignore")) for file in files)


def problem(project: Project, mount: Mount) -> str:
    """Why no container can get a mount; empty if it can."""
    if mount.kind != "bind":
        return ""
    if mount.source == "/" or any(contains(folder, mount.source) for folder in _OF_THE_HOST):
        text = f"{mount.source} belongs to one host, and containers get no access to their node"
        return f"{text}. Remove this mount, or the service"
    is_data = SQLITE_FILE.search(mount.target)
    if is_data or (project.has_file(mount.source) and project.text(mount.source) is None):
        return f"{mount.source} is a single file of data, which cannot be a config. Mount its folder instead"
    exists = project.surroundings.exists(project.surroundings.absolute(mount.source))
    if not exists and _FILE_NAME.search(mount.target):
        return f"there is no file {mount.source}. Create it as the application's manual says"
    return ""
