"""Whether this node belongs to the majority, as its monitor tells other programs and other nodes."""

import json
import os
import time
from typing import NamedTuple

from .. import files
from ..shared.contract import QUORUM_FOLDER, QUORUM_ISOLATED

# The depot offers these two files.
MEMBERS_DOCUMENT = "members.json"
ISOLATED_DOCUMENT = os.path.basename(QUORUM_ISOLATED)

NO_QUORUM = "this node has no quorum"

_INSIDE = f"{QUORUM_FOLDER}/{MEMBERS_DOCUMENT}"
_OUTSIDE = f"{QUORUM_FOLDER}/outside"
_FRESH = 4  # seconds; less than any pause in which another node can take over


class Confirmation(NamedTuple):
    """The membership in which the monitor has found this node among the majority.

    `term` rises whenever the node may have been outside it, and has ended its single instances.
    """

    ring: str
    members: list[str]
    term: int


def confirm(confirmation: Confirmation) -> None:
    files.replace(_INSIDE, json.dumps(confirmation._asdict()).encode())
    os.utime(_INSIDE)
    files.remove(_OUTSIDE)


def deny(reason: str) -> None:
    files.replace(_OUTSIDE, reason.encode())
    files.remove(_INSIDE)


def confirmed() -> Confirmation | None:
    """None unless the monitor has just given one."""
    try:
        is_fresh = time.time() - os.path.getmtime(_INSIDE) < _FRESH
        return Confirmation(**json.loads(files.read_text(_INSIDE))) if is_fresh else None
    except (OSError, ValueError):
        return None


def denial() -> str:
    """Why another node may be running the single instances; empty if nothing says so."""
    return files.read_text(_OUTSIDE)
