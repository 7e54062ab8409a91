"""An application: the part of a cluster that has a file of its own, and its checks."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from ..errors import Problem, named, shown
from .software import Need

# The owner of everything that belongs to no application.
CLUSTER: Final = "cluster"
# Short, since it starts the ids of databases and the names of volumes, which have at most 31 characters.
NAME: Final = r"[a-z](?:[a-z0-9-]{0,18}[a-z0-9])?"


@dataclass(frozen=True, kw_only=True)
class Application:
    """What belongs to an application.  After a failed change, it may list entries that do not exist.

    has_prefix  whether its ids and secrets start with its name
    ids         those of its services, databases and Redis servers in the cluster
    volumes     the names of its volumes in the cluster
    needs       its packages and users, which others may need too
    """

    name: str
    has_prefix: bool = True
    ids: tuple[str, ...] = ()
    volumes: tuple[str, ...] = ()
    needs: tuple[Need, ...] = ()

    @property
    def prefix(self) -> str:
        """The start of its ids, and of the names of its volumes."""
        return f"{self.name}-" if self.has_prefix else ""

    @property
    def secret_prefix(self) -> str:
        """The start of the names of its secrets."""
        return f"{self.name}." if self.has_prefix else ""

    @property
    def is_empty(self) -> bool:
        return not (self.ids or self.volumes or self.needs)


def described(owner: str) -> str:
    """An owner in a sentence."""
    return "the cluster's file" if owner == CLUSTER else f"the application {owner}"


def name_problem(name: str) -> str:
    """Why an application cannot have that name, as a predicate; empty if it can."""
    if name == CLUSTER:
        return f"must not be {shown(CLUSTER)}, which stands for the cluster's own file"
    if not re.fullmatch(NAME, name):
        return f"must be at most 20 lower-case letters, digits and dashes, such as blog, got {shown(name)}"
    return ""


def problems(applications: Sequence[Application], allowed: Sequence[tuple[str, str]]) -> Iterator[Problem]:
    """Every problem of the applications of a cluster, and of what its files allow them."""
    for target, guest in allowed:
        if not re.fullmatch(r"[A-Za-z][\w/-]{0,127}", target, re.ASCII):
            yield Problem("", "allow", f"{named('allow')} needs an id, got {shown(target)}")
        if not re.fullmatch(NAME, guest):
            yield Problem(
                "", "allow", f"{named('allow')} needs the name of an application, got {shown(guest)}"
            )
    for application in applications:
        if predicate := name_problem(application.name):
            yield Problem("", "app", f"{named('app')} {predicate}")
