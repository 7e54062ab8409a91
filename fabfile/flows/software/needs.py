"""Add and remove the packages, system users and Puppet classes of the nodes."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.clusterfile.wanted import Wanted
from ...core.errors import NotFound, Problem, UsageError, shown
from ...core.report import listed
from ...core.spec.software import Kind, Need
from .. import loop
from ..session import Session
from . import checks, phase


def overview(session: Session, kind: Kind) -> list[Need]:
    """The packages, users or classes of a cluster, by name."""
    return sorted(need for need in session.spec.software.needs if need.kind == kind)


def add(session: Session, kind: Kind, names: Sequence[str], node_type: str = "") -> list[Need]:
    """Give all nodes, or those of a type, packages, users or classes.  Returns the new ones.

    Raises UsageError for an unknown package or class, and saves nothing; otherwise like change.apply().
    """
    if not names:
        raise UsageError(Problem("", kind, f"name at least one {kind}"))
    software = session.spec.software
    needs = [Need(kind, name, node_type) for name in dict.fromkeys(names)]
    new = [need for need in needs if need not in software.needs]
    wanted = replace(software, needs=(*software.needs, *new))
    checks.require_valid(session, wanted, node_type)
    loop.run(session, phase.of_command(Wanted(software=wanted)))
    return new


def remove(session: Session, kind: Kind, names: Sequence[str], node_type: str | None = None) -> list[Need]:
    """Remove packages, users or classes from the specification; with a type, only for that.  Returns them.

    Puppet uninstalls the packages.  Raises NotFound, or UsageError if a service needs one of them.
    """
    known = overview(session, kind)
    gone = [need for need in known if need.name in names and node_type in (None, need.type)]
    unknown = [name for name in names if name not in [need.name for need in gone]]
    if unknown or not names:
        choices = listed([need.name for need in known]) or "none"
        scope = f" for the type {node_type}" if node_type else ""
        raise NotFound(
            f"no {kind} {shown(', '.join(unknown))}{scope} in {session.spec.name!r} (known: {choices})"
        )

    software = session.spec.software
    wanted = replace(software, needs=tuple(need for need in software.needs if need not in gone))
    loop.run(session, phase.of_command(Wanted(software=wanted)))
    return gone
