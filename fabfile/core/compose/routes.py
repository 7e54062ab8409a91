"""The routes of a project's own front proxy."""

from dataclasses import dataclass, field


@dataclass(frozen=True)
class Route:
    """`domain` may end with a path.  `service` is a name in Compose, and `port` is 0 if it is unknown."""

    domain: str
    service: str
    port: int


@dataclass
class Routing:
    """What a front proxy does.

    hosts      all names that it serves
    obstacles  what the cluster's proxy cannot do in its place, as phrases
    omissions  what is lost without harm, as phrases
    """

    routes: list[Route] = field(default_factory=list)
    hosts: list[str] = field(default_factory=list)
    obstacles: list[str] = field(default_factory=list)
    omissions: list[str] = field(default_factory=list)
