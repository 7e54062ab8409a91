"""EC2 alone: security groups, launch checks, a separate Puppet master, profiles, lifetimes."""

from collections.abc import Sequence
from dataclasses import replace

from ..core.ec2.launch import PlannedLaunch, loss
from ..core.ec2.rules import group_problems
from ..core.errors import Problem, UsageError, named
from ..core.report import Report
from ..core.spec.cluster import name_problems
from ..core.spec.ec2 import NEVER
from ..core.spec.node import Node, Role
from ..effects import changes
from ..effects.providers import on_ec2
from ..effects.providers.ec2 import profiles, security_groups
from ..effects.providers.ec2.catalog import in_region
from ..effects.providers.ec2.security_groups import GroupChanges
from .machines import boot
from .policies import node_policy
from .puppet import master as puppet_master
from .puppet.master import MasterResult
from .session import Session


def create_group(
    name: str, *, ssh_from: Sequence[str], opened: Sequence[str], vpc: str, region: str, narrow: bool = False
) -> GroupChanges:
    """Create a security group with the ports that a cluster needs, or update it; returns the changes.

    `ssh_from`: networks that may reach SSH; empty: this machine's own public address.  `opened`: ports for
    everybody, such as "6667/tcp".  `narrow`: revoke all other rules, if this tool created the group.  Raises
    UsageError with every problem.
    """
    if problems := group_problems(name, ssh_from, opened, vpc):
        raise UsageError(problems)
    api = in_region(region)
    # Raises Preflight before a public service is asked for our address.
    _ = api.region, api.credentials_source
    networks = ssh_from or [security_groups.own_network()]
    return security_groups.ensure(api, name, vpc=vpc, ssh_from=networks, opened=opened, narrow=narrow)


def delete_group(name: str, *, vpc: str, region: str, timeout: float | None, report: Report) -> str:
    """Delete a group of this tool once its last instance is terminated, in `timeout` seconds; its id."""
    if problems := group_problems(name, vpc=vpc):
        raise UsageError(problems)
    timeout = security_groups.WAIT_TIMEOUT if timeout is None else timeout
    return security_groups.delete(in_region(region), name, vpc=vpc, timeout=timeout, report=report).id


def check(session: Session) -> list[PlannedLaunch]:
    """The machines that a boot would launch now.  Raises Preflight with every obstacle."""
    planner = on_ec2(session.provider)
    session.remote.check()
    boot.check(session)
    return planner.planned_launches()


def zone_loss(session: Session) -> str:
    """The effect of losing a zone on the cluster with all its nodes, as a sentence."""
    return loss(on_ec2(session.provider).zones())


def boot_master(session: Session) -> tuple[Node, MasterResult]:
    """Boot only the cluster's own Puppet master, and start the Puppet server on it."""
    on_ec2(session.provider)
    if not session.spec.own_master:
        raise UsageError(
            f"the Puppet master of {session.spec.name!r} is {session.spec.puppet_master}, not a separate"
            " machine. Once the nodes exist, set it up: fab puppet.master.config"
            f" {session.spec.name}"
        )
    only: tuple[Role, ...] = ("master",)
    machines, _ = boot.boot(session, roles=only)
    return machines[0], puppet_master.prepare(session)


def restart_lifetime(session: Session, ttl: str) -> None:
    """The session with that lifetime, counted from now for existing machines; empty: no change.

    Raises UsageError if the machines were launched without a lifetime: then only a command can terminate
    them.
    """
    spec = session.spec
    if spec.provider != "ec2" or not ttl:
        return
    try:
        with session.changing_machines():
            end = on_ec2(session.provider).restart_lifetime(ttl)
    except ValueError as error:
        text = (
            f"{named('ttl')} does not work for machines that were launched without it: {error}. To terminate"
            f" them: fab down {spec.name}; new machines will have a lifetime"
        )
        raise UsageError([Problem("", "ttl", text)]) from None
    if end and not changes.active():
        expire = "never expire" if end == NEVER else f"expire at {end}"
        session.report.note(f"the machines of {spec.name} {expire}")
    session.save_spec(replace(spec, ec2=replace(spec.ec2, ttl=ttl)))


def create_profile(name: str, region: str) -> str:
    """Create or complete the instance profile that a cluster's nodes need for fencing; returns its name."""
    policy = node_policy(name, region)
    profile = f"{name}-nodes"
    profiles.ensure(in_region(region), profile, policy)
    return profile


def delete_profile(name: str, region: str) -> tuple[str, bool]:
    """Delete the instance profile of a cluster; returns its name, and whether it existed."""
    if problems := name_problems(name):
        raise UsageError(problems)
    profile = f"{name}-nodes"
    return profile, profiles.delete(in_region(region), profile)
