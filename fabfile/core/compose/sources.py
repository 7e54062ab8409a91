"""Which files the containers of a project mount, and which containers share them."""

import posixpath
import re
from typing import Final

from ..spec.mounts import contains
from . import images, syntax
from .project import Project, remembered
from .syntax import Mount

SQLITE_FILE: Final = re.compile(r"\.(db|sqlite3?)$")
WEB_SERVERS: Final = ("nginx", "caddy", "httpd", "traefik")
_OF_THE_HOST = ("/dev", "/proc", "/run", "/sys", "/var/run", "/var/lib/docker")
_FILE_NAME = re.compile(r"(\.(conf|cnf|cfg|ini|toml|ya?ml|json|xml|env|py|js|php|sh|pem|crt|key)|Caddyfile)$")
_LIBRARIES = ("/node_modules", "/vendor", "/.venv")


def mounts_of(project: Project, name: str) -> list[Mount]:
    """Those of the file and of its Dockerfile, without the source code of the image."""
    mounts: dict[str, Mount] = dict(project.services[name].get("volumes", {}))
    for source in list(mounts.values()):
        if is_code(project, name, source):
            is_built = images.build_of(project, name) is not None
            if is_built:
                project.note(
                    "left out", f"{name}: {source.source}, which would hide the code of each new image"
                )
            if is_built and not source.is_read_only:
                text = f"files that {name} writes to {source.target}, except in its volumes"
                project.note("does not survive a machine", text)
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


def is_code(project: Project, name: str, mount: Mount) -> bool:
    """Whether a mount is a folder that the image of its service gets from a build."""
    build = images.build_of(project, name)
    if build is None:
        return mount == served_code(project, name)
    return _may_be_code(mount) and identity(project, name, mount) == _absolute(project, build["context"])


def served_code(project: Project, name: str) -> Mount | None:
    """The mount by which a pulled web server has the code of another service, as nginx has beside PHP-FPM."""
    if images.build_of(project, name) or images.program(project, name) not in WEB_SERVERS:
        return None
    mounts = filter(_may_be_code, project.services[name].get("volumes", {}).values())
    return next((mount for mount in mounts if identity(project, name, mount) in _contexts(project)), None)


def _may_be_code(mount: Mount) -> bool:
    return mount.kind == "bind" and not contains("/etc", mount.target)


@remembered
def _contexts(project: Project) -> set[str]:
    builds = [images.build_of(project, name) for name in project.services]
    return {_absolute(project, build["context"]) for build in builds if build}


def _absolute(project: Project, path: str) -> str:
    return posixpath.normpath(project.surroundings.absolute(path))


def identity(project: Project, name: str, mount: Mount) -> str:
    """What identifies the files of a mount."""
    if mount.kind == "bind":
        return _absolute(project, mount.source)
    return mount.source or syntax.anonymous_name(name, mount.target)


def sharers(project: Project, name: str, mount: Mount) -> dict[str, Mount]:
    """The mounts of the same files in other services, by their names."""
    mounts = dict(users(project).get(identity(project, name, mount), {}))
    mounts.pop(name, None)
    return mounts


@remembered
def users(project: Project) -> dict[str, dict[str, Mount]]:
    """For the identity of each mount, the services that have it."""
    mounts: dict[str, dict[str, Mount]] = {}
    for name, service in project.services.items():
        for mount in service.get("volumes", {}).values():
            mounts.setdefault(identity(project, name, mount), {})[name] = mount
    return mounts


def is_settings(mount: Mount) -> bool:
    return mount.is_read_only or has_path_of_settings(mount)


def has_path_of_settings(mount: Mount) -> bool:
    return mount.target.startswith(("/etc/", "/docker-entrypoint")) and "data" not in mount.target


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
