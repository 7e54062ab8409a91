"""The time zones that this host knows."""

import zoneinfo
from pathlib import Path


def names() -> set[str]:
    """All names, also former ones such as Europe/Kiev; empty if this host has no complete list.

    A host may have files for only some of them, but tzdata.zi has every zone and link (zic(8)).
    """
    known = set()
    for folder in zoneinfo.TZPATH:
        source = Path(folder, "tzdata.zi")
        if not source.is_file():
            continue
        for line in source.read_text(encoding="utf-8").splitlines():
            if line.startswith("Z "):
                known.add(line.split()[1])
            elif line.startswith("L "):
                known.add(line.split()[2])
    return known
