"""The phases for the software of a file: additions before its services, removals after them."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from ...core.clusterfile.plan import software_steps
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.software import Software
from ..phase import Phase, edit
from ..session import Session
from . import change, needs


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
