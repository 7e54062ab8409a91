"""Which addresses a name is to have.  Times are in seconds."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from .cib import Cluster
from .domain import Domain, marker_name

SILENCE = 5  # until a member is taken out; systemd restarts a proxy sooner
STEADY = 30  # until a node returns
# A node that hears no majority may itself be cut off.  After this time, Corosync would have noticed that.
DOUBT = 60


@dataclass(frozen=True, kw_only=True)
class History:
    """Since when each address is `well` or `silent`, and since when no majority of the members answers."""

    well: Mapping[str, float] = field(default_factory=dict)
    silent: Mapping[str, float] = field(default_factory=dict)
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


def _addresses(cluster: Cluster, nodes: Collection[str]) -> set[str]:
    return {address for name, address in cluster.addresses.items() if name in nodes}


def observed(history: History, cluster: Cluster, answering: Collection[str], now: float) -> History:
    well = _addresses(cluster, cluster.online - cluster.withdrawn).intersection(answering)
    silent = set(cluster.addresses.values()).difference(answering)

    heard = {name for name, address in cluster.addresses.items() if address in answering}
    outnumbered = None
    # If all members answer, the membership is current, and the quorum decides.
    if 2 * len(heard) <= cluster.size and not cluster.online <= heard:
        outnumbered = now if history.outnumbered is None else history.outnumbered
    return History(
        well={address: history.well.get(address, now) for address in well},
        silent={address: history.silent.get(address, now) for address in silent},
        outnumbered=outnumbered,
    )


def verdict(history: History, cluster: Cluster, now: float) -> Verdict | None:
    """None while this node may be in a minority without knowing it."""
    if history.outnumbered is not None and now - history.outnumbered < DOUBT:
        return None
    own = frozenset(cluster.addresses.values())
    members = _addresses(cluster, cluster.online)
    lost = {ip for ip, since in history.silent.items() if ip not in members or now - since >= SILENCE}
    return Verdict(
        own=own,
        tolerated=own - lost - _addresses(cluster, cluster.withdrawn),
        well=frozenset(history.well),
        steady=frozenset(address for address, since in history.well.items() if now - since >= STEADY),
    )


def wanted(published: Collection[str], verdict: Verdict) -> frozenset[str]:
    """A node that is not steady is better than none.  If none answers, the records stay."""
    usual = verdict.tolerated.intersection(published) | verdict.steady
    return usual or verdict.well or frozenset(published)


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
