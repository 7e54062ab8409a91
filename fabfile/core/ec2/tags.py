"""The tags of EC2 instances, which suffice to recover a cluster whose files are lost.

Every instance carries the cluster's id, its role, the indexes of its launch, and the specification itself.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, replace
from typing import TYPE_CHECKING

from ...node.shared.contract import TAG_ID, TAG_IMPORTED, TAG_INDEXES, TAG_ROLE
from .. import schema
from ..errors import Problem, UsageError
from ..spec.cluster import ClusterSpec, validate
from ..spec.ec2 import tag_pairs
from ..spec.node import Role, machine_name

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import InstanceTypeDef, SpotInstanceRequestTypeDef, VolumeTypeDef

# The prefix of all our tags.
OURS = "sirikata-cluster:"
TAG_NAME = "sirikata-cluster:name"
TAG_SPEC = "sirikata-cluster:spec."
# Which home of the cluster launched the machine: a digest of the keys that it knows the machine by.
TAG_HOME = "sirikata-cluster:home"
# When the machine expires, in UTC, or `never`; see lifetime.py.
TAG_ENDS = "sirikata-cluster:ends"
# The tag of security groups that this tool created, and so may narrow and delete.
GROUP_TAG, GROUP_TAG_VALUE = "sirikata-cluster:group", "yes"
# EC2 User Guide, "Tag restrictions": a value has at most 256 characters, a resource 50 tags.
TAG_LENGTH = 256
# An id of 19 characters, the equals sign, an index of two, a space: 23 characters each.
IMPORTED_AT_ONCE = TAG_LENGTH // 23
# Parts of a specification that change after a launch, and are kept in the cluster itself.
UNTAGGED: tuple[str, ...] = (
    "services",
    "types",
    "software",
    "releases",
    "operators",
    "revoked",
    "alerts",
    "heartbeat",
    "dns",
)
UNTAGGED += ("proxy_address", "proxy_ip", "acme", "acme_root", "certificates", "metrics_clients", "databases")
UNTAGGED += ("trusted_proxies", "acme_check", "load_balancer")


def cluster_tags(spec: ClusterSpec, home: str = "") -> dict[str, str]:
    """The tags that all machines of a cluster share; `home`: which home launches or imports them."""
    document = asdict(spec)
    for name in UNTAGGED:
        del document[name]
    # A space at the end of a value may be trimmed on the way; JSON can do without.
    text = json.dumps(document, separators=(",", ":")).replace(" ", "\\u0020")
    chunks = [text[start : start + TAG_LENGTH] for start in range(0, len(text), TAG_LENGTH)]
    return {
        "Name": spec.name,
        TAG_ID: spec.id,
        TAG_NAME: spec.name,
        **{f"{TAG_SPEC}{number}": chunk for number, chunk in enumerate(chunks)},
        **({TAG_HOME: home} if home else {}),
    }


def launch_tags(spec: ClusterSpec, role: Role, indexes: Sequence[int], home: str = "") -> dict[str, str]:
    """The tags of one launch: all its instances carry the same.

    Each has the index at its position in the launch; the tag `Name` of several follows, see `names`.
    """
    own = {**cluster_tags(spec, home), TAG_ROLE: role, TAG_INDEXES: " ".join(map(str, indexes))}
    if len(indexes) == 1:
        own["Name"] = f"{spec.name}-{machine_name(indexes[0])}"
    return {**tag_pairs(spec.ec2), **own}


def import_tags(spec: ClusterSpec, indexes: Mapping[str, int], home: str = "") -> dict[str, str]:
    """The tags that turn instances, by their ids, into the nodes of those indexes.

    All of them carry the same tags, so that one call is enough, for at most `IMPORTED_AT_ONCE` ids.
    """
    pairs = " ".join(f"{instance}={index}" for instance, index in indexes.items())
    found = cluster_tags(spec, home) | {TAG_ROLE: "node", TAG_INDEXES: pairs, TAG_IMPORTED: "yes"}
    del found["Name"]  # it keeps its own, under which its owner knows it
    return found


def names(spec: ClusterSpec, slots: Mapping[int, InstanceTypeDef]) -> dict[str, list[str]]:
    """By tag `Name`, the ids of a machine and of its disks that are called otherwise; `slots`: by index.

    An imported machine and its disks keep their names, under which their owner knows them.
    """
    wrong = {}
    for index, instance in slots.items():
        name, tags = f"{spec.name}-{machine_name(index)}", tags_of(instance)
        if tags.get("Name") != name and not tags.get(TAG_IMPORTED):
            disks = instance.get("BlockDeviceMappings") or ()
            volumes = [disk.get("Ebs", {}).get("VolumeId") for disk in disks]
            wrong[name] = [instance["InstanceId"], *filter(None, volumes)]
    return wrong


def tags_of(thing: InstanceTypeDef | SpotInstanceRequestTypeDef | VolumeTypeDef) -> dict[str, str]:
    """The tags in one of EC2's descriptions."""
    return {tag.get("Key", ""): tag.get("Value", "") for tag in thing.get("Tags") or ()}


def spec_from_tags(tags: Mapping[str, str]) -> ClusterSpec:
    """The specification in an instance's tags, without services.  Raises UsageError if it is not valid."""
    numbers = sorted(
        int(key.removeprefix(TAG_SPEC)) for key in tags if key.removeprefix(TAG_SPEC).isdecimal()
    )
    text = "".join(tags[f"{TAG_SPEC}{number}"] for number in numbers)
    try:
        spec = schema.instance(ClusterSpec, json.loads(text))
    except ValueError as error:
        raise UsageError(f"the tags {TAG_SPEC}* do not contain a specification: {error}") from None
    problems = validate(spec)
    if spec.id != (tagged := tags.get(TAG_ID)):
        problems.append(Problem("", "", f"its id is {spec.id!r}, but the tag {TAG_ID} is {tagged!r}"))
    if problems:
        raise UsageError(
            replace(problem, text=f"the specification in the tags {TAG_SPEC}* is not valid: {problem.text}")
            for problem in problems
        )
    return spec
