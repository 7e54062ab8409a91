"""Add and remove the packages, system users and Puppet classes of the nodes."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.errors import ClusterError, NotFound, Problem, UsageError, shown
from ...core.look import Question
from ...core.preview import Step
from ...core.puppet.software import applies
from ...core.report import listed
from ...core.services import requirements
from ...core.spec.software import Kind, Need
from ...core.templates import script
from ...effects import changes
from ..session import Session
from . import change

# Seconds without output: apt may first have to fetch its lists.
_APT_TIMEOUT = 700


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
    change.check(session, wanted, node_type)
    if kind == "package" and not changes.active():
        require_installable(session, new)

    change.apply(session, wanted, [_step("add", need) for need in new], trial=bool(new) and kind == "class")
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
    remaining = {need.name for need in wanted.needs if need.kind == kind}
    require_unused(session, [need for need in gone if need.name not in remaining])
    change.apply(session, wanted, [_step("remove", need) for need in gone], trial=kind == "class")
    return gone


def _step(action: str, need: Need) -> Step:
    nodes = f"the nodes of type {need.type}" if need.type else "all nodes"
    return Step(nodes, f"{action} the {need.kind} {need.name}")


def require_installable(session: Session, packages: Sequence[Need]) -> None:
    """Raise UsageError if apt does not know packages, or would remove others for them."""
    for node_type in {need.type for need in packages}:
        nodes = [
            node
            for node in session.members()
            if node.running and applies(session.spec, node_type, node.index)
        ]
        if not nodes:
            continue
        names = [need.name for need in packages if need.type == node_type]
        with session.report.step(f"look up {listed(names)}"):
            check = script("machines/apt-update.sh", "software/installable.sh", packages=names)
            result = session.remote.sudo(nodes[0], check, timeout=_APT_TIMEOUT)
        if problems := [Problem("", "package", line) for line in result.out.splitlines()]:
            raise UsageError(problems)


def require_unused(session: Session, needs: Sequence[Need]) -> None:
    """Raise UsageError if a service runs as one of those users, or from one of those packages."""
    services = session.spec.services
    problems = []
    for need in needs:
        if need.kind == "user":
            users = [service.id for service in services if service.user == need.name]
        elif need.kind == "package" and services:
            files = _files_of(session, need.name)
            users = [
                service.id for service in services if files.intersection(requirements.needs(service, {}))
            ]
        else:
            continue
        if users:
            text = f"{need.name} is used by {listed(users)}: change or remove these services first"
            problems.append(Problem("", need.kind, text))
    if problems:
        raise UsageError(problems)


def _files_of(session: Session, package: str) -> set[str]:
    """The files of a package on any running node, as requirements of services."""
    question = Question(
        f"dpkg-query --listfiles {package}", lambda result: result.out.splitlines(), checked=False
    )
    files = set()
    for answer in session.ask([node for node in session.members() if node.running], question).values():
        if not isinstance(answer, ClusterError):
            files |= {f"program {path}" for path in answer}
    return files
