"""What the cluster has told this node about its backups: fabfile/core/backups/files.py."""

import json
from typing import TypedDict

from .. import files

FILE = "/etc/sirikata-cluster/backups/settings.json"
TIMER = "sirikata-backups.timer"
UNITS = (TIMER, "sirikata-backups.service")
# The failures of the timer's last run, by their subjects.
PROBLEMS = "/run/sirikata-backups.json"


class Repository(TypedDict):
    """A repository at a `place`, as restic's `variables` name it.  `cluster` is the id of this cluster."""

    place: str
    cluster: str
    variables: dict[str, str]


class Settings(TypedDict):
    """The repository of the `secrets`, whether it gets the `certificates`, and one for each `redis`."""

    secrets: Repository
    certificates: bool
    redis: dict[str, Repository]


def read() -> Settings:
    settings: Settings = json.loads(files.read_bytes(FILE))
    return settings


def problems() -> dict[str, str]:
    by_subject: dict[str, str] = json.loads(files.read_bytes(PROBLEMS) or b"{}")
    return by_subject
