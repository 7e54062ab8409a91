"""Install Sirikata on every node, and run its services from presets."""

from collections.abc import Mapping, Sequence

from ... import flows
from .access import Access
lazy from ...core.pacemaker.views import ServiceView
lazy from ...core.sirikata.presets import Planned
lazy from ...flows.node_types import Typed
lazy from ...flows.sirikata.rollout import RolledOut


class SirikataMethods(Access):
    def sync_sirikata(self, archive: str, *, sha256: str = "") -> RolledOut:
        """Install an archive, a local file or a URL, on every node, and restart its services.

        `sha256` is the expected checksum; empty: the one in the file ARCHIVE.sha256.
        """
        return self._do("sirikata.sync", flows.sirikata.packages.sync, archive, sha256)

    def rollback_sirikata(self) -> RolledOut:
        """Restore the previous version of Sirikata on every node."""
        return self._do("sirikata.rollback", flows.sirikata.packages.rollback)

    def plan_preset(
        self, preset: str, options: Mapping[str, str], *, number: int = 0, on: str = ""
    ) -> Sequence[Planned]:
        """The services that start_preset() would run; changes nothing.

        Raises UsageError with every problem.
        """
        return flows.sirikata.presets.planned(self._look(), preset, options, number=number, on=on)

    def start_preset(
        self, preset: str, options: Mapping[str, str], *, number: int = 0, on: str = ""
    ) -> list[ServiceView]:
        """Run the services of a preset, with its options.

        `number`: the number of the service, from 1; 0: the next free one.  `on`: as for a service.
        """
        with self._change(f"sirikata.{preset}") as session:
            wanted = flows.sirikata.presets.planned(session, preset, options, number=number, on=on)
            return flows.sirikata.presets.start(session, wanted)

    def set_type(self, index: int, kind: str) -> Typed:
        """Set a node's type, or `default` for none.  `redis` and `cdn` also run their service there."""
        return self._do("cluster.nodes.set-type", flows.node_types.set_type, index, kind)
