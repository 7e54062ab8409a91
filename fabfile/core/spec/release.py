"""Releases: the versions of a service's program, each with the settings that it ran with."""

from dataclasses import dataclass
from typing import Literal

from .service import Service

Status = Literal["pending", "current", "superseded", "rolled back", "failed", "interrupted"]


@dataclass(frozen=True, kw_only=True)
class Content:
    """The files of a source.

    index     the checksum of their list, which identifies them
    archives  the checksum and the unpacked size in bytes of each archive that has the list or some files
    """

    index: str
    archives: tuple[tuple[str, int], ...]
    files: int
    bytes: int


@dataclass(frozen=True, kw_only=True)
class Release:
    """One deployment of a service.

    number   counts the deployments of that service, from 1
    time     when it began, in UTC: `2026-01-31 18:00:00`
    service  the service with its settings, and with the id of its folder on the nodes
    proven   whether the service was seen to run with it
    followers  the services that extended it at that time, with their settings
    """

    number: int
    time: str
    status: Status
    service: Service
    content: Content
    proven: bool = False
    followers: tuple[Service, ...] = ()
