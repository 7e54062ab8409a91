"""EC2 resources outside of clusters: security groups, policies, instance profiles, orphaned resources."""

from collections.abc import Sequence

from .. import flows
from ..core.report import Report, Silent
from ..effects import changes
lazy from ..core.ec2.audit import Audit, Remainder
lazy from ..effects.providers.ec2.security_groups import GroupChanges


def create_security_group(
    name: str, *, ssh_from: Sequence[str], opened: Sequence[str], vpc: str, region: str, narrow: bool = False
) -> GroupChanges:
    """Create or update a security group for clusters; see flows/ec2.py."""
    return flows.ec2.create_group(
        name, ssh_from=ssh_from, opened=opened, vpc=vpc, region=region, narrow=narrow
    )


def delete_security_group(
    name: str, *, vpc: str, region: str, timeout: float | None = None, report: Report | None = None
) -> str:
    """Delete a security group of this tool once its last instance is terminated.  Returns its id.

    `timeout` is in seconds.
    """
    return flows.ec2.delete_group(name, vpc=vpc, region=region, timeout=timeout, report=report or Silent())


def audit(region: str = "", report: Report | None = None) -> Audit:
    """All EC2 resources that this tool created, of known and unknown clusters.

    `region`: one region, or `all`; empty: the user's region, and the regions of known clusters.
    """
    return flows.audit.audit(region, report or Silent())


def remove(ids: Sequence[str], *, region: str = "", report: Report | None = None) -> list[Remainder]:
    """Delete orphaned instances, disks and spot requests; see flows/audit.py."""
    removed = flows.audit.remove(ids, region, report or Silent())
    changes.begin()
    return removed


def policy(*, imports: bool = False) -> str:
    """The IAM policy that this tool needs, with no other permissions, as JSON.

    `imports`: instead, the additional policy to import instances that other tools launched.
    """
    return flows.policies.policy(imports=imports)


def profile_policy() -> str:
    """The additional IAM policy to create and delete instance profiles, as JSON."""
    return flows.policies.profile_policy()


def node_policy(name: str) -> str:
    """The IAM policy of the instance profile of that cluster's nodes, as JSON."""
    return flows.policies.node_policy(name)


def create_profile(name: str, region: str = "") -> str:
    """Create or complete the instance profile for the nodes of a cluster of that name.

    Returns the profile's name.
    """
    return flows.ec2.create_profile(name, region)


def delete_profile(name: str, region: str = "") -> tuple[str, bool]:
    """Delete the instance profile; returns its name, and whether it existed."""
    return flows.ec2.delete_profile(name, region)
