"""Sirikata: its presets, and archives of its builds."""

from .. import flows
from ..core.report import Report, Silent
lazy from ..core.sirikata.presets import Presets
lazy from ..flows.sirikata.packages import Packed


def presets() -> Presets:
    """The presets by name, with their options."""
    return flows.sirikata.presets.table()


def package(folder: str, output: str, report: Report | None = None) -> Packed:
    """Create an archive of a build of Sirikata (bin/, lib/, share/), with its checksum beside it."""
    return flows.sirikata.packages.pack(folder, output, report or Silent())
