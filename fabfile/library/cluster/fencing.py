"""Fencing: a lost node is powered off before its services start elsewhere."""

from ... import flows
from .access import Access
lazy from ...core.pacemaker.status import FenceEvent
lazy from ...flows.fence_drill import Drill
lazy from ...flows.fencing.views import FencingStatus


class FencingMethods(Access):
    def fencing(self) -> FencingStatus:
        """The fence devices, as every node finds them, and whether each node can be fenced."""
        return flows.fencing.views.overview(self._look())

    def fencing_history(self) -> tuple[FenceEvent, ...]:
        """The fencing history of the members, latest first."""
        return flows.fencing.views.history(self._look())

    def test_fencing(self, index: int, *, force: bool = False) -> Drill:
        """Fence a node for real and wait until it is back.

        Raises UsageError if quorum or, unless `force`, a service would be lost.
        """
        return self._do("fencing.test", flows.fence_drill.drill, index, force=force)

    def confirm_fencing(self, index: int) -> str:
        """Confirm that a node is off if no device can prove it.  Returns its name.

        Raises UsageError for a node that is online, and if the cluster is not waiting for the node.
        """
        return self._do("fencing.confirm", flows.fencing.stopped.confirm, index)

    def fencing_on(self) -> None:
        """Enable fencing.  Raises ClusterError with the reasons if the devices do not respond."""
        self._do("fencing.on", flows.switches.fencing, on=True)

    def fencing_off(self) -> None:
        """Disable fencing until fencing_on() is called."""
        self._do("fencing.off", flows.switches.fencing, on=False)
