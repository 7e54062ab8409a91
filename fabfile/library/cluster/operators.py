"""Adopt a cluster on another computer, and manage the keys of its operators."""

from collections.abc import Sequence

from ... import flows
from ...core.spec.host import Host
from ...effects import changes
from .access import Access
lazy from ...core.spec.operators import Operator


class OperatorMethods(Access):
    def adopt(
        self, *, region: str = "", cluster_id: str = "", pem: str = "", hosts: Sequence[Host | str] = ()
    ) -> list[str]:
        """Fill this home from the machines of the cluster.  Returns the recovered parts.

        They are found on this host, by their tags on EC2, or as `hosts`: one or more of your own.  `pem` is a
        private key file that they accept.
        """
        with flows.session.locked(self.name, "cluster.adopt") as store:
            described = flows.adopt.description(store, region=region, pem=pem, hosts=hosts)
            recovered = flows.adopt.adopt(store, described, self.report, self.options, cluster_id)
        changes.begin()
        return recovered

    def operators(self) -> list[Operator]:
        """The names and public keys of those who may log in to the machines."""
        return flows.team.operators.overview(self._look())

    def add_operator(self, operator: str, key: str) -> None:
        """Let all machines accept a public key: the line of a .pub file, or the path of that file."""
        self._do("operators.add", flows.operators.add, operator, key)

    def remove_operator(self, operator: str) -> None:
        """Revoke the key of an operator on all machines."""
        self._do("operators.remove", flows.operators.remove, operator)
