"""The receivers of alerts, from a file of two lines: a serial number, and JSON with their secrets."""

import json
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from .. import files
from ..shared.alerts import Receiver
from .state import instance

PATH = "/etc/sirikata-cluster/alerts"
CONNECT_TIMEOUT = 10  # seconds
_PORTS = {"http": 80, "https": 443, "smtp": 25, "smtps": 465}


@dataclass(frozen=True)
class Settings:
    """The content of the file.  The highest `serial` counts, so a node that was off gets the present ones."""

    text: str = field(default="", repr=False)
    serial: int = 0
    receivers: tuple[Receiver, ...] = ()
    heartbeat: Receiver | None = None

    @property
    def by_id(self) -> dict[str, Receiver]:
        """The receivers and the heartbeat."""
        return {receiver.id: receiver for receiver in (*self.receivers, self.heartbeat) if receiver}


def server_of(receiver: Receiver) -> tuple[str, int]:
    """The host and the port of a receiver's URL."""
    url = urlsplit(receiver.url)
    return url.hostname or "", url.port or _PORTS[url.scheme]


def parse(text: str) -> Settings:
    """The settings in a text; none if it is damaged."""
    try:
        serial, document = text.splitlines()
        values = json.loads(document)
        receivers = tuple(instance(Receiver, receiver) for receiver in values["receivers"])
        heartbeat = Receiver("heartbeat", "heartbeat", values["heartbeat"]) if values["heartbeat"] else None
        return Settings(text, int(serial), receivers, heartbeat)
    except (ValueError, KeyError, TypeError, AttributeError):
        return Settings()


def read() -> Settings:
    return parse(files.read_text(PATH))


def write(settings: Settings) -> None:
    files.replace(PATH, settings.text.encode(), 0o600)
