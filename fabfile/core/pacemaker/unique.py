"""What the cluster needs for services of which a node can run several copies: Pacemaker's unique clones."""

import xml.etree.ElementTree as ET

from . import edit
from .cib import AGENT
from .constraints import UNIQUE

_DEFAULTS = "sirikata.surplus"
# More than the longest drain and the longest stop.  The agent keeps the limits of the service itself.
_STOP_TIMEOUT = "7300s"


def prepare(cib: ET.Element) -> None:
    """Let the copies spread, and give surplus ones their time to stop."""
    resources = edit.section(cib, "resources")
    clones = [clone for clone in resources.iterfind("clone") if _is_unique(clone)]
    if not clones:
        return

    # Pacemaker places the resources in this order, each on the node that has got the fewest so far.
    resources[:] = [*clones, *(resource for resource in resources if resource not in clones)]
    defaults = edit.section(cib, "op_defaults")
    if defaults.find(f"*[@id='{_DEFAULTS}']") is None:
        defaults.append(_stop_timeout(cib))


def _is_unique(clone: ET.Element) -> bool:
    is_ours = clone.find(f"primitive[@provider='{AGENT['provider']}']") is not None
    return is_ours and edit.meta(clone, UNIQUE) == "true"


def _stop_timeout(cib: ET.Element) -> ET.Element:
    """A copy above a lowered number has no operations any more, so its stop would get only 20 s.

    Pacemaker Explained, "Using Rules to Control Resource Defaults".
    """
    defaults = edit.pairs("meta_attributes", _DEFAULTS, {"timeout": _STOP_TIMEOUT})
    rule = edit.option_rule(cib, f"{_DEFAULTS}.rule")
    ET.SubElement(rule, "rsc_expression", {"id": f"{_DEFAULTS}.agent", **AGENT})
    ET.SubElement(rule, "op_expression", id=f"{_DEFAULTS}.stop", name="stop")
    defaults.insert(0, rule)
    return defaults
