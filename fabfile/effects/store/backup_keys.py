"""The keys of backups whose clusters were destroyed.  They are outside the folders of clusters."""

import hashlib
from pathlib import Path

from . import files, home


def path(cluster_id: str, place: str) -> Path:
    """The file for the key of one place of backups.  A cluster may have had several."""
    checksum = hashlib.sha256(place.encode()).hexdigest()[:8]
    return home.own() / "backup-keys" / f"{cluster_id}.{checksum}"


def keep(file: Path, passphrase: str) -> None:
    """Write a key as one line, with mode 0600."""
    files.replace(file, f"{passphrase}\n".encode())
