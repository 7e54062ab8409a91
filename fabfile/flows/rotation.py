"""Replace the keys and the certificate authorities of a running cluster.

Each stage of core/team/rotation.py changes the files that the servers should have, and their own phases
deliver these files.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Any

from ..core.errors import ClusterError
from ..core.preview import Step
from ..core.proxy import state as proxy_state
from ..core.report import listed
from ..core.spec.cluster import ClusterSpec
from ..core.team.rotation import ACTIONS, PUPPET, RETIRE, SIGN, TRUST, Rotation
from ..effects import changes
from .corosync import distribute
from .corosync.distribute import Distribution
from .facts import authorities, patroni, redis, volumes
from .loop import Loop
from .phase import Operation, Phase
from .postgresql import phase as databases_phase
from .proxy import certificates as proxy_certificates
from .proxy import routing
from .puppet import provision
from .redis import phase as redis_phase
from .session import Session
from .upgrades.postgresql_agent import phase as postgresql_agent
from .volumes import phase as volumes_phase
from .volumes import remount

_SERVERS: Sequence[Phase[Any]] = (
    postgresql_agent.PHASE,
    databases_phase.PHASE,
    volumes_phase.PHASE,
    remount.PHASE,
    redis_phase.PHASE,
    routing.PHASE,
)


def rotate(session: Session, *, keep_authorities: bool = False) -> Distribution | None:
    """Replace Corosync's key, Puppet's token and the authorities, or complete an interrupted replacement.

    Returns None if no machine exists.  Raises ClusterError.
    """
    if keep_authorities:
        return distribute.rotate_key(session)
    if not session.members():
        changes.announce(Step(session.spec.name, "generate new certificate authorities"))
        proxy_certificates.forget_account(session)
        authorities.save_rotation(session, replace(_new(session), stages=()))
        return distribute.rotate_key(session)

    pending = authorities.rotation(session)
    if pending:
        _require_all_nodes(session)
        changes.begin(*_steps(session.spec, pending))
        _complete(session)
        return _with_authorities(session, distribute.rotate_key(session))

    if absent := _absent(session):
        name = session.spec.name
        session.fall_short(
            f"the certificate authorities are not replaced, since that would lock out {listed(absent)}. To"
            f" replace them: fab up {name}, then: fab corosync.rotate-key {name}"
        )
        return distribute.rotate_key(session)

    # The key comes first: it is urgent, and Puppet fails while the members have another one than its master.
    pending = _new(session)
    distribution = distribute.rotate_key(session, then=_steps(session.spec, pending))
    _enter(session, pending)
    _complete(session)
    return _with_authorities(session, distribution)


def _new(session: Session) -> Rotation:
    secrets = [authorities.SECRETS[kind] for kind in authorities.existing(session)]
    successors = {secret: authorities.generate(session).decode() for secret in secrets}
    stages = [PUPPET]
    if successors:
        stages += [TRUST, SIGN, RETIRE]
    return Rotation(stages=tuple(stages), successors=successors)


def _steps(spec: ClusterSpec, pending: Rotation) -> list[Step]:
    steps = []
    for stage in pending.stages:
        step = Step(spec.name, ACTIONS[stage])
        restarts_storage = stage != PUPPET and (spec.volumes or spec.redis)
        steps.append(replace(step, effect="restart") if restarts_storage else step)
    return steps


def _with_authorities(session: Session, distribution: Distribution | None) -> Distribution | None:
    if distribution is None:
        return None
    differences = [*distribution.differences, "~ the certificate authorities"]
    return replace(distribution, version=session.store.state().config_version, differences=differences)


def _complete(session: Session) -> None:
    """Take the stages that remain.  May be interrupted and repeated."""
    while pending := authorities.rotation(session):
        session.report.note(f"{session.spec.name}: {ACTIONS[pending.stage]}")
        _require_all_nodes(session)
        # The timeline has the stages, without the steps of each.
        with changes.journal():
            if pending.stage == PUPPET:
                _replace_authority_of_puppet(session)
            else:
                _deliver(session)
        _enter(session, pending.advanced())

    for kind in authorities.existing(session):
        if kind in authorities.PUBLIC:
            path = session.store.secret_path(authorities.PUBLIC[kind])
            session.report.warn(f"clients that have a copy of {path} need the new one")


def _enter(session: Session, pending: Rotation) -> None:
    if pending.stages:
        patroni.forget_node_certificates(session)
        if pending.stage == RETIRE:
            proxy_certificates.forget_account(session)
    authorities.save_rotation(session, pending)


def _replace_authority_of_puppet(session: Session) -> None:
    provision.discard_authority(session)
    provision.provision(session)
    # The former certificates could still fetch the present key.
    distribute.replace_key(session)


def _deliver(session: Session) -> None:
    """Let every server run with the files of this stage.  Raises ClusterError."""
    loop = Loop(session, _SERVERS)
    loop.converge()

    # Phases skip a node that does not answer, which the next stage would lock out.  The session still has
    # the answers from which they have planned last.
    _require_all_nodes(loop.batched())


def _absent(session: Session) -> list[str]:
    """The nodes that do not answer for one of their servers."""
    spec = session.spec
    answers: list[Collection[str]] = [session.patient().answers(session.running(), proxy_state.STATE)]
    for database in spec.databases:
        answers += [patroni.etcd_states(session), patroni.servers(session, database)]
    if spec.volumes:
        answers.append(volumes.states(session))

    absent = {name for name in spec.node_names for answered in answers if name not in answered}
    for server in spec.redis:
        absent |= set(spec.holder_names).difference(redis.states(session, server))
    return sorted(absent)


def _require_all_nodes(session: Session) -> None:
    if absent := _absent(session):
        raise ClusterError(
            f"the replacement of the certificate authorities cannot continue without {listed(absent)}. To"
            f" repair the cluster and continue: fab up {session.spec.name}"
        )


def _plan(spec: ClusterSpec, pending: Rotation | None) -> list[Operation]:
    return [Operation(_steps(spec, pending), _complete)] if pending else []


def _plan_before_puppet(spec: ClusterSpec, pending: Rotation | None) -> list[Operation]:
    """An interruption may have left half of an authority, with which no agent can run."""
    if pending is None or pending.stage != PUPPET:
        return []
    step = Step(spec.name, "discard the unfinished certificate authority of Puppet")
    return [Operation([step], provision.discard_authority)]


BEFORE_PUPPET = Phase(gather=authorities.rotation, plan=_plan_before_puppet, runs_once=True)
PHASE = Phase(gather=authorities.rotation, plan=_plan)
