"""Tasks for EC2 alone: security groups, launch checks, a separate Puppet master, IAM policies, cleanup."""

from typing import Any

from invoke.exceptions import Exit

from .. import library
from ..console import streams
from ..core.errors import UsageError
from . import cluster_named, options, show, task
from .show.output import document, line, present, table, text
from .show.progress import reporter

_GROUP = {"name": "the security group's name", "vpc": "the id of its VPC (default: the default VPC)"}


@task(
    changes=True,
    help={
        **_GROUP,
        "ssh_from": "a network to allow SSH from (default: this machine's own address); may be repeated",
        "open": "a port to open to everyone, for example 6667/tcp; may be repeated",
        "narrow": "revoke all other rules, if this tool created the group",
    },
    iterable=["ssh_from", "open"],
)
def security_create(
    c: Any,
    name: str,
    ssh_from: list[str],
    open: list[str],
    vpc: str = "",
    region: str = "",
    narrow: bool = False,
) -> None:
    """Create or update a security group.

    Its members reach each other only on the ports that a cluster needs.  Existing rules stay, unless --narrow
    is given.
    """
    where = options.defaults.region(c, region)
    done = library.ec2.create_security_group(
        name, ssh_from=ssh_from, opened=open, vpc=vpc, region=where, narrow=narrow
    )
    group = done.group
    line(f"{group.name} ({group.id}, {group.vpc}): " + ("created" if done.created else "exists"))
    changes = [("admitted", rule) for rule in done.added] + [("revoked", rule) for rule in done.revoked]
    if more := changes + [("broader than needed, not created by this tool", rule) for rule in done.wider]:
        present(table(("change", "rule"), more))
    if not (done.created or changes):
        line("no changes")


@task(
    changes=True,
    help={**_GROUP, "wait_timeout": "seconds to wait until its last instance is terminated (default 300)"},
)
def security_delete(c: Any, name: str, vpc: str = "", region: str = "", wait_timeout: str = "") -> None:
    """Delete a security group once it is unused."""
    timeout = options.parse.number(wait_timeout, "wait_timeout", least=0) if wait_timeout else None
    deleted = library.ec2.delete_security_group(
        name, vpc=vpc, region=options.defaults.region(c, region), timeout=timeout, report=reporter()
    )
    line(f"{name} ({deleted}) is deleted")


@task
def check(c: Any, name: str) -> None:
    """Check a launch, and show its machines."""
    cluster = cluster_named(c, name)
    found, loss = cluster.check_launch(), cluster.zone_loss()
    if not found:
        line(f"{name}: all machines exist, nothing to launch")
    for launch in found:
        zones = [f"{zone} ({subnet})" for zone, subnet in zip(launch.zones, launch.subnets, strict=True)]
        parts = [f"{zone}: {' '.join(names)}" for zone, names in launch.shares.items()]
        facts = [
            ("instance type", launch.type + (", spot" if launch.spot else "")),
            ("machine image", f"{launch.image} {launch.image_name}"),
            ("zones, in this order", ", ".join(zones)),
            ("where", "; ".join(parts)),
            ("security group", launch.group),
            ("disk", f"{launch.disk} GiB"),
        ]
        if launch.ttl:
            facts.append(("expires after", launch.ttl))
        facts.append(("key pair", launch.keypair or "none: the cluster's own key"))
        if launch.role == "node":
            facts.append(("instance profile", launch.instance_profile or "none: no fencing"))
        if launch.price:
            facts.append(("each costs", show.clusters.price_text(launch.price)))
        present(table((f"{launch.count} x {launch.role}", ""), facts))
    if prices := [launch.price for launch in found for _ in range(launch.count) if launch.price]:
        line(f"{name} would cost {show.clusters.price_text(*prices)}")
    if loss:
        line(f"{name}: {loss}")


@task(changes=True)
def puppet_master_boot(c: Any, name: str) -> None:
    """Boot only the cluster's own Puppet master."""
    machine, result = cluster_named(c, name).boot_master()
    show.clusters.nodes(machine)
    show.puppet.master(result)


@task(changes=True)
def profile_create(c: Any, name: str, region: str = "") -> None:
    """Create or update the nodes' instance profile."""
    profile = library.ec2.create_profile(name, options.defaults.region(c, region))
    line(f"{profile}: an instance profile for {name}. To use it: --instance-profile={profile}")


@task(changes=True)
def profile_delete(c: Any, name: str, region: str = "") -> None:
    """Delete the nodes' instance profile."""
    profile, existed = library.ec2.delete_profile(name, options.defaults.region(c, region))
    line(f"{profile} is deleted" if existed else f"{profile} does not exist: nothing to do")


@task(
    help={
        "nodes": "print the policy for the nodes of this cluster (their instance profile) instead",
        "imports": "print the additional policy for cluster.nodes.import instead",
        "profiles": "print the additional policy to create and delete instance profiles instead",
    }
)
def policy(c: Any, nodes: str = "", imports: bool = False, profiles: bool = False) -> None:
    """Print the IAM policy that this tool needs."""
    if profiles and (nodes or imports):
        raise UsageError("--profiles prints a policy of its own: leave out --nodes and --imports")
    if profiles:
        text(library.ec2.profile_policy())
    elif nodes:
        text(library.ec2.node_policy(nodes))
    else:
        text(library.ec2.policy(imports=imports))


@task(
    help={
        "region": "an AWS region, or 'all' (default: the configured region and the regions of known clusters)"
    }
)
def audit(c: Any, region: str = "", json: bool = False) -> None:
    """List all EC2 resources that this tool created.

    This includes the resources of unknown clusters, each with the command that deletes it.  Exits with 3 if a
    resource is orphaned, or if a region does not respond.
    """
    where = region if region == "all" else options.defaults.region(c, region)
    found = library.ec2.audit(where, reporter())
    if json:
        document(found)
    elif found.remainders:
        rows = [
            (r.kind, r.id, r.region, r.state, r.name, "ORPHANED" if r.orphaned else r.cluster, r.end)
            for r in found.remainders
        ]
        present(table(("what", "id", "region", "state", "name", "cluster", "to delete it"), rows))
    else:
        regions = ", ".join(found.regions) if len(found.regions) < 4 else f"{len(found.regions)} regions"
        line(f"no resources of this tool are left in {regions}")
    for place, why in found.unasked.items():
        streams.err(f"warning: {place} could not be checked: {why}\n")
    if found.orphaned or found.unasked:
        raise Exit(code=3)


@task(changes=True, help={"ids": "ids of instances, disks or spot requests, as ec2.audit lists them"})
def remove(c: Any, ids: str, region: str = "") -> None:
    """Delete orphaned EC2 resources."""
    listed = ids.replace(",", " ").split()
    for each in library.ec2.remove(listed, region=options.defaults.region(c, region), report=reporter()):
        line(f"{each.id} ({each.kind}) is removed")
