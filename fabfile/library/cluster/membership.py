"""Add, remove, replace and restart nodes while the services run."""

from collections.abc import Callable, Sequence

from ... import flows
from ...core.pacemaker.rolling import Kind, Work
from .access import Access, status_after
lazy from ...core.pacemaker.views import ServiceView
lazy from ...flows.status import Status


class MembershipMethods(Access):
    def add_nodes(self, count: int = 1, *, hosts: Sequence[str] = (), force: bool = False) -> Status:
        """Add that many nodes, in an ad-hoc cluster the hosts `[user@]host[:port]`.

        `force`: allow more machines than this host has resources for.
        """
        with self._launch("cluster.nodes.add", force=force) as session:
            wanted = flows.membership.add.nodes(session, count, hosts, force=force)
            return status_after(flows.up.prepare(session, wanted))

    def remove_node(self, index: int) -> Status:
        """Remove a node for good, after its services have moved; its name is never used again.

        Raises UsageError if the cluster or its services need it.
        """
        with self._change("cluster.nodes.remove") as session:
            flows.membership.remove.remove(session, index)
            flows.loop.take(session, flows.postgresql.phase.PHASE)
            return flows.status.status(session)

    def replace_node(self, index: int, *, host: str = "", instance_type: str = "", disk: str = "") -> Status:
        """Replace a node's machine, dead or alive, after its services have moved.

        `host`: the new host of an ad-hoc cluster; `instance_type` and `disk`, in GiB: of the new machine on
        EC2, and of later ones.
        """
        with self._launch("cluster.nodes.replace") as session:
            flows.membership.replace.clear(session, index, host=host, instance_type=instance_type, disk=disk)
            return status_after(flows.up.prepare(session))

    def change_release(self, release: str, *, release_hosts: bool = False) -> Status:
        """Replace all machines by machines of a newer Debian release, `trixie`.

        The services stop meanwhile, and are restored with the rest of Pacemaker's configuration.  Raises
        UsageError for a cluster of existing hosts; with `release_hosts`, their data are saved and they leave
        the cluster, until you have upgraded them and call up().
        """
        if release_hosts:
            with self._change("cluster.roll", ending=True) as session:
                flows.membership.release.clear(session, release, release_hosts=True)
                return flows.status.status(session)
        with self._launch("cluster.roll") as session:
            flows.membership.release.clear(session, release)
            return status_after(flows.up.prepare(session))

    def roll(
        self,
        kind: Kind,
        command: str = "",
        *,
        on: int | None = None,
        hear: Callable[[str, str], None] | None = None,
    ) -> list[str]:
        """Restart, reboot or upgrade the nodes one by one, or run a shell command line on each.

        `kind`: restart (of Corosync and Pacemaker), reboot, upgrade or run.  The services of each node move
        first.  Returns the names of the nodes, in their order.  `hear` receives a node's name and lines of
        output.
        """
        return self._do("cluster.roll", flows.membership.roll.roll, Work(kind, command), on=on, hear=hear)

    def standby(self, index: int, *, on: bool = True) -> list[ServiceView]:
        """Put a node into standby: it runs no services, but remains a member; with on=False, end the standby.

        Returns the services that it ran, in their state after the move.
        """
        return self._do("cluster.nodes.standby", flows.storage.switch_standby, index, on=on)

    def maintenance(self, *, on: bool, node: int | None = None, service: str = "") -> str:
        """Switch Pacemaker's maintenance mode on or off: services keep running, but unmonitored.

        `node`, `service`: only for the services on that node, or for that service.  Returns a phrase for the
        target.
        """
        switch = flows.maintenance.switch
        return self._do("cluster.maintenance", switch, on=on, index=node, service=service)
