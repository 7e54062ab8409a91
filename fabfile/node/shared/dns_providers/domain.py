"""The records of a domain, and the TXT records beside them that say which cluster keeps them."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from .provider import Record, of_type

ADDRESS_TYPES = ("A", "AAAA", "CNAME")


def marker_name(name: str) -> str:
    if name.startswith("*."):
        return f"_sirikata-cluster-wildcard.{name.removeprefix('*.')}"
    return f"_sirikata-cluster.{name}"


@dataclass(frozen=True)
class Domain:
    """A name with its records of ADDRESS_TYPES.  Each record of its `marker` is one of these:

    cluster=ID   the only cluster that may write
    address=IP   that cluster has written this address, and may remove it
    replaces=ID  the name was taken over from that cluster
    leaving=ID   that cluster is deleting its records, and no longer writes any
    """

    name: str
    records: Sequence[Record] = ()
    marker: Sequence[Record] = ()

    def noted(self, key: str) -> list[str]:
        """The values of a key in the marker."""
        pairs = [record.value.partition("=") for record in self.marker]
        return sorted({value for name, _, value in pairs if name == key})

    @property
    def owner(self) -> str:
        """The id of a cluster; empty if there is none.  An interrupted takeover leaves two in the marker."""
        return " and ".join(owner for owner in self.noted("cluster") if owner not in self.noted("replaces"))

    @property
    def addresses(self) -> set[str]:
        return {record.value for record in self.records if record.type != "CNAME"}

    def foreign(self, own_addresses: Collection[str]) -> list[Record]:
        """The records that lead to no node, and that the owner has not written."""
        known = {*own_addresses, *self.noted("address")}
        return [record for record in self.records if record.value not in known]

    def follows(self, names: Collection[str]) -> bool:
        """Whether it is an alias of one of those names, and so needs no addresses."""
        return any(record.value.lower() in names for record in of_type(self.records, "CNAME"))

    def marker_for(self, cluster: str, addresses: Collection[str]) -> list[str]:
        """The texts of the marker before a cluster writes any of those addresses."""
        former = {*self.noted("replaces"), *self.noted("cluster")} - {cluster}
        remaining = self.addresses.intersection(self.noted("address"))
        return [
            *(f"replaces={owner}" for owner in sorted(former)),
            *(f"address={address}" for address in sorted({*addresses, *remaining})),
            f"cluster={cluster}",
        ]
