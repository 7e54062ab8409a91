"""The phase of settings: the specification gets the options, nodes, operators and receivers that are wanted.

It runs first, and once.  The later phases then boot new nodes, configure the second link, and so on.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial

from ..core.clusterfile.plan import setting_steps
from ..core.clusterfile.wanted import Wanted
from ..core.ec2.account import own_name
from ..core.errors import UsageError
from ..core.preview import Step
from ..core.proxy.bundle import open_port_problems
from ..core.services.plan import secret_step
from ..core.services.resize import grown, removal_problems, without
from ..core.spec.capabilities import by_name
from ..core.spec.cluster import ClusterSpec
from ..core.spec.request import Request
from ..effects import changes
from ..effects.providers import on_ec2
from . import ec2
from .corosync import link
from .machines import access
from .membership import add, device
from .pacemaker import capabilities
from .phase import Operation, Phase, edit
from .releases import secrets
from .session import Session


def requested(session: Session, request: Request, *, force: bool = False, shrink: bool = False) -> Wanted:
    """What the flags of `up` ask for.  Raises UsageError with each of them that cannot be applied.

    `force`: allow more nodes than this host has resources for.  `shrink`: remove surplus nodes.
    """
    spec = session.spec
    target = request.apply_to(spec)
    renew_lifetime = "ec2.ttl" in request.stated and bool(target.ec2.ttl)
    if target == spec and not renew_lifetime:
        return Wanted()

    problems = [
        *add.size_problems(spec, target.size, shrink=shrink, force=force),
        *problems_of(session, target),
        *open_port_problems(target, target.services),
    ]
    leaving = list(reversed(spec.indexes[target.size :]))
    remaining = spec
    for index in leaving if shrink else ():
        problems += removal_problems(remaining, index)
        remaining = without(remaining, index)
    if problems:
        raise UsageError(problems)
    settings = grown(target, max(spec.size, target.size))
    return Wanted(settings=settings, renew_lifetime=renew_lifetime, leaving=leaving)


def problems_of(session: Session, target: ClusterSpec) -> list[str]:
    """The new values of options that the machines or their provider do not allow."""
    problems: list[str] = []
    problems += link.change_problems(session, target.link)
    problems += access.change_problems(session, target)
    profile = target.ec2.instance_profile
    if profile not in (session.spec.ec2.instance_profile, own_name(target)):
        problems += on_ec2(session.provider).profile_problems(profile)
    return problems


def is_unused(session: Session) -> bool:
    """Whether a cluster has never had a machine, so that it can get any options."""
    state = session.store.state()
    return not (state.used or state.taken or state.config_version or session.store.secret("bootstrap_key"))


def _withdraw(session: Session, target: ClusterSpec) -> None:
    """Take away what only the former settings know of."""
    saved = session.spec
    if saved.quorum_device not in ("", target.quorum_device):
        device.remove(session)

    # Services leave a node before Puppet removes the software of its former type.
    after = by_name(target)
    remaining = {name: words & after[name] for name, words in by_name(saved).items() if words - after[name]}
    if remaining and session.store.state().certified and any(node.running for node in session.members()):
        capabilities.reconcile_capabilities(session, remaining)


def _save(session: Session, target: ClusterSpec, new_secrets: Mapping[str, str], *, renews: bool) -> None:
    if not is_unused(session):
        if renews:
            ec2.restart_lifetime(session, target.ec2.ttl)
        if not changes.active():
            _withdraw(session, target)
    secrets.save(session, new_secrets)
    session.save_spec(target)


def phase(wanted: Wanted) -> Phase[list[str]]:
    """The facts are the names of the stored secrets."""

    def plan(spec: ClusterSpec, stored: Sequence[str]) -> list[Operation]:
        target = wanted.settings or spec
        renews = bool(target.ec2.ttl) and (wanted.renew_lifetime or target.ec2.ttl != spec.ec2.ttl)
        steps = list(wanted.undone)
        steps += setting_steps(spec, target, renew_lifetime=renews)
        steps += [secret_step(name, value, replaces=name in stored) for name, value in wanted.secrets.items()]
        save = partial(_save, target=target, new_secrets=wanted.secrets, renews=renews)
        # A dry run saves to a copy of the home, where the later phases find the new settings.
        return [Operation(steps, save, rehearse=save, predict=lambda spec: target)]

    phase = Phase(gather=secrets.names, plan=plan, runs_once=True)
    return replace(phase, forecast=phase.operations)


def of_command(wanted: Wanted, *steps: Step) -> Phase[None]:
    """Like phase(), for a command whose steps say more than which setting changes."""

    def plan(spec: ClusterSpec) -> list[Operation]:
        save = partial(_save, target=wanted.settings or spec, new_secrets=wanted.secrets, renews=False)
        return [Operation(steps, save, rehearse=save, repeats=True)]

    return edit(plan)
