"""Services and databases that a command has stopped for a while, and has to start again.

A mark tells them from those that a user has stopped.  The nodes read it in node/proxy/stopped.py.
"""

import xml.etree.ElementTree as ET
from collections.abc import Collection

from ...node.shared.contract import SUSPENDED
from ..pacemaker import edit
from ..templates import Script, script
from .change import ROLE

# Seconds between the end of a command and the start of its services.  A command may only have lost its lock.
GRACE = 15


def suspend(cib: ET.Element, ids: Collection[str], mark: str = "true") -> None:
    """Stop those that are supposed to run, and take over those that another command has left stopped."""
    for primitive in edit.primitives(cib, ids):
        if edit.meta(primitive, ROLE) != "Stopped" or edit.meta(primitive, SUSPENDED):
            edit.set_meta(primitive, ROLE, "Stopped")
            edit.set_meta(primitive, SUSPENDED, mark)


def resume(cib: ET.Element, ids: Collection[str]) -> None:
    """Start those that are suspended."""
    for primitive in edit.primitives(cib, ids):
        if edit.meta(primitive, SUSPENDED):
            edit.set_meta(primitive, ROLE, None)
            edit.set_meta(primitive, SUSPENDED, None)


def suspended(cib: ET.Element) -> list[str]:
    """Their ids."""
    return [
        primitive.get("id", "")
        for primitive in cib.iter("primitive")
        if edit.meta(primitive, ROLE) == "Stopped" and edit.meta(primitive, SUSPENDED)
    ]


def problems(cluster: str, cib: str) -> list[str]:
    return [
        f"a command has stopped {resource} for a while. If that was interrupted, run the command again, or"
        f" start {resource}: fab up {cluster}"
        for resource in suspended(edit.parse(cib))
    ]


def guard_script(mark: str, lock_folder: str) -> Script:
    """Have a node start the services with that mark, should the command that holds its lock vanish."""
    return script("services/guard-suspension.sh", folder=lock_folder, name=SUSPENDED, mark=mark, grace=GRACE)
