"""The phase of what local machines can reach: Debian's archive, and other systems if the user allows it."""

from dataclasses import replace

from ...core.preview import Step
from ...core.spec.access import NetworkAccess
from ...core.spec.cluster import ClusterSpec
from ...effects.providers import is_local, provider_for
from ..phase import Operation, Phase
from ..session import Session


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


def plan(spec: ClusterSpec, access: NetworkAccess | None) -> list[Operation]:
    """The way from that access to the specified one; no machine restarts."""
    if access is None:
        return []
    operations = []
    if not access.archive:
        operations.append(Operation([Step(spec.name, "serve Debian's archive to its machines")], _serve))
    outbound = "on" if spec.outbound else "off"
    if access.outbound != outbound:
        operations.append(Operation([Step(spec.name, f"turn outbound access {outbound}")], _switch_outbound))
    return operations


def _serve(session: Session) -> None:
    assert is_local(session.provider)
    session.provider.serve_archive()


def _switch_outbound(session: Session) -> None:
    assert is_local(session.provider)
    session.provider.reconcile_outbound()


def isolate_drill(session: Session) -> None:
    """Take the outbound access of a drill, which has needed it for backups, images and builds."""
    spec = session.spec
    if spec.restore is None or not spec.restore.drill or spec.restore.isolated:
        return
    # Saved first: after an interruption, this phase completes it before any service starts.
    session.save_spec(replace(spec, outbound=False, restore=replace(spec.restore, isolated=True)))
    with session.report.step("turn outbound access off"):
        _switch_outbound(session)


PHASE = Phase(gather=gather, plan=plan)
