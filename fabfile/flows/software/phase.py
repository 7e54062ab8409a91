"""The phases for wanted software: additions before the services, removals after them."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ...core.clusterfile.plan import software_steps
from ...core.clusterfile.wanted import Wanted
from ...core.spec import replicas
from ...core.spec.cluster import ClusterSpec
from ...core.spec.software import Need, Software
from ...effects import changes
from ..phase import UNSTATED, Operation, Phase, edit
from ..puppet import host
from ..puppet import phase as puppet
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

    return edit(lambda spec: _change(spec, _with_additions(spec.software, wanted), _make))


def _with_additions(known: Software, wanted: Software) -> Software:
    new = [need for need in wanted.needs if need not in known.needs]
    staying = [need for need in known.needs if need in wanted.needs or need.kind != "class"]
    return replace(wanted, needs=(*staying, *new))


def with_storage(saved: ClusterSpec, wanted: Software | None) -> Phase[Any]:
    """Install the packages of the first volume or Redis and those of the user by one Puppet run.

    `saved` is the specification before the command.  If the phase of Puppet has more to repair, or if
    files or classes change, that phase comes first, and `additions` follows.
    """
    if wanted is None:
        return UNSTATED

    def gather(session: Session) -> list[str]:
        packages = [name for name in replicas.packages(session.spec) if name not in replicas.packages(saved)]
        known = session.spec.software
        has_others = replace(wanted, needs=known.needs) != known or {*_classes(wanted)} != {*_classes(known)}
        if not packages or has_others or changes.active():
            return []
        facts = puppet.gather(session)
        return packages if facts.master and not (facts.uncertified or facts.archives) else []

    def plan(spec: ClusterSpec, packages: list[str]) -> list[Operation]:
        if not packages:
            return []
        make = partial(_make, for_storage=packages)
        [operation] = _change(spec, _with_additions(spec.software, wanted), make)
        return [replace(operation, repeats=True)]

    return Phase(gather=gather, plan=plan, forecast=lambda session: [], runs_once=True)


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


def _make(session: Session, software: Software, for_storage: Sequence[str] = ()) -> None:
    known = session.spec.software
    packages = [need for need in software.needs if need.kind == "package" and need not in known.needs]
    checks.require_installable(session, packages)
    checks.require_unused(session, _gone(known, software))
    if names := sorted({*for_storage, *(need.name for need in packages)}):
        session.report.note(f"Puppet is going to install {', '.join(names)}")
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
