"""The IAM policies of operators and of nodes."""

import json
from string import Template

from ..core.backups.places import in_use
from ..core.ec2.account import bucket_statements, buckets
from ..core.errors import ClusterError, UsageError
from ..core.spec.cluster import ClusterSpec, name_problems
from ..core.templates import ROOT
from ..effects import notices
from ..effects.providers.ec2 import instances
from ..effects.providers.ec2.api import partition, usual_region
from ..effects.providers.ec2.catalog import in_region, network
from ..effects.store.store import Store
from ..node.shared.contract import TAG_ID


def policy(*, imports: bool = False) -> str:
    """The IAM policy that this tool needs, with no other permissions, as JSON.

    `imports`: instead, the policy to import instances that other tools launched.  It allows its holder to
    tag, and so to terminate, any instance.
    """
    return _policy("import-policy" if imports else "policy", "")


def profile_policy() -> str:
    """The IAM policy to create and delete instance profiles, as JSON.

    Its holder can give a node any permission, so it amounts to that of an administrator.
    """
    return _policy("profile-policy", "")


def _policy(name: str, region: str) -> str:
    """A policy with the resource names of the region's partition (`arn:aws-cn:`)."""
    text = (ROOT / "data" / "ec2" / f"{name}.json").read_text(encoding="utf-8")
    return text.replace("arn:aws:", f"arn:{partition(region)}:")


def node_policy(name: str, region: str = "") -> str:
    """The IAM policy of the instance profile that the nodes of a cluster need for fencing, as JSON.

    It is limited to the cluster's id, region and VPC; a warning names those that are unknown.  Raises
    UsageError for an invalid cluster name.
    """
    if problems := name_problems(name):
        raise UsageError(problems)
    store = Store(name)
    spec = store.spec() if store.exists else None
    if spec is None or spec.provider != "ec2":
        notices.tell(
            f"warning: there is no EC2 cluster {name!r} here, so the policy covers every cluster of that name"
            f" and every route table in {region or 'all regions'}. To limit it, run this command again after"
            " you have created the cluster"
        )
        return limited_policy(name, region=region)

    region = spec.ec2.region or region or usual_region()
    try:
        vpc = _vpc(spec, region)
    except ClusterError as error:
        notices.tell(f"warning: the policy covers the route tables of every VPC: {error}")
        vpc = ""
    policy = limited_policy(name, cluster_id=spec.id, region=region, vpc=vpc)
    if not buckets(in_use(spec)):
        return policy
    document = json.loads(policy)
    document["Statement"] += bucket_statements(buckets(in_use(spec)), partition(region))
    return json.dumps(document, indent=2) + "\n"


def limited_policy(name: str, *, cluster_id: str = "", region: str = "", vpc: str = "") -> str:
    """The policy for the nodes of a cluster, as JSON; an empty value sets no limit."""
    return Template(_policy("node-policy", region)).substitute(
        tag="id" if cluster_id else "name", cluster=cluster_id or name, region=region or "*", vpc=vpc or "*"
    )


def _vpc(spec: ClusterSpec, region: str) -> str:
    """The VPC of a cluster's machines, which may be imported; without machines, that of its subnets."""
    api = in_region(region)
    for instance in instances.matching(api, {f"tag:{TAG_ID}": spec.id}):
        if vpc := instance.get("VpcId"):
            return vpc
    return network(api, spec)[0].vpc
