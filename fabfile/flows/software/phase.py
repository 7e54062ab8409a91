"""The phases for the software of a file: additions before its services, removals after them."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from ...core.clusterfile.plan import software_steps
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.software import Need, Software
from ..phase import Phase, edit
from ..session import Session
from . import change, needs


def is_blank(session: Session) -> bool:
    """Whether Puppet has yet to run on the machines, and nothing depends on their software."""
    spec = session.spec
    return not (session.store.state().certified or spec.services or spec.databases)


def before_puppet(wanted: Software) -> Phase[bool]:
    """Give a blank cluster its packages and users, so that its first Puppet run is the only one.

    If that run fails, the cluster is still blank, and takes those of a corrected file.  Files and classes
    wait for `additions`, which compiles them first.
    """
    basics = Software(needs=tuple(need for need in wanted.needs if need.kind != "class"))

    def plan(spec: ClusterSpec, blank: bool) -> list[Step]:
        has_others = spec.software.files or spec.software.code or _classes(spec.software)
        return software_steps(spec.name, spec.software, basics) if blank and not has_others else []

    def apply(session: Session, steps: Sequence[Step]) -> None:
        needs.require_installable(session, [need for need in basics.needs if need.kind == "package"])
        session.save_spec(replace(session.spec, software=basics))

    return Phase(
        gather=is_blank,
        plan=plan,
        apply=apply,
        forecast=lambda session: plan(session.spec, is_blank(session)),
        predict=lambda spec, steps: replace(spec, software=basics),
    )


def _classes(software: Software) -> list[Need]:
    return [need for need in software.needs if need.kind == "class"]


def additions(wanted: Software) -> Phase[None]:
    """Apply the wanted software.  Packages and users that it lacks stay, since services may use them."""

    def target(known: Software) -> Software:
        new = [need for need in wanted.needs if need not in known.needs]
        staying = [need for need in known.needs if need in wanted.needs or need.kind != "class"]
        return replace(wanted, needs=(*staying, *new))

    return _phase(target, _add)


def removals(wanted: Software) -> Phase[None]:
    """Remove the packages and users that the wanted software lacks."""

    def target(known: Software) -> Software:
        return replace(known, needs=tuple(need for need in known.needs if need in wanted.needs))

    return _phase(target, _remove)


def _phase(target: Callable[[Software], Software], save: Callable[[Session, Software], None]) -> Phase[None]:
    def plan(spec: ClusterSpec) -> list[Step]:
        return software_steps(spec.name, spec.software, target(spec.software))

    def apply(session: Session, steps: Sequence[Step]) -> None:
        save(session, target(session.spec.software))

    return edit(plan, apply, lambda spec, steps: replace(spec, software=target(spec.software)))


def _add(session: Session, software: Software) -> None:
    new = [need for need in software.needs if need not in session.spec.software.needs]
    needs.require_installable(session, [need for need in new if need.kind == "package"])
    may_not_compile = software.files or software.code or any(need.kind == "class" for need in new)
    change.apply(session, software, (), trial=bool(may_not_compile))


def _remove(session: Session, software: Software) -> None:
    remaining = {(need.kind, need.name) for need in software.needs}
    gone = [need for need in session.spec.software.needs if (need.kind, need.name) not in remaining]
    needs.require_unused(session, gone)
    change.apply(session, software, (), trial=False)
