"""Reads what the cluster has told this node about its volumes."""

import json

from .. import files
from ..shared.backups import USUAL_PAUSE
from ..shared.volumes import layout
from ..shared.volumes.settings import Settings


def read() -> Settings | None:
    """None on a node without volumes."""
    content = files.read_bytes(layout.SETTINGS)
    settings: Settings | None = json.loads(content) if content else None
    return settings


def pause(volume: str) -> int:
    """The most seconds for which a backup may pause the services of a disk."""
    known = read()
    pauses = known.get("disks", {}) if known else {}
    return pauses.get(volume) or USUAL_PAUSE
