"""Corosync's key and configuration, and the membership as each node sees it."""

from ... import flows
from .access import Access
lazy from ...core.corosync.device import DeviceView
lazy from ...flows.corosync.distribute import Distribution, MemberView


class CorosyncMethods(Access):
    def make_key(self) -> str:
        """Generate the cluster's authentication key, if it has none.  Returns a message."""
        return self._do("corosync.keygen", flows.corosync.key.make)

    def rotate_key(self, *, keep_authorities: bool = False) -> Distribution | None:
        """Replace the members' key, the token of new nodes and the certificate authorities at run time.

        New authorities restart Redis and the services with volumes.  Returns None if no machine exists.
        """
        return self._do("corosync.rotate-key", flows.rotation.rotate, keep_authorities=keep_authorities)

    def corosync_conf(self) -> str:
        """The corosync.conf for the present nodes; changes nothing."""
        return flows.corosync.distribute.render_conf(self._look())

    def update_addresses(self) -> str:
        """Save the corosync.conf for the present nodes, and return it.  Install it by distribute()."""
        return self._do("cluster.members.address-list", flows.corosync.distribute.save)

    def distribute(self) -> Distribution:
        """Install corosync.conf on every node as one transaction, like corosync.distribute."""
        return self._do("corosync.distribute", flows.corosync.distribute.distribute)

    def corosync_status(self) -> list[MemberView]:
        """Each node's view: the version of its corosync.conf, its quorum, the members that it sees.

        Raises NodeFailures if a node should run and does not, with the views of the others as `results`.
        """
        return flows.corosync.distribute.status(self._look())

    def quorum_device(self, host: str) -> DeviceView | None:
        """Set up a quorum device: `own`, beside the Puppet master, or on `[user@]host[:port]`.

        `off` removes it.  With its vote, half of the nodes can keep the quorum.  Returns the device as the
        nodes see it.  Raises UsageError for an odd number of nodes.
        """
        return self._do("quorum.device", flows.switches.quorum_device, host)
