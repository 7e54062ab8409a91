"""What other tools have made in the CIB, except resources: views.services() has those."""

import xml.etree.ElementTree as ET
from collections.abc import Iterator, Mapping, Sequence

from ...node.shared.contract import SUSPENDED
from ..report import listed
from . import cib as services
from .addresses import is_address
from .constraints import CLONE_MAX, CLONE_NODE_MAX, UNIQUE, copies_id, is_own
from .edit import parse
from .formation import LOCAL_PROPERTIES, RESOURCE_DEFAULTS, SEED_PROPERTIES, UNFENCED

# The ids of our fence devices and their constraints start with this; a service's id starts with a letter.
DEVICES = "_fencing"

_OPTIONS = ("crm_config", "rsc_defaults", "op_defaults")
_OWN: Mapping[str, str] = {**SEED_PROPERTIES, **LOCAL_PROPERTIES, **RESOURCE_DEFAULTS, "priority": "1"}
# Options that Pacemaker writes itself, those of fencing, and those that reasons.py reports.
_KNOWN = {"have-watchdog", "dc-version", "cluster-infrastructure", "cluster-name", "last-lrm-refresh"}
_KNOWN |= {*UNFENCED, "maintenance-mode", "stop-all-resources"}
# The prefix of option sets in which services store their own notes.
_NOTES = "sirikata."
# The suffix of options in which the agents of Redis and MySQL note where the promoted copy runs.
_AGENT_NOTES = "_REPL_INFO"
# Parts that no command of this tool writes.
_OTHERS = ("fencing-topology", "acls", "alerts", "tags")
# The meta attributes of our services that this tool sets, or that reasons.py reports.
_OWN_META = {"target-role", "maintenance", "is-managed", "interleave", "promotable", "notify", *services.META}
_OWN_META |= {services.ON_TRIAL, SUSPENDED, CLONE_MAX, CLONE_NODE_MAX, UNIQUE}
# The attributes of operations that this tool sets.
_OWN_OPERATION = {"id", "name", "interval", "timeout", "role", "description"}


def is_own_device(element: ET.Element) -> bool:
    """Whether a resource, or a constraint, belongs to a fence device of this tool."""
    return element.get("id", "").startswith(DEVICES)


def foreign(cib: str) -> list[str]:
    """The constraints, options and settings of other tools, one phrase per kind.  Raises ClusterError."""
    root = parse(cib)
    pairs = [pair for section in _OPTIONS for options in _options(root, section) for pair in options]
    found = {
        "constraint": [each.get("id", "") for each in _constraints(root)],
        "option": [_assignment(pair) for pair in pairs],
    }
    clones = {clone.get("id"): clone for clone in root.iter("clone")}
    phrases = [_phrase(noun, names) for noun, names in found.items() if names]
    for primitive in root.iterfind(".//resources//primitive"):
        if settings := _settings(primitive, clones):
            phrases.append(f"{_phrase('setting', settings)} of {primitive.get('id')}")
    return phrases


def _phrase(noun: str, names: Sequence[str]) -> str:
    if len(names) == 1:
        return f"the {noun} {names[0]}"
    return f"the {noun}s {listed(names)}"


def _settings(primitive: ET.Element, clones: Mapping[str | None, ET.Element]) -> list[str]:
    """What other tools have changed in one of our resources.  No plan compares these settings."""
    resource_id = primitive.get("id", "")
    is_service = services.is_own(primitive) or is_address(resource_id)
    if not (is_service or is_own_device(primitive) or primitive.get("provider") == "sirikata"):
        return []

    settings = []
    # Databases have meta attributes of their own.
    if is_service or is_own_device(primitive):
        owners = [clones[copies_id(resource_id)]] if copies_id(resource_id) in clones else []
        for owner in (*owners, primitive):
            pairs = owner.iterfind("meta_attributes/nvpair")
            settings += [_assignment(pair) for pair in pairs if pair.get("name") not in _OWN_META]

    for operation in primitive.iterfind("operations/op"):
        settings += _operation_settings(operation, primitive)
    if primitive.find("operations/op[@name='monitor']") is None:
        settings.append("no monitor")
    return settings


def _operation_settings(operation: ET.Element, primitive: ET.Element) -> list[str]:
    action = operation.get("name", "")
    settings = [f"{name}={value}" for name, value in operation.items() if name not in _OWN_OPERATION]
    settings += [_assignment(pair) for pair in operation.iterfind("*/nvpair")]
    if services.is_own(primitive):
        if not operation.get("id", "").startswith(f"{primitive.get('id')}."):
            settings.append(f"interval={operation.get('interval')}")
        is_usual = operation.get("timeout") == f"{services.MONITOR_TIMEOUT}s"
        if action == "monitor" and not is_usual and operation.get("description") != services.ADVISED:
            settings.append(f"timeout={operation.get('timeout')}")
    return [f"{action} {setting}" for setting in settings]


def _assignment(pair: ET.Element) -> str:
    return f"{pair.get('name', '')}={pair.get('value', '')}"


def against(cib: str, service_id: str, node: str) -> list[str]:
    """The ids of such constraints that keep a service off that node, or bind it to another one."""
    return [
        each.get("id", "")
        for each in _constraints(ET.fromstring(cib))
        if each.get("rsc") == service_id
        and each.get("node")
        and each.get("score") == ("-INFINITY" if each.get("node") == node else "INFINITY")
    ]


def carried(cib: str) -> str:
    """What a new cluster inherits: all but our fence devices and default options.  Raises ClusterError."""
    root, configuration = parse(cib), ET.Element("configuration")
    for name in _OPTIONS:
        if found := list(_options(root, name)):
            ET.SubElement(configuration, name).extend(found)
    for name in ("resources", "constraints"):
        kept = (each for each in root.iterfind(f".//{name}/*") if not (is_own_device(each) or _expires(each)))
        ET.SubElement(configuration, name).extend(kept)
    for name in _OTHERS:
        configuration.extend(root.iterfind(f".//{name}"))
    return ET.tostring(configuration, encoding="unicode")


def _constraints(root: ET.Element) -> Iterator[ET.Element]:
    for constraint in root.iterfind(".//constraints/*"):
        if not (_expires(constraint) or is_own(constraint) or is_own_device(constraint)):
            yield constraint


def _expires(constraint: ET.Element) -> bool:
    """Whether a constraint ends at some time, such as that of a service that moves."""
    return constraint.find("rule/date_expression") is not None


def _options(root: ET.Element, section: str) -> Iterator[ET.Element]:
    """The sets of options in a section, with those values that this tool did not set."""
    for options in root.iterfind(f".//{section}/*"):
        if options.get("id", "").startswith(_NOTES):
            continue
        found = ET.Element(options.tag, options.attrib)
        for pair in options.iterfind("nvpair"):
            name = pair.get("name", "")
            if name in _KNOWN or name.endswith(_AGENT_NOTES):
                continue
            if _OWN.get(name) != pair.get("value", ""):
                found.append(pair)
        if len(found):
            yield found
