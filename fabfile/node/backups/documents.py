"""Secrets and certificates, as snapshots with one JSON file.  They are small, so none expires."""

import json
import os
import tempfile
from typing import Any

from .. import files
from ..shared.backups import Repository
from . import restic

# It is in memory, so no secret reaches a disk.
_SCRATCH = "/run"


def put(repository: Repository, document: object, tag: str) -> None:
    with tempfile.TemporaryDirectory(dir=_SCRATCH, prefix="sirikata-backups-") as folder:
        os.mkdir(f"{folder}/files")
        files.replace(f"{folder}/files/document.json", json.dumps(document).encode(), 0o600)
        restic.back_up(repository, folder, tag)


def get(repository: Repository, snapshot: str) -> Any:
    with tempfile.TemporaryDirectory(dir=_SCRATCH, prefix="sirikata-backups-") as folder:
        restic.restore(repository, snapshot, folder)
        return json.loads(files.read_bytes(f"{folder}/files/document.json"))
