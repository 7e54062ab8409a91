"""The phase of what local machines can reach: Debian's archive, and other systems if the user allows it."""

from collections.abc import Sequence

from ...core.preview import Step
from ...core.spec.access import NetworkAccess
from ...core.spec.cluster import ClusterSpec
from ...effects.providers import is_local, provider_for
from ..phase import Phase
from ..session import Session

_SERVE = "serve Debian's archive to its machines"
_OUTBOUND_ON = "turn outbound access on"
_OUTBOUND_OFF = "turn outbound access off"


def change_problems(session: Session, target: ClusterSpec) -> list[str]:
    """Why this host cannot give an existing cluster the outbound access that `target` adds."""
    if session.spec.outbound or not target.outbound:
        return []
    return [str(problem) for problem in provider_for(target, session.store).preflight()]


def gather(session: Session) -> NetworkAccess | None:
    """None if the cluster has no machines on this host.  New machines get their access when they boot."""
    if is_local(session.provider) and session.machines():
        return session.provider.access()
    return None


def plan(spec: ClusterSpec, access: NetworkAccess | None) -> list[Step]:
    """The steps from that access to the specified one."""
    if access is None:
        return []
    steps = []
    if not access.archive:
        steps.append(Step(spec.name, _SERVE))
    if spec.outbound and access.outbound != "on":
        steps.append(Step(spec.name, _OUTBOUND_ON))
    if not spec.outbound and access.outbound != "off":
        steps.append(Step(spec.name, _OUTBOUND_OFF))
    return steps


def apply(session: Session, steps: Sequence[Step]) -> None:
    """Take the steps; no machine restarts."""
    assert is_local(session.provider)
    for step in steps:
        if step == Step(session.spec.name, _SERVE):
            session.provider.serve_archive()
        else:
            session.provider.reconcile_outbound()


PHASE = Phase(gather=gather, plan=plan, apply=apply)
