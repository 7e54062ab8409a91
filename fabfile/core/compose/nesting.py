"""Folders of the project that are mounted by themselves, and also as a part of another folder.

A service mounts a whole volume.  So the inner folder becomes a volume of its own, which the services with the
outer folder mount, too.
"""

import posixpath
import re
from pathlib import PurePosixPath

from ..spec.mounts import contains
from . import contents, roles, sources
from .draft import Draft
from .project import Project
from .syntax import Mount

# Where applications keep the files of their users beside their code.  Such a folder is often not in git, so
# each has the file of a framework that uses it.
_USUAL_FOLDERS = {
    "media": "manage.py",
    "storage/app": "artisan",
    "storage": "config/storage.yml",
    "uploads": "",
    "public/uploads": "",
}
_PROGRAM_FILE = re.compile(r"\.(py|[jt]sx?|php|rb|go)$")

type _Users = list[tuple[str, Mount]]


def share_inner_folders(draft: Draft) -> None:
    project = draft.project
    data: dict[str, _Users] = {}
    code: dict[str, _Users] = {}
    for name in draft.containers:
        for mount in project.services[name].get("volumes", {}).values():
            if sources.is_code(project, name, mount):
                code.setdefault(sources.identity(project, name, mount), []).append((name, mount))
            elif _is_shared_data(project, name, mount):
                data.setdefault(sources.identity(project, name, mount), []).append((name, mount))

    for path, users in data.items():
        is_written = not all(mount.is_read_only for _, mount in users)
        for parent in map(str, PurePosixPath(path).parents):
            inner = posixpath.relpath(path, parent)
            outer_users = data.get(parent, [])
            # A project's folder contains those of all its services, which are no concern of its code.
            if contents.FILES_WORD.search(inner):
                outer_users = [*outer_users, *code.get(parent, ())]
            for name, outer in outer_users:
                if is_written or not outer.is_read_only:
                    _mount_inside(project, name, outer, inner)
    for users in code.values():
        _keep_usual_folders(project, users)
    project.answers.clear()


def _is_shared_data(project: Project, name: str, mount: Mount) -> bool:
    """Settings and the files of a database lie in another folder only for tidiness."""
    if mount.kind != "bind" or project.has_file(mount.source) or sources.problem(project, mount):
        return False
    is_database = mount.target in (roles.data_folder(project, name), roles.store_folder(project, name))
    return not (is_database or sources.has_path_of_settings(mount))


def _keep_usual_folders(project: Project, users: _Users) -> None:
    """The mount of the code is left out, but it has kept the uploads, too."""
    if all(mount.is_read_only for _, mount in users):
        return
    source = users[0][1].source
    for inner, sign in _USUAL_FOLDERS.items():
        folder = posixpath.join(source, inner)
        is_there = project.surroundings.exists(project.surroundings.absolute(folder))
        is_used = project.has_file(posixpath.join(source, sign)) if sign else is_there
        if (
            is_used
            and not project.has_file(folder)
            and not any(map(_PROGRAM_FILE.search, project.files_in(folder)))
        ):
            for name, outer in users:
                _mount_inside(project, name, outer, inner)


def _mount_inside(project: Project, name: str, outer: Mount, inner: str) -> None:
    """Unless a named volume hides that place already."""
    mounts = project.services[name]["volumes"]
    target = posixpath.join(outer.target, inner)
    between = [
        mount for mount in mounts.values() if mount.kind != "bind" and contains(outer.target, mount.target)
    ]
    if target in mounts or any(contains(mount.target, target) for mount in between):
        return
    mount = Mount("bind", posixpath.join(outer.source, inner), target, outer.is_read_only)
    # Another service may have extended this one, and have the same dictionary.
    project.services[name]["volumes"] = {**mounts, target: mount}
    if outer.is_read_only and not sources.is_code(project, name, outer):
        text = f"{name} mounts {target} inside the read-only {outer.target}"
        project.note("to-do", f"{text}, so the outer volume needs that folder before {name} can start")
