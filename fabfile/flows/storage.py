"""Databases, volumes and Redis together, for the commands that take nodes away or bring them back."""

from dataclasses import replace

from ..core.errors import ClusterError, UsageError
from ..core.pacemaker.views import ServiceView
from ..core.preview import Step
from ..core.spec.node import Node
from ..core.spec.volume import users
from ..effects import changes
from .facts import pacemaker
from .loop import Loop
from .pacemaker import configuration, standby
from .redis import keeping as kept_redis
from .redis import phase as redis_phase
from .redis import servers as redis
from .replicas import databases
from .replicas.archives import Archive
from .session import Session
from .volumes import keeping as kept_volumes
from .volumes import phase as volumes_phase
from .volumes import replicas as volumes


def loss(session: Session, node: Node, *, for_good: bool = False, keeps_disk: bool = False) -> str:
    """Why data would be lost, or could not be written to, without that node; empty: none would.

    `for_good`: the cluster then has a node less.  `keeps_disk`: the node returns with its files.
    """
    spec = session.spec
    if problem := databases.loss(session, node, for_good=for_good):
        return problem
    if spec.holders != (node.index,):
        return volumes.loss(session, node) or redis.loss(session, node)
    if keeps_disk:
        return ""
    return (
        f"{node.name} has the only replica of {'the volumes' if spec.volumes else spec.redis[0].id}. To keep"
        f" the data, replace all machines: fab down {spec.name} up {spec.name}"
    )


def wait(session: Session) -> None:
    """Wait until the replicas of volumes and Redis are current; not in a dry run."""
    if not changes.active():
        volumes.wait(session)
        redis.wait(session)


def restart(session: Session, node: Node) -> None:
    """Restart the programs of volumes and Redis on a node in standby, as after an upgrade."""
    volumes.restart(session, node)
    redis.restart(session, node)


def switch_standby(session: Session, index: int, *, on: bool) -> list[ServiceView]:
    """Like standby.switch().  A node goes into standby once no replica is behind, and keeps no primary."""
    node = session.node(index)
    if on:
        wait(session)
    views = standby.switch(session, index, on=on)
    if on:
        redis.hand_over(session, node)
    return views


def prepare_joining(session: Session) -> None:
    """Give new nodes what their copies need at once.  The phases report failures."""
    if not any(volume.created for volume in session.spec.volumes):
        return
    try:
        Loop(session, volumes_phase.BEFORE_JOINING).take_once()
    except (ClusterError, UsageError) as error:
        session.report.warn(str(error))


def replace_replicas(session: Session) -> None:
    """Let the nodes that have taken over from a removed one get their replicas."""
    if session.spec.holders:
        Loop(session, [volumes_phase.PHASE, redis_phase.PHASE]).take_once()


def saving_steps(session: Session) -> list[Step]:
    """The steps of save().  Raises UsageError with the volumes and Redis servers that cannot be saved."""
    if not session.spec.holders:
        return []
    if problems := kept_volumes.problems(session) + kept_redis.problems(session):
        raise UsageError(problems)
    steps = [kept_volumes.step(session, volume) for volume in kept_volumes.present(session)]
    return steps + [kept_redis.step(server) for server in kept_redis.present(session)]


def save(session: Session) -> None:
    """Stop the services of volumes and Redis, and save their data for `up`, which also starts them again."""
    spec = session.spec
    present_volumes = kept_volumes.present(session)
    present_redis = kept_redis.present(session)
    if not (present_volumes or present_redis):
        return

    ids = {service.id for volume in present_volumes for service in users(volume.name, spec.services)}
    ids |= {service.id for service in spec.services if service.redis}
    if to_stop := sorted(ids.intersection(pacemaker.services(session, session.running()))):
        with session.report.step(f"stop {', '.join(to_stop)}"):
            configuration.remove(session, to_stop)
    for volume in present_volumes:
        kept_volumes.save(session, volume)
    for server in present_redis:
        kept_redis.save(session, server)


def give_up(session: Session) -> None:
    """Let `up` create the volumes and Redis servers empty that have neither an archive nor backups."""
    spec = session.spec
    remaining_volumes = []
    for volume in spec.volumes:
        is_kept = volume.backup or Archive("volume", volume.name).exists(session)
        remaining_volumes.append(volume if is_kept else replace(volume, created=False))
    remaining_redis = []
    for server in spec.redis:
        is_saved = Archive("redis", server.id).exists(session)
        remaining_redis.append(server if is_saved else replace(server, created=False))
    given_up = replace(spec, volumes=tuple(remaining_volumes), redis=tuple(remaining_redis))
    if given_up != spec:
        session.save_spec(given_up)
