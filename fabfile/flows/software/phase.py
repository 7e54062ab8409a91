"""The phases for wanted software: additions before the services, removals after them."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from ...core.clusterfile.plan import software_steps
from ...core.clusterfile.wanted import Wanted
from ...core.spec.cluster import ClusterSpec
from ...core.spec.software import Need, Software
from ..phase import UNSTATED, Operation, Phase, edit
from ..puppet import host
from ..session import Session
from . import change, checks


def is_blank(session: Session) -> bool:
    """Whether Puppet has yet to run on the machines, and nothing depends on their software."""
    spec = session.spec
    return not (session.store.state().certified or spec.services or spec.databases)


def before_puppet(wanted: Software | None) -> Phase[Any]:
    """Give a blank cluster its packages and users, so that its first Puppet run is the only one.

    If that run fails, the cluster is still blank, and takes those of a corrected file.  Files and classes
    wait for `additions`, which compiles them first.
    """
    if wanted is None:
        return UNSTATED
    basics = Software(needs=tuple(need for need in wanted.needs if need.kind != "class"))

    def plan(spec: ClusterSpec, blank: bool) -> list[Operation]:
        has_others = spec.software.files or spec.software.code or _classes(spec.software)
        return _change(spec, basics, _save) if blank and not has_others else []

    phase = Phase(gather=is_blank, plan=plan)
    return replace(phase, forecast=phase.operations)


def _classes(software: Software) -> list[Need]:
    return [need for need in software.needs if need.kind == "class"]


def additions(wanted: Software | None) -> Phase[None]:
    """Apply the wanted software.  Packages and users that it lacks stay, since services may use them."""
    if wanted is None:
        return UNSTATED

    def plan(spec: ClusterSpec) -> list[Operation]:
        known = spec.software.needs
        new = [need for need in wanted.needs if need not in known]
        staying = [need for need in known if need in wanted.needs or need.kind != "class"]
        return _change(spec, replace(wanted, needs=(*staying, *new)), _make)

    return edit(plan)


def removals(wanted: Software | None) -> Phase[None]:
    """Remove the packages and users that the wanted software lacks."""
    if wanted is None:
        return UNSTATED

    def plan(spec: ClusterSpec) -> list[Operation]:
        staying = tuple(need for need in spec.software.needs if need in wanted.needs)
        return _change(spec, replace(spec.software, needs=staying), _make)

    return edit(plan)


def of_command(wanted: Wanted) -> Phase[None]:
    """Additions and removals at once, since no service changes between them."""
    software = wanted.software
    if software is None:
        return UNSTATED

    def plan(spec: ClusterSpec) -> list[Operation]:
        [operation] = _change(spec, software, _make)
        return [replace(operation, rehearse=partial(_rehearse, software=software), repeats=True)]

    return edit(plan)


def _change(spec: ClusterSpec, target: Software, run: Callable[[Session, Software], None]) -> list[Operation]:
    steps = software_steps(spec.name, spec.software, target)
    return [Operation(steps, lambda session: run(session, target), predict=partial(replace, software=target))]


def _save(session: Session, software: Software) -> None:
    checks.require_installable(session, [need for need in software.needs if need.kind == "package"])
    session.save_spec(replace(session.spec, software=software))


def _make(session: Session, software: Software) -> None:
    new = [need for need in software.needs if need not in session.spec.software.needs]
    checks.require_installable(session, [need for need in new if need.kind == "package"])
    checks.require_unused(session, _gone(session.spec.software, software))
    change.apply(session, software)


def _rehearse(session: Session, software: Software) -> None:
    """To look up packages, apt may have to fetch its lists, which a dry run must not do."""
    checks.require_unused(session, _gone(session.spec.software, software))
    if any(node.running for node in session.members()):
        host.require(session)
    session.save_spec(replace(session.spec, software=software))


def _gone(before: Software, after: Software) -> list[Need]:
    """What no type of node has any more."""
    remaining = {(need.kind, need.name) for need in after.needs}
    return [need for need in before.needs if (need.kind, need.name) not in remaining]
