"""The cluster file while it is being written."""

import posixpath
import re
from collections.abc import Collection
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from ..clusterfile.keys import SECRETS_FOLDER
from ..spec.application import Application
from . import names
from .project import Project
from .servers import Server
from .values import Values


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
    passwords  the secret values of the project
    private    those, and what else it has taken from `.env` and the environment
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
    volume_names: set[str] = field(default_factory=set)
    disks: dict[str, str] = field(default_factory=dict)
    secrets: dict[str, str] = field(default_factory=dict, repr=False)
    passwords: Values = field(default_factory=Values, repr=False)
    private: Values = field(default_factory=Values, repr=False)
    files: dict[str, str] = field(default_factory=dict, repr=False)

    @property
    def name(self) -> str:
        """The name of what the file describes."""
        return self.app or self.cluster

    @property
    def prefix(self) -> str:
        """The start of its ids in the cluster."""
        return Application(name=self.app).prefix if self.app else ""

    @cached_property
    def containers(self) -> Collection[str]:
        """The names of the services that remain containers, in their order."""
        return dict.fromkeys(name for name in self.project.services if name not in self.servers)

    @cached_property
    def taken_ids(self) -> set[str]:
        return set(self.ids.values())

    def path(self, in_compose: str) -> str:
        """A path of the project as the cluster file has it."""
        relative = posixpath.relpath(self.project.surroundings.absolute(in_compose), self.folder)
        return relative if relative.split("/")[0] in (".", "..") else f"./{relative}"

    def add_secret(self, service: str, variable: str, value: str) -> str:
        """Returns the name of the secret, which is that of the variable unless that has another value."""
        prefixed = re.sub(r"\W", "_", f"{self.ids[service]}_{variable}", flags=re.ASCII).upper()
        name = variable if variable.isascii() and variable.isidentifier() else prefixed
        # `up` prefers the variables of this computer to the secrets file.
        environment = self.project.surroundings.environment
        while self.secrets.get(name, environment.get(name, value)) != value:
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
