"""The files of any repository, in a folder or in S3, and the cluster that may write there.

A cluster that takes a repository over puts its id into the file `writer`.  pgBackRest and restic ignore that
file, and every backup reads it first.  Until there is one, the backups themselves name their cluster.
"""

import os
from typing import TYPE_CHECKING

from .. import files
from ..actions import Failure
from ..shared.backups import Repository

if TYPE_CHECKING:
    from .s3 import Bucket

WRITER = "writer"


class Folder:
    """The files of a repository.  Methods raise OSError."""

    def __init__(self, path: str) -> None:
        self._path = path

    def is_empty(self) -> bool:
        try:
            return not (os.path.isdir(self._path) and os.listdir(self._path))
        except PermissionError:  # a file server may admit only the user postgres
            return False

    def read(self, name: str) -> bytes:
        """Empty if there is no such file."""
        try:
            with open(f"{self._path}/{name}", "rb") as file:
                return file.read()
        except FileNotFoundError:
            return b""

    def write(self, name: str, content: bytes) -> None:
        files.replace(f"{self._path}/{name}", content)


def files_of(repository: Repository) -> "Folder | Bucket":
    location = repository["variables"]["RESTIC_REPOSITORY"]
    if location.startswith("/"):
        return Folder(location)
    from .s3 import Bucket  # TLS costs memory, and the node's monitor imports this module

    return Bucket(repository)


def successor(repository: Repository) -> str:
    """The id of the cluster that has taken a repository over; empty if none has."""
    return files_of(repository).read(WRITER).decode(errors="ignore").strip()


def take_over(repository: Repository) -> None:
    files_of(repository).write(WRITER, f"{repository['cluster']}\n".encode())


def require_own(repository: Repository) -> None:
    """Raise Failure if another cluster has taken a repository over."""
    cluster = successor(repository)
    if cluster not in ("", repository["cluster"]):
        raise Failure(superseded(cluster, repository["place"]))


def superseded(cluster: str, backups: str) -> str:
    return (
        f"the cluster {cluster} has taken over {backups}, so this cluster no longer writes there. Remove this"
        " cluster, or give it another repository for its backups"
    )
