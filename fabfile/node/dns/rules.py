"""Which addresses a name is to have.  Times are in seconds."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from ..shared.dns_cib import Cluster
from ..shared.dns_providers.domain import Domain, marker_name

SILENCE = 5  # until a member is taken out; systemd restarts a proxy sooner
STEADY = 30  # until a node returns
# A node that hears no majority may itself be cut off.  After this time, Corosync would have noticed that.
DOUBT = 60


@dataclass(frozen=True, kw_only=True)
class History:
    """Since when each address is `well` or `silent`, and since when no majority of the members answers.

    unreached  since when each address is silent although its node answers at its other one
    """

    well: Mapping[str, float] = field(default_factory=dict)
    silent: Mapping[str, float] = field(default_factory=dict)
    unreached: Mapping[str, float] = field(default_factory=dict)
    outnumbered: float | None = None


@dataclass(frozen=True, kw_only=True)
class Verdict:
    """Sets of addresses.

    own        those of all nodes
    tolerated  they stay in the records, if they are there
    well       they answer now, and their nodes are members
    steady     they have been well for long enough to be added
    """

    own: frozenset[str]
    tolerated: frozenset[str]
    well: frozenset[str]
    steady: frozenset[str]


def _families(addresses: Collection[str]) -> tuple[set[str], set[str]]:
    """Those of IPv4, and those of IPv6."""
    ipv6 = {address for address in addresses if ":" in address}
    return set(addresses) - ipv6, ipv6


def confirmed(addresses: Collection[str], answering: Collection[str]) -> set[str]:
    """The addresses that a name gets at first.  A node reaches itself even if a firewall closes a family."""
    most = max(map(len, _families(answering)))
    result = set()
    for family in _families(addresses):
        reached = family.intersection(answering)
        if len(reached) > 1 or len(family) == 1 or most == 1:
            result |= reached
    return result


def observed(history: History, cluster: Cluster, own_name: str, reached: set[str], now: float) -> History:
    """`reached` are the addresses that have answered the node `own_name`."""
    heard = {name for name, addresses in cluster.addresses.items() if reached.intersection(addresses)}
    own = cluster.addresses_of([own_name])
    answering = set(reached)
    unreached = set()
    doubtful = set()
    for family in _families(cluster.addresses_of(heard)):
        if own and not family & own:
            # This node cannot try that family, so the other address of each node speaks for it.
            answering |= family
            continue
        unreached |= family - reached
        if family - own and not (family - own) & reached:
            # The fault may be this node's or that of all others, so none is added, and none is removed.
            doubtful |= family

    well = cluster.addresses_of(cluster.online - cluster.withdrawn) & (answering - doubtful)
    silent = cluster.all_addresses - answering - doubtful

    outnumbered = None
    # If all members answer, the membership is current, and the quorum decides.
    if 2 * len(heard) <= cluster.size and not cluster.online <= heard:
        outnumbered = now if history.outnumbered is None else history.outnumbered
    return History(
        well={address: history.well.get(address, now) for address in well},
        silent={address: history.silent.get(address, now) for address in silent},
        unreached={address: history.unreached.get(address, now) for address in unreached},
        outnumbered=outnumbered,
    )


def verdict(history: History, cluster: Cluster, now: float) -> Verdict | None:
    """None while this node may be in a minority without knowing it."""
    if history.outnumbered is not None and now - history.outnumbered < DOUBT:
        return None
    own = frozenset(cluster.all_addresses)
    members = cluster.addresses_of(cluster.online)
    lost = {ip for ip, since in history.silent.items() if ip not in members or now - since >= SILENCE}
    return Verdict(
        own=own,
        tolerated=own - lost - cluster.addresses_of(cluster.withdrawn),
        well=frozenset(history.well),
        steady=frozenset(address for address, since in history.well.items() if now - since >= STEADY),
    )


def wanted(published: Collection[str], verdict: Verdict) -> frozenset[str]:
    """In each family, a node that is not steady is better than none.  If none answers, the records stay."""
    usual = verdict.tolerated.intersection(published) | verdict.steady
    addresses: set[str] = set()
    for family in _families(verdict.own):
        addresses |= (usual & family) or (verdict.well & family)
    return frozenset(addresses or published)


def unreached(history: History, now: float) -> list[str]:
    """The addresses that visitors lack, or at which they may wait in vain."""
    return sorted(address for address, since in history.unreached.items() if now - since >= SILENCE)


def obstacle(domain: Domain, cluster_id: str, own_addresses: Collection[str]) -> str:
    """Why the cluster must leave a name alone; empty if it keeps it."""
    if domain.owner not in ("", cluster_id):
        return f"the cluster {domain.owner} has taken over {domain.name}"
    remedy = "To take the name over: fab up --file=FILE"
    if foreign := domain.foreign(own_addresses):
        return f"{domain.name} has the record {foreign[0]}, which points elsewhere. {remedy}"
    if not domain.owner:
        return f"{domain.name} lacks the TXT record {marker_name(domain.name)}. {remedy}"
    return ""
