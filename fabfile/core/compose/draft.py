"""The cluster file while it is being written."""

import posixpath
from dataclasses import dataclass, field
from typing import Any

from .project import Project
from .servers import Server


@dataclass
class Draft:
    """What the services of a project share.

    name       the cluster's
    folder     the absolute path of the cluster file's folder
    ids        the id of each service, by its name in Compose
    volumes    the name of each volume, by what it replaces
    files      the texts of new files, by their absolute paths
    """

    project: Project
    name: str
    folder: str
    ids: dict[str, str]
    servers: dict[str, Server]
    entries: dict[str, dict[str, Any]] = field(default_factory=dict)
    volumes: dict[str, str] = field(default_factory=dict)
    secrets: dict[str, str] = field(default_factory=dict, repr=False)
    files: dict[str, str] = field(default_factory=dict, repr=False)

    def path(self, in_compose: str) -> str:
        """A path of the project as the cluster file has it."""
        relative = posixpath.relpath(self.project.surroundings.absolute(in_compose), self.folder)
        return relative if relative.split("/")[0] in (".", "..") else f"./{relative}"
