"""Check launches on EC2, and import or release instances."""

from collections.abc import Sequence

from ... import flows
from ...core.spec.node import Node
from .access import Access
lazy from ...core.ec2.launch import PlannedLaunch
lazy from ...flows.inventory import Inventory
lazy from ...flows.puppet.master import MasterResult


class Ec2Methods(Access):
    def check_launch(self) -> list[PlannedLaunch]:
        """The machines that a boot would launch; none if all exist.  Raises Preflight with every obstacle."""
        return flows.ec2.check(self._look())

    def zone_loss(self) -> str:
        """The effect of losing a zone on the cluster, with all its nodes, as a sentence."""
        return flows.ec2.zone_loss(self._look())

    def boot_master(self) -> tuple[Inventory, MasterResult]:
        """Boot only the cluster's own Puppet master, and start the Puppet server on it."""
        with self._launch("ec2.puppet-master-boot") as session:
            machine, result = flows.ec2.boot_master(session)
            return flows.inventory.Inventory(session.spec, [machine]), result

    def import_instances(self, ids: Sequence[str], *, user: str = "", pem: str = "") -> list[Node]:
        """Import existing EC2 instances as the next nodes, in their order.

        `user` is the account to log in to now, by default the cluster's; `pem` a private key file that the
        instances accept.
        """
        return self._do("cluster.nodes.import", flows.machines.imports.import_nodes, ids, user=user, pem=pem)

    def release_node(self, index: int, *, user: str = "", pem: str = "") -> Node:
        """Release an imported instance and restore its earlier state.

        It keeps running, outside of the cluster.  `user` and `pem` as for the import, if the cluster's own
        account is already gone.
        """
        return self._do("cluster.nodes.release", flows.machines.imports.release, index, user=user, pem=pem)
