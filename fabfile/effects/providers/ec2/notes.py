"""The notes of clusters, in tags of their security groups: those outlive the instances, and cost nothing."""

from ....core.ec2 import notes
from ....core.ec2.tags import tags_of
from ....core.spec.cluster import ClusterSpec
from . import security_groups
from .api import Api


def read(api: Api, name: str) -> dict[str, str]:
    """The notes of the clusters of that name in the region, by cluster id."""
    texts: dict[str, str] = {}
    for group in api.find("describe_security_groups"):
        texts |= notes.from_tags(tags_of(group), name)
    return texts


def write(api: Api, spec: ClusterSpec, cluster_id: str, text: str) -> None:
    """Replace the note of a cluster; an empty text deletes it.  Raises ClusterError."""
    wanted = notes.to_tags(cluster_id, text)
    own_group = security_groups.group(api, spec).id if wanted else ""
    if wanted:
        tags = [{"Key": key, "Value": value} for key, value in wanted.items()]
        api.call("create_tags", Resources=[own_group], Tags=tags)

    for group in api.find("describe_security_groups"):
        surplus = notes.keys_of(tags_of(group), cluster_id)
        if group["GroupId"] == own_group:
            surplus -= wanted.keys()
        if surplus:
            api.call(
                "delete_tags", Resources=[group["GroupId"]], Tags=[{"Key": key} for key in sorted(surplus)]
            )
