"""The monitor of a node, sirikata-events.service: its state, and the alert agent that wakes it."""

import json
import xml.etree.ElementTree as ET
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

import msgspec

from ...node.shared.contract import LAUNCH
from ...node.shared.messages import Danger
from ..errors import ClusterError
from ..look import Question
from ..pacemaker import edit
from ..result import Result
from ..templates import script
from . import settings

_AGENT: Final = "/usr/lib/sirikata-cluster/event-agent"
_AGENT_ID: Final = "sirikata.events"
_SELECTED: Final = ("select_nodes", "select_fencing", "select_resources")


@dataclass(frozen=True, kw_only=True)
class Waiting:
    """A message that a receiver has not accepted yet."""

    receiver: str


@dataclass(frozen=True, kw_only=True)
class Incident:
    """A problem that has been announced, and is not resolved; `started` is in seconds since 1970."""

    severity: str
    text: str
    started: float


@dataclass(frozen=True, kw_only=True)
class Shared:
    """A part of the state that the monitors share: node/events/state.py.

    version  the state with the highest one counts
    sender   the node that sends the messages
    errors   why messages wait or were set aside, by the id of a receiver
    """

    version: tuple[int, int] = (0, 0)
    sender: str = ""
    outbox: tuple[Waiting, ...] = ()
    errors: Mapping[str, str] = field(default_factory=dict)
    incidents: Mapping[str, Incident] = field(default_factory=dict)


@dataclass(frozen=True, kw_only=True)
class Monitor:
    """The monitor of one node.

    serial  of its settings; the monitors pass on those with the highest one
    digest  of its settings
    """

    installed: bool = True
    running: bool = True
    serial: int = 0
    digest: str = settings.NONE
    shared: Shared = field(default_factory=Shared)


def question() -> Question[Monitor]:
    return Question(script("sh/units.sh", "alerts/look.sh"), _monitor)


def _monitor(result: Result) -> Monitor:
    values = dict(line.split("=", 1) for line in result.out.splitlines() if "=" in line)
    try:
        shared = msgspec.convert(json.loads(values.get("state", "")), Shared)
    except ValueError:  # it has none yet
        shared = Shared()
    serial = values.get("serial", "")
    return Monitor(
        installed="installed" in values,
        running=values.get("unit") == "active",
        serial=int(serial) if serial.isdecimal() else 0,
        digest=values.get("digest", settings.NONE),
        shared=shared,
    )


def latest(monitors: Mapping[str, Monitor]) -> Shared:
    """The shared state that counts."""
    states = [monitor.shared for monitor in monitors.values()]
    return max(states, key=lambda state: state.version, default=Shared())


def _dangers(result: Result) -> list[Danger]:
    try:
        return msgspec.convert(json.loads(result.out), list[Danger])
    except ValueError as error:
        raise ClusterError(f"its checks cannot be read: {result.last_words}") from error


DANGERS: Final = Question(f"{LAUNCH} events.probes", _dangers)


def has_agent(cib: str) -> bool:
    """Whether a configuration has the alert agent.  Raises ClusterError if it cannot be read."""
    alert = edit.parse(cib).find(f"configuration/alerts/alert[@id='{_AGENT_ID}']")
    if alert is None or alert.get("path") != _AGENT:
        return False
    return {element.tag for element in alert.iterfind("select/*")} == set(_SELECTED)


def put_agent(cib: ET.Element) -> None:
    """Configure the alert agent: "Alerts" in Pacemaker Explained."""
    alerts = edit.section(cib, "alerts")
    edit.erase(alerts, lambda element: element.get("id") == _AGENT_ID)
    alert = ET.SubElement(alerts, "alert", id=_AGENT_ID, path=_AGENT)
    select = ET.SubElement(alert, "select")
    for tag in _SELECTED:
        ET.SubElement(select, tag)
