"""Whether a command has ended before it has started what it had stopped."""

import os
from xml.etree import ElementTree

from ... import files, master
from ...proxy.stopped import CONFIGURATION, suspended_ids
from ...shared.messages import Danger

# Its second word is the process that holds the cluster's lock: templates/team/lock.sh.
HOLDER = "/etc/sirikata-cluster/shared/holder"


def dangers(node: str) -> list[Danger]:
    settings = master.agent_settings()
    if settings is None or _is_locked():
        return []
    try:
        cib = ElementTree.parse(CONFIGURATION).getroot()
    except (OSError, ElementTree.ParseError):  # this node has not joined yet
        return []
    cluster = settings["certname"].partition(".")[2]
    text = "an interrupted command has left {0} stopped. Run that command again, or start {0}: fab up {1}"
    return [
        Danger("suspended", name, node, text.format(name, cluster)) for name in sorted(suspended_ids(cib))
    ]


def _is_locked() -> bool:
    """To try the lock itself could turn a command away."""
    words = files.read_text(HOLDER).split()
    return len(words) > 1 and os.path.isdir(f"/proc/{words[1]}")
