"""Read the specification and the status of a cluster."""

from collections.abc import Iterator

from ... import flows
from ...core.preview import summary
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from .access import Access
lazy from ...flows.inventory import Inventory
lazy from ...flows.status import Status
lazy from ...flows.watch import Event


class StatusMethods(Access):
    def spec(self) -> ClusterSpec:
        """The specification."""
        return self._look().spec

    def show(self) -> Inventory:
        """The specification and the machines.

        If the provider does not respond: no machines, and a warning.
        """
        return flows.inventory.known(self._look())

    def status(self, *, wait: float | None = None) -> Status:
        """The status of nodes, quorum, coordinator and services, with failures.

        `wait`: return once nothing is `missing`, or after that many seconds.
        """
        session = self._look()
        if wait is None:
            return flows.status.status(session)
        return flows.status.wait_ready(session, wait)

    def watch(self) -> Iterator[Status]:
        """The status, queried again for each item; never ends."""
        session = self._look()
        for _ in session.rounds():
            yield flows.status.status(session)

    def events(self, *, repair: bool = False, every: float = 10.0) -> Iterator[Event]:
        """The initial state, then each change of a node, a service or the quorum; never ends.

        It is checked every `every` seconds.  With `repair`, up() is called when machines
        are lost, but not when they were only switched off.  Raises ClusterError if none of the machines is
        left.
        """
        return flows.watch.events(self._look, self._repair if repair else None, every)

    def _repair(self) -> list[str]:
        with self._launch("cluster.watch") as session:
            loop = flows.up.prepare(session)
            flows.up.bring_up(loop)
            return summary(loop.steps)

    def nodes(self) -> list[Node]:
        """The present nodes, by index, without the Puppet master."""
        return self._look().members()

    def members(self) -> list[Node]:
        """The same, as members of Corosync.  Raises ClusterError if there is none."""
        return flows.inventory.membership(self._look())

    def machines(self) -> Inventory:
        """The present machines, including the Puppet master."""
        return flows.inventory.present(self._look())
