"""What the cluster has told this node about its backups: fabfile/core/backups/files.py."""

import json
from typing import TypedDict

from .. import files

FILE = "/etc/sirikata-cluster/backups/settings.json"
TIMER = "sirikata-backups.timer"
UNITS = (TIMER, "sirikata-backups.service")
# The failures of the timer's last run, by their subjects.
PROBLEMS = "/run/sirikata-backups.json"


class _Schedule(TypedDict, total=False):
    """The `hours` between two backups, and the `days` for which they are kept, if the file states them."""

    hours: int
    days: int


class Repository(_Schedule):
    """A repository at a `place`, as restic's `variables` name it.  `cluster` is the id of this cluster."""

    place: str
    cluster: str
    variables: dict[str, str]


class Folder(TypedDict):
    """The data folder of a service.

    name            of its repository
    folder          its path and its node, as text
    paused          the services that a backup pauses, for `limit` seconds at most
    has_node_users  whether its files belong to users of the node, and not of an image
    """

    name: str
    folder: str
    path: str
    service: str
    paused: list[str]
    limit: int
    has_node_users: bool
    repository: Repository


class Settings(TypedDict):
    """The repository of the `secrets`, whether it gets the `certificates`, and one for each `redis`."""

    secrets: Repository
    certificates: bool
    redis: dict[str, Repository]
    folders: list[Folder]


def read() -> Settings:
    settings: Settings = json.loads(files.read_bytes(FILE))
    settings.setdefault("folders", [])  # Puppet may update this program before `up` updates the file
    return settings


def problems() -> dict[str, str]:
    by_subject: dict[str, str] = json.loads(files.read_bytes(PROBLEMS) or b"{}")
    return by_subject
