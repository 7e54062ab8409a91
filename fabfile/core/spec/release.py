"""Releases: the versions of a service's program, each with the settings that it ran with."""

from dataclasses import dataclass, field
from typing import Literal

from .service import Service

Status = Literal["pending", "current", "superseded", "rolled back", "failed", "interrupted"]


@dataclass(frozen=True, kw_only=True)
class Image:
    """What is known of a container image.

    origin   its digest in the registry, or the checksum of its archive, of the configuration in there, or
             of all that its build reads; empty while no node could ask the registry
    digest   that of its manifest; empty until a node has acquired it
    volumes  the paths that it declares by VOLUME
    """

    origin: str
    digest: str = ""
    volumes: tuple[str, ...] = ()


@dataclass(frozen=True, kw_only=True)
class Content:
    """The files of a source, or the layers of an image, each of whose blobs is an archive.

    index     the checksum of their list, which identifies them
    archives  the checksum and the unpacked size in bytes of each archive that has the list or some files
    commit    that of the folder from which they were read, if it has one: `3f9c2ab41d`, `3f9c2ab41d-dirty`
    """

    index: str
    archives: tuple[tuple[str, int], ...]
    files: int
    bytes: int
    image: Image | None = None
    commit: str = field(default="", compare=False)

    @property
    def is_awaited(self) -> bool:
        """Whether a node has yet to pull, import or build it."""
        return self.image is not None and not self.image.digest


@dataclass(frozen=True, kw_only=True)
class Release:
    """One deployment of a service.

    number   counts the deployments of that service, from 1
    time     when it began, in UTC: `2026-01-31 18:00:00`
    service  the service with its settings, and with the id of its folder on the nodes
    proven   whether the service was seen to run with it
    followers  the services that extended it at that time, with their settings
    operator   who has deployed it, or has last returned to it: `ada@laptop`
    live       when it last went live, in UTC; empty if it never has, or if that was before version 2.0
    """

    number: int
    time: str
    status: Status
    service: Service
    content: Content
    proven: bool = False
    followers: tuple[Service, ...] = ()
    operator: str = ""
    live: str = ""
