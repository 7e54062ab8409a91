"""The machines of a cluster, from EC2's descriptions of instances."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from ...node.shared.contract import TAG_ID, TAG_IMPORTED, TAG_INDEXES, TAG_POWER, TAG_ROLE
from ..errors import UsageError
from ..spec.cluster import ClusterSpec
from ..spec.node import MASTER_INDEX, Node, Role, State, machine_name
from .tags import TAG_ENDS, TAG_HOME, TAG_NAME, spec_from_tags, tags_of

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import InstanceTypeDef, SpotInstanceRequestTypeDef

# EC2 API reference, "InstanceState".
_STATES: dict[str, State] = {
    "pending": "pending",
    "running": "running",
    "shutting-down": "terminating",
    "terminated": "terminated",
    "stopping": "stopping",
    "stopped": "stopped",
}
# EC2 User Guide, "Troubleshoot instance termination"; API reference, "StateReason".
_REASONS = {
    "Server.SpotInstanceTermination": "reclaimed by EC2",
    "Server.SpotInstanceShutdown": "reclaimed by EC2",
    "Server.InsufficientInstanceCapacity": "EC2 lacked capacity for it",
    "Server.InternalError": "an error inside EC2",
    "Server.ScheduledStop": "stopped by EC2 as scheduled",
    "Client.UserInitiatedShutdown": "requested through the API",
    "Client.InstanceInitiatedShutdown": "it shut itself down",
    "Client.InstanceTerminated": "terminated while it started",
    "Client.VolumeLimitExceeded": "it exceeds the account's quota of volumes",
    "Client.InvalidSnapshot.NotFound": "its image's snapshot does not exist",
    "Client.InternalError": "EC2 could not start it; often access to its volume's key is missing",
    "Client.UserInitiatedHibernate": "hibernated through the API",
}
# EC2 User Guide, "Spot request status codes": EC2 gave notice.
_NOTICE = ("marked-for-termination", "marked-for-stop")

# A machine's role and index in its cluster.
Slot = tuple[Role, int]


@dataclass(frozen=True, kw_only=True)
class Census:
    """A cluster's instances: one per slot, and surplus ones.

    kept     by slot; the living instance, else the most recent that is gone
    surplus  living instances whose slot an older living instance has
    strays   living instances whose tags name no slot
    """

    kept: dict[Slot, InstanceTypeDef] = field(default_factory=dict)
    surplus: list[InstanceTypeDef] = field(default_factory=list)
    strays: list[InstanceTypeDef] = field(default_factory=list)

    def living(self, roles: Collection[Role]) -> dict[Slot, InstanceTypeDef]:
        """The existing instances of those roles, without surplus ones."""
        return {slot: each for slot, each in self.kept.items() if slot[0] in roles and is_living(each)}


def census(instances: Iterable[InstanceTypeDef]) -> Census:
    """The instance of each slot.  Of two living ones the older keeps it: the cluster has known it longer."""
    found = Census()
    for instance in sorted(instances, key=age):
        slot, living = slot_of(instance), is_living(instance)
        if slot is None:
            found.strays.extend([instance] if living else [])
        elif living and slot in found.kept and is_living(found.kept[slot]):
            found.surplus.append(instance)
        elif living or slot not in found.kept or not is_living(found.kept[slot]):
            found.kept[slot] = instance
    return found


def displaced(instances: Iterable[InstanceTypeDef]) -> dict[str, InstanceTypeDef]:
    """Surplus instances, by id, with the older instance of their slot; including terminated ones."""
    found = list(instances)
    living = census(found).living(("master", "node"))
    holders = {each["InstanceId"]: living.get(slot) for each in found if (slot := slot_of(each))}
    return {name: holder for name, holder in holders.items() if holder and holder["InstanceId"] != name}


def is_living(instance: InstanceTypeDef) -> bool:
    """Whether it exists and is not terminating."""
    return state_of(instance) not in ("terminating", "terminated")


def state_of(instance: InstanceTypeDef) -> State:
    """Its state, as in `Node`."""
    return _STATES.get(instance["State"]["Name"], "broken")


def age(instance: InstanceTypeDef) -> tuple[str, str]:
    """A key that sorts instances from the oldest to the newest; by id if they have the same age.

    It is derived from the root volume, since an instance's launch time is that of its last start.
    """
    disks = [disk.get("Ebs", {}).get("AttachTime") for disk in instance.get("BlockDeviceMappings") or ()]
    times = [str(time) for time in (*disks, instance.get("LaunchTime")) if time]
    return min(times, default=""), instance["InstanceId"]


def slot_of(instance: InstanceTypeDef) -> Slot | None:
    """Role and index, from the tags and the position in the launch; None if there are none."""
    tags = tags_of(instance)
    words = tags.get(TAG_INDEXES, "").split()
    if tags.get(TAG_IMPORTED):
        words = [word.partition("=")[2] for word in words if word.startswith(instance["InstanceId"] + "=")]
        position = 0
    else:
        position = int(instance.get("AmiLaunchIndex", 0))
    if position >= len(words) or not words[position].removeprefix("-").isdecimal():
        return None
    index = int(words[position])
    role: Role = "master" if index == MASTER_INDEX else "node"
    return (role, index) if tags.get(TAG_ROLE) == role and index >= MASTER_INDEX else None


def nodes(
    spec: ClusterSpec,
    instances: Iterable[InstanceTypeDef],
    notices: Mapping[str, str] = {},
    home: str = "",
) -> list[Node]:
    """The machines of a cluster, by index.

    `notices`: reasons by instance id, from `notices()`.  `home`: which home looks, see TAG_HOME.
    """
    kept = census(instances).kept
    return [
        as_node(spec, slot, kept[slot], notices.get(kept[slot]["InstanceId"], ""), home)
        for slot in sorted(kept, key=lambda slot: slot[1])
    ]


def as_node(
    spec: ClusterSpec, slot: Slot, instance: InstanceTypeDef, notice: str = "", home: str = ""
) -> Node:
    """An instance as the machine of that slot; `notice`: its reason if it has none of its own."""
    (role, index), tags = slot, tags_of(instance)
    private, public = instance.get("PrivateIpAddress") or "", instance.get("PublicIpAddress") or ""
    return Node(
        index=index,
        name=machine_name(index),
        address=private,
        ssh_host=private if spec.ec2.address == "private" else public or private,
        state=state_of(instance),
        id=instance["InstanceId"],
        role=role,
        user=spec.user,
        reason=reason(instance) or notice,
        imported=bool(tags.get(TAG_IMPORTED)),
        switched_off=tags.get(TAG_POWER) == "off",
        foreign=tags.get(TAG_HOME, home) != home,
        known_as=instance["InstanceId"],  # EC2 assigns a public address at each start
        zone=instance.get("Placement", {}).get("AvailabilityZone", ""),
        instance_type=instance.get("InstanceType", ""),
        public_address=public,
        spot=instance.get("InstanceLifecycle") == "spot",
        ends=tags.get(TAG_ENDS, ""),
    )


def reason(instance: InstanceTypeDef) -> str:
    """Why it does not run, in our words and in EC2's; empty if it runs or EC2 gives no reason."""
    given = instance.get("StateReason") or {}
    code, message = str(given.get("Code", "")), str(given.get("Message", "")).strip()
    if not code or code == "pending" or state_of(instance) in ("running", "pending"):
        return ""
    said = message if message.startswith(code) else f"{code}: {message}".rstrip(": ")
    return f"{_REASONS[code]}: {said}" if code in _REASONS else said


def notices(requests: Iterable[SpotInstanceRequestTypeDef]) -> dict[str, str]:
    """Reasons by instance id, from spot requests (EC2 API reference, "DescribeSpotInstanceRequests")."""
    return {
        request["InstanceId"]: f"EC2 is about to reclaim it ({request['Status']['Code']})"
        for request in requests
        if request.get("InstanceId") and request.get("Status", {}).get("Code") in _NOTICE
    }


def zones_of(instances: Iterable[InstanceTypeDef]) -> Counter[str]:
    """The number of living nodes in each zone."""
    living = census(instances).living(["node"]).values()
    return Counter(instance.get("Placement", {}).get("AvailabilityZone", "") for instance in living)


def missing(spec: ClusterSpec, instances: Iterable[InstanceTypeDef], role: Role) -> list[int]:
    """The indexes of that role without a running instance."""
    have = {index for _, index in census(instances).living([role])}
    wanted = spec.indexes if role == "node" else [MASTER_INDEX] * spec.own_master
    return [index for index in wanted if index not in have]


def living(instances: Iterable[InstanceTypeDef]) -> list[str]:
    """The existing ones, by name, id and state, for a sentence."""
    return [
        f"{machine_name(slot[1]) if slot else 'an instance'} ({each['InstanceId']}, {state_of(each)})"
        for each in sorted(filter(is_living, instances), key=age)
        for slot in [slot_of(each)]
    ]


@dataclass(frozen=True, kw_only=True)
class FoundCluster:
    """A cluster as its machines' tags describe it.  `problem`: why they contain no valid `spec`."""

    name: str
    id: str
    nodes: int
    running: int
    spec: ClusterSpec | None = None
    problem: str = ""


def clusters(instances: Iterable[InstanceTypeDef]) -> list[FoundCluster]:
    """The clusters of running instances, by name and id."""
    groups = defaultdict[str, "list[InstanceTypeDef]"](list)
    for instance in instances:
        if is_living(instance) and (cluster_id := tags_of(instance).get(TAG_ID)):
            groups[cluster_id].append(instance)
    found = []
    for cluster_id, members in groups.items():
        kept = census(members).kept
        states = {index: state_of(each) for (role, index), each in kept.items() if role == "node"}
        # The newest instance has the latest specification: nodes may have been added since the first launch.
        tags = tags_of(max(members, key=age))
        spec, problem = None, ""
        try:
            spec = spec_from_tags(tags)
            # Nodes that were imported may be older than all others, though they joined later.
            while not states.keys() - set(spec.removed) <= set(spec.indexes):
                spec = replace(spec, size=spec.size + 1)
        except UsageError as error:
            problem = str(error)
        found.append(
            FoundCluster(
                name=tags.get(TAG_NAME, cluster_id),
                id=cluster_id,
                nodes=len(states),
                running=[*states.values()].count("running"),
                spec=spec,
                problem=problem,
            )
        )
    return sorted(found, key=lambda cluster: (cluster.name, cluster.id))
