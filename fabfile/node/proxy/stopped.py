"""The services that somebody has stopped on purpose, whose requests do not wait.

On a node without quorum no request waits: its visitors are better off at another node.
"""

import os
from xml.etree import ElementTree

from ..quorum import standing
from ..shared.contract import PAUSED, SUSPENDED
from . import copies

CONFIGURATION = "/var/lib/pacemaker/cib/cib.xml"
_MARKS = {PAUSED, SUSPENDED}


def stopped_ids(cib: ElementTree.Element) -> set[str]:
    """Not those that are stopped for a while, such as for a deployment or a restart."""
    ids = {primitive.get("id", "") for primitive in cib.iter("primitive") if _is_stopped(primitive)}
    return ids - suspended_ids(cib)


def suspended_ids(cib: ElementTree.Element) -> set[str]:
    """Those that a command has stopped, and has yet to start again.

    fabfile/core/services/change.py and suspension.py, and templates/services/restart.sh mark these.
    """
    ids = set()
    for primitive in cib.iter("primitive"):
        service = primitive.get("id", "")
        marks = {pair.get("name") for pair in primitive.iterfind("meta_attributes/nvpair")} & _MARKS
        is_restarting = primitive.find(f"meta_attributes[@id='{service}.restarting']/nvpair") is not None
        if _is_stopped(primitive) and (marks or is_restarting):
            ids.add(service)
    return ids


def _is_stopped(primitive: ElementTree.Element) -> bool:
    return primitive.find("meta_attributes/nvpair[@name='target-role'][@value='Stopped']") is not None


class Follower:
    """Tells the proxy of them whenever Pacemaker has written its configuration."""

    def __init__(self) -> None:
        self._version = (0, False)

    def look(self) -> None:
        try:
            is_outside = standing.denial() == standing.NO_QUORUM
            version = (os.stat(CONFIGURATION).st_mtime_ns, is_outside)
            if version == self._version:
                return
            cib = ElementTree.parse(CONFIGURATION).getroot()
        except (OSError, ElementTree.ParseError):  # this node has not joined yet
            return
        everything = {primitive.get("id", "") for primitive in cib.iter("primitive")}
        copies.set_outside(is_outside)
        copies.set_stopped(everything if is_outside else stopped_ids(cib))
        self._version = version
