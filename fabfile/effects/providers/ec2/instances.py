"""Instances, and what else remains of clusters, as EC2 shows it."""

import json
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from ....core.ec2.audit import Holdings, Remainder
from ....core.ec2.instances import FoundCluster, clusters, is_living
from ....core.ec2.tags import GROUP_TAG, GROUP_TAG_VALUE, TAG_NAME, tags_of
from ....core.spec.cluster import ClusterSpec
from ....node.shared.contract import TAG_ID
from ... import notices
from ...store.store import Store
from .api import Api
from .errors import ApiError

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import InstanceTypeDef, SpotInstanceRequestTypeDef, TagTypeDef

# All that EC2 keeps of a console, 64 KB (EC2 User Guide, "Instance console output").
ALL_LINES = 100_000
# The descriptions of the instances, as EC2 gave them last.  Nothing is lost without it.
_FILE = "instances.json"
# Of an instance that is not on Nitro, which has no latest console output.
_NO_LATEST = ("UnsupportedOperation", "InvalidParameterCombination", "InvalidParameterValue")


def of_cluster(api: Api, spec: ClusterSpec) -> list[InstanceTypeDef]:
    """All instances of a cluster that EC2 finds by their tags, which terminated ones keep for a while."""
    return matching(api, {f"tag:{TAG_ID}": spec.id})


def by_id(api: Api, ids: Collection[str]) -> list[InstanceTypeDef]:
    """Those instances that EC2 shows.

    It does so by id also while another zone is disrupted, by a filter if it does not show one of them yet.
    """
    if not ids:
        return []
    try:
        return matching(api, {}, InstanceIds=sorted(ids))
    except ApiError as error:
        if not error.code.startswith("InvalidInstanceID"):
            raise
    return matching(api, {"instance-id": sorted(ids)})


def matching(
    api: Api, wanted: Mapping[str, str | Sequence[str]], **parameters: object
) -> list[InstanceTypeDef]:
    """All instances that match filters, by name."""
    reservations = api.find("describe_instances", wanted, **parameters)
    return [instance for reservation in reservations for instance in reservation["Instances"]]


def ids_of(instances: Iterable[InstanceTypeDef]) -> list[str]:
    """Their ids."""
    return [instance["InstanceId"] for instance in instances]


def found_clusters(api: Api, name: str = "") -> list[FoundCluster]:
    """Every cluster, or those of that name, with living machines in the account and region, by their tags."""
    return clusters(matching(api, {f"tag:{TAG_NAME}": name} if name else {"tag-key": TAG_ID}))


def spot_requests(api: Api, spec: ClusterSpec) -> list[SpotInstanceRequestTypeDef]:
    """The cluster's spot requests."""
    return api.find("describe_spot_instance_requests", {f"tag:{TAG_ID}": spec.id})


def holdings(api: Api) -> Holdings:
    """All resources of this tool in the region, by their tags alone."""
    ours = {"tag-key": TAG_ID}
    return Holdings(
        region=api.region,
        instances=matching(api, ours),
        disks=api.find("describe_volumes", {**ours, "status": "available"}),
        requests=api.find("describe_spot_instance_requests", {**ours, "state": ["open", "active"]}),
        groups=api.find("describe_security_groups", {f"tag:{GROUP_TAG}": GROUP_TAG_VALUE}),
    )


def remove(api: Api, orphan: Remainder) -> None:
    """Delete an instance, a disk or a spot request."""
    if orphan.kind == "instance":
        api.ec2.terminate_instances(InstanceIds=[orphan.id])
    elif orphan.kind == "disk":
        api.ec2.delete_volume(VolumeId=orphan.id)
    else:
        api.ec2.cancel_spot_instance_requests(SpotInstanceRequestIds=[orphan.id])


def console(api: Api, instance_id: str, lines: int = 5) -> str:
    """The last lines that an instance wrote to its console; empty if there are none yet."""
    text = ""
    for latest in (True, False):
        try:
            text = api.ec2.get_console_output(InstanceId=instance_id, Latest=latest).get("Output", "")
            break
        except ApiError as error:
            if error.code not in _NO_LATEST:
                break
    written = [line.rstrip() for line in text.splitlines() if line.strip()]
    return "\n".join(written[-lines:])


def tag(api: Api, spec: ClusterSpec, ids: Collection[str], tags: Mapping[str, str]) -> None:
    """Add tags to instances of a cluster, and to what belongs to them."""
    # IAM policies can limit who may add them by the cluster's id.
    pairs = {TAG_ID: spec.id, **tags}
    wanted: list[TagTypeDef] = [{"Key": key, "Value": value} for key, value in pairs.items()]
    api.ec2.create_tags(Resources=list(ids), Tags=wanted)


def look(api: Api, spec: ClusterSpec, store: Store) -> tuple[list[InstanceTypeDef], dict[str, str]]:
    """The cluster's instances, and by id why the state of some is unknown.

    EC2 takes the tags from what is terminated after a short while (EC2 User Guide, "Terminate EC2
    instances").  While a zone is disrupted, only calls that name instances of other zones succeed (EC2 API
    reference, "DescribeInstances"): then there is one call for each zone, with the ids of its instances.
    """
    seen: dict[str, InstanceTypeDef] = {}
    with suppress(ValueError, TypeError, KeyError):
        seen = {each["InstanceId"]: each for each in json.loads(store.text(_FILE) or "[]")}

    def again(api: Api, ids: Collection[str]) -> list[InstanceTypeDef]:
        """Instances that were seen before as they are now, without those that have been released."""
        now = by_id(api, ids)
        gone: list[InstanceTypeDef] = [
            {**each, "Tags": seen[each["InstanceId"]].get("Tags", [])} for each in now if not is_living(each)
        ]
        return gone + [each for each in now if is_living(each) and tags_of(each).get(TAG_ID) == spec.id]

    try:
        found = of_cluster(api, spec)
    except ApiError as error:
        if not seen or error.kind != "uncertain":
            raise
        notices.tell(f"EC2 does not list instances now ({error.code or error.said}): querying each zone")
    else:
        found += again(api, seen.keys() - ids_of(found))
        text = json.dumps(found, default=str)
        if store.exists and text != store.text(_FILE):
            store.save_text(_FILE, text)
        return found, {}

    found, unknown = [], dict[str, str]()
    zones = defaultdict[str, list[str]](list)
    for name, instance in seen.items():
        zones[instance.get("Placement", {}).get("AvailabilityZone", "")].append(name)
    for zone, ids in zones.items():
        try:
            found += again(api.once, ids)
        except ApiError as error:
            found += [seen[name] for name in ids]
            why = f"EC2 does not respond for {zone} ({error.code or error.said})"
            unknown |= {name: why for name in ids if is_living(seen[name])}
    return found, unknown
