"""The services that somebody has stopped on purpose, whose requests do not wait."""

import os
from xml.etree import ElementTree

from . import copies

CONFIGURATION = "/var/lib/pacemaker/cib/cib.xml"


def stopped_ids(cib: ElementTree.Element) -> set[str]:
    """Not those that are stopped for a deployment or a restart.

    fabfile/core/services/change.py and templates/services/restart.sh mark these.
    """
    ids = set()
    for primitive in cib.iter("primitive"):
        service = primitive.get("id", "")
        is_stopped = (
            primitive.find("meta_attributes/nvpair[@name='target-role'][@value='Stopped']") is not None
        )
        is_paused = primitive.find("meta_attributes/nvpair[@name='sirikata-paused']") is not None
        is_restarting = primitive.find(f"meta_attributes[@id='{service}.restarting']/nvpair") is not None
        if is_stopped and not (is_paused or is_restarting):
            ids.add(service)
    return ids


class Follower:
    """Tells the proxy of them whenever Pacemaker has written its configuration."""

    def __init__(self) -> None:
        self._version = 0

    def look(self) -> None:
        try:
            version = os.stat(CONFIGURATION).st_mtime_ns
            if version == self._version:
                return
            cib = ElementTree.parse(CONFIGURATION).getroot()
        except (OSError, ElementTree.ParseError):  # this node has not joined yet
            return
        copies.set_stopped(stopped_ids(cib))
        self._version = version
