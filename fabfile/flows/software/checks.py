"""The checks of wanted software, before Puppet gets it."""

from collections.abc import Sequence

from ...core.errors import ClusterError, Problem, UsageError, named, shown
from ...core.look import Question
from ...core.puppet.software import applies
from ...core.report import listed
from ...core.services import requirements
from ...core.spec import software as specification
from ...core.spec.capabilities import holders
from ...core.spec.software import Need, Software
from ...core.templates import script
from ..session import Session

# Seconds without output: apt may first have to fetch its lists.
_APT_TIMEOUT = 700


def require_valid(session: Session, wanted: Software, node_type: str = "") -> None:
    """Raise UsageError with every problem of that software, and of the type of nodes that it is for."""
    problems = specification.problems(wanted)
    known = holders(session.spec)
    if node_type and node_type not in known:
        text = (
            f"{named('type')}: no node has the type {shown(node_type)} (known: {', '.join(known) or 'none'})."
            f" To set it: fab cluster.nodes.set-type {session.spec.name} INDEX {node_type}"
        )
        problems.append(Problem("", "type", text))
    if problems:
        raise UsageError(problems)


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
