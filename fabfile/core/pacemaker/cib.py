"""Services as XML of the CIB, and back.  cibadmin(8); resources-*.rng in /usr/share/pacemaker."""

import shlex
import xml.etree.ElementTree as ET
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ...node.shared import words
from ..errors import ClusterError
from ..printable import is_printable
from ..spec import copies, placeholders, references, schedule
from ..spec.agents import agent_of, parameters, written
from ..spec.node import Node
from ..spec.service import STOP_TIMEOUT, Ids, Service, Variables, drain_seconds, stop_seconds
from ..spec.service_options import FIELDS
from . import addresses, edit
from .addresses import IPADDR2, Agent
from .constraints import CLONE_MAX, CLONE_NODE_MAX, UNIQUE, constrained, copies_id, service_constraints

# Prints the CIB as XML; parse_services() and attributes.parse_capabilities() read it.
QUERY = "cibadmin --query"

AGENT: Mapping[str, str] = {"class": "ocf", "provider": "sirikata", "type": "service"}

# Extra seconds that Pacemaker allows for an operation, for the agent to clean up and to report.
MARGIN = 10
STOP_MARGIN = 20
MONITOR_TIMEOUT = 20
# The description of an operation whose timeout is not an option of the service.
ADVISED = "timeout advised by the agent"

# The agent's parameters, except `env`, by the type of their values.
_PARAMETERS = [field for field in FIELDS.values() if field.parameter]
_TEXTS = [field.name for field in _PARAMETERS if field.type is str]
_NUMBERS = [field.name for field in _PARAMETERS if field.type is int]
_SWITCHES = [field.name for field in _PARAMETERS if field.type is bool]
_LISTS = [field.name for field in _PARAMETERS if field.type == Ids]
_COMMANDS = [field.name for field in _PARAMETERS if field.split]
# The fields that are meta attributes, by their names there.
META = {f"sirikata-{field.word}": field for field in FIELDS.values() if field.meta}
# Part of the ids of parameters that a node keeps until a rolling update reaches it: services/rolling.py.
PREVIOUS = ".previous."
# The meta attribute of a service that runs before it is saved: services/trial.py.
ON_TRIAL = "sirikata-trial"


def is_own(primitive: ET.Element) -> bool:
    """Whether a resource is a service: our other agents run addresses and databases."""
    if primitive.get("provider") == AGENT["provider"]:
        return primitive.get("type") == AGENT["type"]
    own = primitive.get("id", "")
    ours = primitive.find(f"instance_attributes[@id='{own}.parameters']") is not None
    return ours and primitive.get("class") != "stonith" and not addresses.is_address(own)


def service_resource(service: Service) -> ET.Element:
    """A service as a resource, or as a clone of one.  Inner ids have a dot, unlike those of services."""
    named = AGENT
    if agent := agent_of(service.command):
        standard, _, rest = agent.partition(":")
        provider, _, kind = rest.rpartition(":") if standard == "ocf" else ("", "", rest)
        named = {"class": standard, **({"provider": provider} if provider else {}), "type": kind}
        values = parameters(service.command)
    else:
        values = agent_parameters(service)

    start = {"interval": "0s", "timeout": f"{service.start_timeout + MARGIN}s"}
    stop = {"interval": "0s", "timeout": f"{drain_seconds(service) + stop_seconds(service) + STOP_MARGIN}s"}
    monitor = {"interval": f"{service.monitor}s", "timeout": f"{MONITOR_TIMEOUT}s"}
    operations = {"start": start, "stop": stop, "monitor": monitor}
    if service.copies == "promotable":
        # Pacemaker tells monitors apart by their intervals.
        others = {"name": "monitor", **monitor, "interval": f"{service.monitor + 1}s", "role": "Unpromoted"}
        operations |= {"monitor": {**monitor, "role": "Promoted"}, "monitor-others": others}
        operations |= {"promote": start, "demote": stop, "notify": start}

    primitive = edit.primitive(service.id, named, values, operations)
    if options := _meta_attributes(service):
        primitive.append(edit.pairs("meta_attributes", f"{service.id}.options", options))
    if not service.copies:
        return primitive
    clone = ET.Element("clone", id=copies_id(service.id))
    meta = edit.pairs("meta_attributes", f"{copies_id(service.id)}.meta", _clone_options(service))
    clone.extend([meta, primitive])
    return clone


def _clone_options(service: Service) -> dict[str, str]:
    """Pacemaker Explained, "Clone Options".  A new number restarts nothing, since none is a parameter."""
    options = {"interleave": "true"}
    if service.copies == "promotable":
        options |= {"promotable": "true", "notify": "true"}
    if copies.number(service):
        options[CLONE_MAX] = service.copies
    if copies.resource(service) == "unique":
        options |= {UNIQUE: "true", CLONE_NODE_MAX: service.copies}
    return options


def agent_parameters(service: Service) -> dict[str, str]:
    """The parameters of our resource agent for a command line."""
    given = {name: getattr(service, name) for name in (*_TEXTS, *_NUMBERS)}
    values = {name: str(value) for name, value in given.items() if value != FIELDS[name].default}
    values |= {name: encode(values[name]) for name in _COMMANDS if name in values}
    values |= {name: "true" for name in _SWITCHES if getattr(service, name)}
    values |= {name: " ".join(getattr(service, name)) for name in _LISTS if getattr(service, name)}
    if service.image:
        values["container"] = "true"
    values |= {name: variables(pairs) for name, pairs in _variable_parameters(service).items() if pairs}
    values.pop("stop_timeout", None)
    if stop_seconds(service) != STOP_TIMEOUT:
        values["stop_timeout"] = str(stop_seconds(service))
    if service.schedule and not schedule.problems(service.schedule):
        values["calendar"] = ";".join(schedule.calendars(service.schedule, service.timezone))
    return values


def _variable_parameters(service: Service) -> dict[str, list[tuple[str, str]]]:
    """The variables in each parameter of the agent, which replaces placeholders only in `env`."""
    texts = [] if service.literal else [pair for pair in service.env if placeholders.used(pair[1])]
    return {
        "env": [pair for pair in service.env if pair not in texts],
        "text_env": texts,
        "node_env": list(references.of_node(service.env_from).items()),
    }


def _meta_attributes(service: Service) -> dict[str, str]:
    """The options of a service that neither Pacemaker nor the agent reads, as words."""
    attributes = {}
    for name, field in META.items():
        value = getattr(service, field.name)
        if value != field.default:
            texts = value if field.is_list else [str(value)]
            if field.type == Variables:
                texts = [f"{key}={text}" for key, text in value]
            attributes[name] = " ".join(map(word, texts))
    return attributes


def _meta_options(primitive: ET.Element) -> dict[str, Any]:
    """The reverse of _meta_attributes().  Values that another tool has damaged count as unset."""
    options: dict[str, Any] = {}
    for name, field in META.items():
        with suppress(ValueError):
            texts = words.split(edit.meta(primitive, name) or "", ansi=True)
            if field.type == Variables:
                options[field.name] = tuple(text.partition("=")[::2] for text in texts)
            elif texts:
                options[field.name] = tuple(texts) if field.is_list else field.type(texts[0])
    return options


def services_xml(services: Sequence[Service], nodes: Sequence[Node], agent: Agent = IPADDR2) -> str:
    """Services, their addresses and constraints.  Raises NotFound for a node that is not in `nodes`."""
    configuration = ET.Element("configuration")
    resources = ET.SubElement(configuration, "resources")
    # One of them may name the length of the network's prefix.
    reached = sorted({service.address for service in services if service.address}, key=len)
    shared = {addresses.resource_id(address): address for address in reached}
    resources.extend([addresses.resource(address, agent) for address in shared.values()])
    resources.extend([service_resource(service) for service in services])
    constraints = ET.SubElement(configuration, "constraints")
    constraints.extend([each for service in services for each in service_constraints(service, nodes)])
    return ET.tostring(configuration, encoding="unicode")


def parse_services(cib: str, nodes: Sequence[Node]) -> dict[str, Service]:
    """The services in a CIB, by id, without what other tools have made."""
    root = edit.parse(cib)
    places = {node.name: node.index for node in nodes if node.role == "node"}
    return {
        primitive.get("id", ""): _service(primitive, root, places)
        for primitive in root.iter("primitive")
        if is_own(primitive)
    }


def _service(primitive: ET.Element, root: ET.Element, places: Mapping[str, int]) -> Service:
    def seconds(action: str, attribute: str, default: int) -> int:
        operation = primitive.find(f"operations/op[@name='{action}']")
        text = "" if operation is None else operation.get(attribute, "").rstrip("s")
        return int(text) if text.isdecimal() else default

    service_id = primitive.get("id", "")
    pairs = [
        pair for pair in primitive.iterfind("instance_attributes/nvpair") if PREVIOUS not in pair.attrib["id"]
    ]
    values = {pair.get("name", ""): pair.get("value", "") for pair in pairs}
    given: dict[str, Any] = {"command": "", "monitor": seconds("monitor", "interval", Service.monitor)}
    clone = root.find(f".//clone[@id='{copies_id(service_id)}']")
    if clone is not None:
        is_promotable = edit.meta(clone, "promotable") == "true"
        given["copies"] = "promotable" if is_promotable else edit.meta(clone, CLONE_MAX) or "all"
    if any(primitive.get(name) != value for name, value in AGENT.items()):
        given["command"] = written(":".join(filter(None, map(primitive.get, AGENT))), values)
        for action, margin in {"start": MARGIN, "stop": STOP_MARGIN}.items():
            if primitive.find(f"operations/op[@name='{action}'][@description='{ADVISED}']") is None:
                given[f"{action}_timeout"] = seconds(action, "timeout", margin) - margin
        return constrained(_without_usual_timeout(Service(service_id, **given)), root, places)
    given |= _meta_options(primitive)
    given |= {name: values[name] for name in _TEXTS if name in values}
    given |= {name: values.get(name) == "true" for name in _SWITCHES}
    given |= {name: tuple(values.get(name, "").split()) for name in _LISTS}
    given |= {name: decode(given[name]) for name in _COMMANDS if name in values}
    given |= {
        name: int(values[name]) for name in _NUMBERS if values.get(name, "").removeprefix("-").isdecimal()
    }
    service = Service(service_id, **given, env=_parse_variables(service_id, values.get("env", "")))
    service = placeholders.with_node_references(service)
    service = replace(service, env=(*service.env, *_parse_variables(service_id, values.get("text_env", ""))))
    return constrained(_without_usual_timeout(service), root, places)


def _without_usual_timeout(service: Service) -> Service:
    """The service of a resource, whose stop timeout is only stated if the service would get another one."""
    seconds = service.stop_timeout or STOP_TIMEOUT
    unstated = replace(service, stop_timeout=None)
    return unstated if stop_seconds(unstated) == seconds else replace(service, stop_timeout=seconds)


def _parse_variables(service_id: str, text: str) -> list[tuple[str, str]]:
    """The reverse of variables().  Raises ClusterError."""
    try:
        return [word.partition("=")[::2] for word in words.split(text, ansi=True)]
    except ValueError as error:
        raise ClusterError(f"service {service_id}: its environment in the cluster {error}") from error


_NAMES = {10: r"\n", 9: r"\t", 13: r"\r", 39: r"\'", 92: r"\\"}


def encode(text: str) -> str:
    """A command line for the CIB: as typed if it is plain, else word by word.  Raises ValueError."""
    if is_printable(text) and "\\" not in text and "$'" not in text:
        return text
    return " ".join(map(word, words.split(text)))


def word(text: str) -> str:
    """One word, quoted if necessary."""
    quoted = shlex.quote(text)
    if is_printable(text) and "$'" not in quoted:
        return quoted
    letters = (
        _NAMES.get(byte) or (chr(byte) if 32 <= byte < 127 else f"\\x{byte:02x}") for byte in text.encode()
    )
    return "$'" + "".join(letters) + "'"


def variables(pairs: Sequence[tuple[str, str]]) -> str:
    return " ".join(f"{name}={word(value)}" for name, value in pairs)


def decode(text: str) -> str:
    """A command line of the CIB as a user would type it; unchanged if it cannot be split."""
    if "$'" not in text:
        return text
    try:
        return words.join(words.split(text, ansi=True))
    except ValueError:
        return text


def is_rewritten(text: str) -> bool:
    """Whether it would be stored differently today: earlier versions kept typed backslashes."""
    try:
        return is_printable(text) and "$'" not in text and encode(text) != text
    except ValueError:
        return False
