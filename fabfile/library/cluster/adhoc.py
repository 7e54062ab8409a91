"""Define a cluster of existing hosts, and change those hosts."""

from collections.abc import Mapping, Sequence

from ... import flows
from ...core.spec.cluster import ClusterSpec
from ...core.spec.host import Host
from .lifecycle import LifecycleMethods


class AdhocMethods(LifecycleMethods):
    def define_adhoc(
        self, wanted: ClusterSpec, hosts: Sequence[str], *, file: str = "", usual: Mapping[str, str]
    ) -> ClusterSpec:
        """Save a cluster of the hosts given as `[user@]host[:port]`, and of those of a definition file.

        `usual` are fields of Host, for the hosts that do not set them.  Connects to no host.
        """
        return self.define(flows.adhoc.define(wanted, hosts, file, usual))

    def fence_hosts(self, file: str) -> list[str]:
        """From the next up() on, fence the hosts by the devices in a definition file.

        Hosts that are missing in the file keep their devices.  Returns the nodes that then have a device.
        """
        return self._do("adhoc.fence", flows.adhoc.set_fence_devices, file)

    def replace_host(self, index: int, host: str) -> Host:
        """From the next up() on, use `[user@]host[:port]` as the host of that node."""
        return self._do("adhoc.replace", flows.adhoc.substitute, index, host)

    def forget_host(self, index: int) -> str:
        """Skip the unreachable host of that index in terminate().  Returns the host."""
        return self._do("adhoc.forget", flows.adhoc.forget, index)
