"""The settings of a node's backups, and what the node reports of them."""

from dataclasses import dataclass
from typing import NotRequired, TypedDict

from .contract import STATE_FOLDER

ETC = "/etc/sirikata-cluster/backups"
SETTINGS_FILE = f"{ETC}/settings.json"
TIMER = "sirikata-backups.timer"
UNIT = "sirikata-backups.service"
# For the backups of data folders.  It has the file RECORDS: a Record for each, by the name of its repository.
HOME = f"{STATE_FOLDER}/backups"
RECORDS = "folders.json"

# Seconds for which a backup may pause the services of a data folder or a disk, without `backup-pause`.
USUAL_PAUSE = 20


class Repository(TypedDict):
    """A repository at a `place`, as restic's `variables` name it.

    cluster  the id of this cluster
    hours    between two backups, and the `days` for which they are kept, if the cluster file states them
    """

    place: str
    cluster: str
    variables: dict[str, str]
    hours: NotRequired[int]
    days: NotRequired[int]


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


class Snapshot(TypedDict):
    """`time` is in whole seconds since 1970."""

    id: str
    time: int
    cluster: str
    tags: list[str]


@dataclass
class Record:
    """What a machine knows of the backups of a folder.  A machine without a record lacks the data.

    folder      the folder and its node, as text; `place`: that of its repository
    time        when the last backup began, in seconds since 1970; `error`: the reason why a later one failed
    limit       the most seconds for which the last attempt was allowed to pause the services
    paused      the seconds for which the last backup has paused them
    consistent  whether no file has changed while it was read
    gave_up     when a pause has last reached its limit
    """

    folder: str
    place: str = ""
    time: float = 0
    error: str = ""
    limit: int = 0
    paused: float = 0
    consistent: bool = False
    gave_up: float = 0
