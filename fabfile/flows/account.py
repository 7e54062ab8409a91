"""The phase of the AWS account: a cluster from a file gets the security group and the profile that it lacks.

Its own ones have its id in their names, by which `cluster.destroy` finds them.
"""

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from ..core.backups.places import in_use
from ..core.clusterfile.wanted import Wanted
from ..core.ec2 import account
from ..core.ec2.prices import total
from ..core.ec2.rules import wanted_rules
from ..core.errors import Preflight
from ..core.preview import Step
from ..core.proxy.bundle import public_ports
from ..core.spec.cluster import ClusterSpec
from ..core.spec.node import MASTER_INDEX, Role
from ..core.spec.routes import routes_of
from ..effects import changes
from ..effects.providers import is_ec2, on_ec2
from ..effects.providers.ec2 import checks, profiles, security_groups
from ..effects.providers.ec2.api import partition
from ..effects.providers.ec2.catalog import network
from . import policies
from .phase import UNSTATED, Operation, Phase
from .session import Session

_UNFENCED = "run without an instance profile, and so without fencing"


@dataclass(frozen=True, kw_only=True)
class Facts:
    """What the account lacks.

    ssh_from  this host's network, if the cluster needs a security group of its own
    profile   the name of an instance profile of ours that is missing, or lacks a bucket
    refusal   why the cluster goes without a profile that only fencing needs
    price     that of the machines, if they are all to be launched
    """

    ssh_from: str = ""
    profile: str = ""
    refusal: str = ""
    price: str = ""


def phase(wanted: Wanted) -> Phase[Any]:
    """Only a file says all that a cluster will need."""
    final = wanted.final
    if final is None:
        return UNSTATED
    places = in_use(final)
    opened = tuple(f"{port}/tcp" for port in public_ports(final, routes_of(final.services)))

    def can_do_without_profile(session: Session) -> bool:
        return session.unused and not account.needs_profile(final)

    def gather(session: Session) -> Facts:
        if not is_ec2(session.provider):
            return Facts()
        needs_group = session.unused and checks.needs_own_group(session.provider.api, session.spec, opened)
        facts = Facts(ssh_from=security_groups.own_network() if needs_group else "")
        try:
            facts = replace(facts, profile=_outdated_profile(session, places))
        except profiles.Forbidden as error:
            if not can_do_without_profile(session):
                raise
            facts = replace(facts, refusal=str(error))
        if session.unused and (facts.ssh_from or facts.profile or facts.refusal):
            _require_possible(session, facts)
            return replace(facts, price=_price(session))
        return facts

    def put_profile(session: Session, name: str) -> None:
        try:
            profiles.ensure(on_ec2(session.provider).api, name, _policy(session, places))
        except profiles.Forbidden as error:
            if not can_do_without_profile(session):
                raise
            _drop_profile(session, str(error))

    def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
        actions: dict[Step, Callable[[Session], None]] = {}
        # The profile first: IAM has no trial calls, and its permissions are the likeliest to be missing.
        if facts.profile:
            buckets = [f"use s3://{place}" for place in account.buckets(places)]
            uses = ("fence nodes", "move addresses", *buckets)
            step = Step(facts.profile, "let the nodes have this instance profile", uses)
            actions[step] = partial(put_profile, name=facts.profile)
        if facts.refusal:
            step = Step(spec.name, _UNFENCED, (facts.refusal,))
            actions[step] = partial(_drop_profile, refusal=facts.refusal)
        if facts.ssh_from:
            rules = tuple(f"allow {rule}" for rule in wanted_rules("its members", [facts.ssh_from], opened))
            step = Step(account.own_name(spec), "create this security group", rules)
            actions[step] = partial(_create_group, ssh_from=facts.ssh_from, opened=opened)

        spending = (
            [Step(spec.name, f"spend {facts.price} USD per hour on its machines")] if facts.price else []
        )
        steps = [*spending, *actions]
        change = partial(_change, steps=steps, actions=list(actions.values()))
        return [Operation(steps, change, rehearse=_end_before_launches)]

    return Phase(gather=gather, plan=plan)


def _change(session: Session, steps: Sequence[Step], actions: Sequence[Callable[[Session], None]]) -> None:
    for step in steps:
        session.report.note(f"{step.subject}: {step.action}")
    session.store.update_state(account=True)
    for action in actions:
        action(session)
    on_ec2(session.provider).api.forget()


def _end_before_launches(session: Session) -> None:
    """End a dry run, since launches cannot be tried without the group and the profile."""
    if session.unused:
        machines: list[tuple[Role, int]] = [("master", MASTER_INDEX)] if session.spec.own_master else []
        machines += [("node", index) for index in session.spec.indexes]
        changes.begin(*session.provider.launching(machines))


def _create_group(session: Session, ssh_from: str, opened: Sequence[str]) -> None:
    api = on_ec2(session.provider).api
    vpc = network(api, session.spec)[0].vpc
    security_groups.ensure(api, account.own_name(session.spec), vpc=vpc, ssh_from=[ssh_from], opened=opened)


def _drop_profile(session: Session, refusal: str) -> None:
    spec = session.spec
    session.report.warn(f"{spec.name} has to {_UNFENCED}: {refusal}")
    session.save_spec(replace(spec, ec2=replace(spec.ec2, instance_profile="")))


def _outdated_profile(session: Session, places: Sequence[str]) -> str:
    """IAM is asked only when something may have changed, since most operators may not use it."""
    spec = session.spec
    name = spec.ec2.instance_profile
    is_own = name == account.own_name(spec)
    has_new_bucket = not set(account.buckets(in_use(spec))).issuperset(account.buckets(places))
    is_due = is_own and not session.store.state().account
    if not (is_due or (is_own and session.unused) or (has_new_bucket and name in _names_of_ours(spec))):
        return ""
    has_policy = profiles.has_policy(on_ec2(session.provider).api, name, _policy(session, places))
    return "" if has_policy else name


def _names_of_ours(spec: ClusterSpec) -> tuple[str, str]:
    return account.own_name(spec), f"{spec.name}-nodes"


def allow_backups(session: Session, place: str) -> None:
    """Let a profile of this tool use a place of backups, before that is saved."""
    places = [*in_use(session.spec), place]
    if is_ec2(session.provider) and not changes.active() and (name := _outdated_profile(session, places)):
        profiles.ensure(session.provider.api, name, _policy(session, places))


def _policy(session: Session, places: Sequence[str]) -> str:
    """The policy of the nodes, with the buckets of what is saved and of those."""
    spec = session.spec
    policy = json.loads(policies.node_policy(spec.name))
    new = set(account.buckets(places)).difference(account.buckets(in_use(spec)))
    policy["Statement"] += account.bucket_statements(sorted(new), partition(spec.ec2.region))
    return json.dumps(policy)


def _require_possible(session: Session, facts: Facts) -> None:
    """Raise Preflight with every obstacle to the launch that the new group and profile would not remove."""
    spec = session.spec
    if facts.profile or facts.refusal:
        session = session.reopen(replace(spec, ec2=replace(spec.ec2, instance_profile="")))
    provider = on_ec2(session.provider)
    problems = [
        problem for problem in provider.preflight() if not (facts.ssh_from and problem.field == "group")
    ]
    if facts.ssh_from and not problems:
        problems += checks.group_permission(provider.api, spec)
    if problems:
        raise Preflight(problems)


def _price(session: Session) -> str:
    launches = on_ec2(session.provider).planned_launches()
    prices = [launch.price for launch in launches for _ in range(launch.count) if launch.price]
    price = total(prices)
    return str(price) if prices and price.total is not None else ""


def removal_steps(session: Session) -> list[Step]:
    """The steps of remove()."""
    if not session.store.state().account:
        return []
    return [Step(account.own_name(session.spec), "delete this security group and this instance profile")]


def remove(session: Session) -> None:
    """Delete the cluster's own security group and instance profile."""
    if not removal_steps(session):
        return
    api = on_ec2(session.provider).api
    name = account.own_name(session.spec)
    if security_groups.find_groups(api, name):
        security_groups.delete(api, name, vpc="", timeout=security_groups.WAIT_TIMEOUT, report=session.report)
    if session.spec.ec2.instance_profile == name:
        profiles.delete(api, name)
