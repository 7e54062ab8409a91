"""The services of a cluster before and after a change."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ..spec.cluster import ClusterSpec
from ..spec.service import Service, database_of

Services = Mapping[str, Service]


@dataclass(frozen=True, kw_only=True)
class Transition:
    """The services before and after a change, by id; `running`: the ids of those that run now."""

    spec: ClusterSpec
    before: Services
    after: Services
    running: Collection[str]

    @property
    def databases(self) -> set[str]:
        """The ids of the present databases, and of those that a file adds before its services."""
        named_ids = set()
        for service in self.after.values():
            named_ids |= {
                *service.after,
                *service.depends_on,
                *service.beside,
                *service.apart_from,
                database_of(service),
            }
        return {*self.spec.database_ids, *(named_ids - self.after.keys())}
