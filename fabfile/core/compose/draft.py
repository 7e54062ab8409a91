"""The cluster file while it is being written."""

import posixpath
import re
from dataclasses import dataclass, field
from typing import Any

from ..clusterfile.keys import SECRETS_FOLDER
from ..spec.application import Application
from . import names
from .project import Project
from .servers import Server


@dataclass
class Draft:
    """What the services of a project share.

    cluster    its name
    app        the name of the application, if the file is to have that key
    folder     the absolute path of the cluster file's folder
    ids        the id of each service, by its name in Compose
    clients    the containers that may use each server
    volumes    the name of each volume, by what it replaces
    disks      the content of those that need a replicated disk, likewise
    files      the texts of new files, by their absolute paths
    """

    project: Project
    cluster: str
    app: str
    folder: str
    ids: dict[str, str]
    servers: dict[str, Server]
    entries: dict[str, dict[str, Any]] = field(default_factory=dict)
    clients: dict[str, set[str]] = field(default_factory=dict)
    volumes: dict[str, str] = field(default_factory=dict)
    disks: dict[str, str] = field(default_factory=dict)
    secrets: dict[str, str] = field(default_factory=dict, repr=False)
    files: dict[str, str] = field(default_factory=dict, repr=False)

    @property
    def name(self) -> str:
        """The name of what the file describes."""
        return self.app or self.cluster

    @property
    def prefix(self) -> str:
        """The start of its ids in the cluster."""
        return Application(name=self.app).prefix if self.app else ""

    @property
    def containers(self) -> list[str]:
        """The names of the services that remain containers."""
        return [name for name in self.project.services if name not in self.servers]

    def path(self, in_compose: str) -> str:
        """A path of the project as the cluster file has it."""
        relative = posixpath.relpath(self.project.surroundings.absolute(in_compose), self.folder)
        return relative if relative.split("/")[0] in (".", "..") else f"./{relative}"

    def add_secret(self, service: str, variable: str, value: str) -> str:
        """Returns the name of the secret, which is that of the variable unless that has another value."""
        prefixed = re.sub(r"\W", "_", f"{self.ids[service]}_{variable}", flags=re.ASCII).upper()
        name = variable if variable.isascii() and variable.isidentifier() else prefixed
        # `up` prefers the variables of this computer to the secrets file.
        taken = {**self.project.surroundings.environment, **self.secrets}
        while taken.get(name, value) != value:
            name = f"{name}_" if name.startswith(prefixed) else prefixed
        self.secrets[name] = value
        return name

    def add_file(self, name: str, text: str, *, is_secret: bool = False) -> str:
        """Returns the path of the new file, as the cluster file has it."""
        folder = f"{self.folder}/{SECRETS_FOLDER}" if is_secret else self.folder
        stem, dot, extension = name.rpartition(".")
        path = f"{folder}/{names.identifier(stem)}{dot}{extension}"
        while self.files.setdefault(path, text) != text:
            path += "2"
        return self.path(path)
