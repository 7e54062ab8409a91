"""The result of the comparisons, which the node of the first replica makes and keeps."""

import json
import os
from dataclasses import asdict, dataclass, field

from .. import files
from ..shared.volumes import layout
from ..shared.volumes.settings import Settings

# It exists if the replicas were compared since one of them was last missing.  A boot removes it.
CURRENT = f"{layout.RUNTIME}/compared"
FILE = f"{layout.ROOT}/comparison.json"


@dataclass
class Verdict:
    """`has_read`: whether all contents were ever compared.  `error`: of the last attempt."""

    has_read: bool = False
    disputed: list[str] = field(default_factory=list)
    error: str = ""


def read() -> Verdict:
    return Verdict(**json.loads(files.read_bytes(FILE) or "{}"))


def write(verdict: Verdict) -> None:
    files.replace(FILE, json.dumps(asdict(verdict)).encode())


def progress(known: Settings) -> str:
    """`due` or `done`; empty on a node that does not compare."""
    if not known.get("compares"):
        return ""
    return "done" if os.path.exists(CURRENT) else "due"
