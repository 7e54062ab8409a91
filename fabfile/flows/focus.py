"""Whether the file of an application can be applied without inspecting and repairing the whole cluster."""

from functools import partial

from ..core.clusterfile.wanted import Wanted
from ..core.errors import ClusterError
from ..core.redis.state import RedisView
from ..core.spec.cluster import ClusterSpec
from ..core.volumes.state import VolumeView
from . import storage
from .facts import pacemaker, requirements
from .puppet import programs
from .services import views
from .session import Session


def is_enough(session: Session, wanted: Wanted) -> bool:
    """Whether only services change, and all nodes are online with all that the saved services need."""
    if not (wanted.applications and wanted.final) or wanted.restore or session.spec.restore:
        return False
    try:
        if not (_keeps_the_rest(session.spec, wanted.final) and _are_nodes_ready(session)):
            return False
        return not uses_storage(session.spec, wanted) or _does_storage_work(session)
    except ClusterError:
        return False  # the phase of machines reports it


def uses_storage(spec: ClusterSpec, wanted: Wanted) -> bool:
    """Whether the applications have or may need a database, a volume, a Redis or a `data` folder."""
    servers = {*spec.database_ids, *spec.redis_ids}
    owners = {spec.owner(server) for server in servers}
    owners |= {spec.volume_owner(volume.name) for volume in spec.volumes}
    owners |= {guest for target, guest in spec.allowed if target.partition("/")[0] in servers}
    for version in (spec, wanted.final or spec):
        owners |= {version.owner(service.id) for service in version.services if service.data}
    return not owners.isdisjoint(wanted.applications)


def _keeps_the_rest(saved: ClusterSpec, final: ClusterSpec) -> bool:
    return (
        set(final.databases) == set(saved.databases)
        and set(final.volumes) == set(saved.volumes)
        and set(final.redis) == set(saved.redis)
        and final.software == saved.software
    )


def _does_storage_work(session: Session) -> bool:
    """If not, the cause may be a package or a host name that an interrupted command has yet to deliver."""
    spec = session.spec
    running = {view.id for view in views.overview(session) if view.running}
    condition = storage.condition(session)
    volumes = [view for view in condition.views_of(VolumeView) if view.usable]
    redis = [view for view in condition.views_of(RedisView) if view.usable]
    is_complete = (len(volumes), len(redis)) == (len(spec.volumes), len(spec.redis))
    return is_complete and running.issuperset(spec.database_ids) and not condition.problems


def _are_nodes_ready(session: Session) -> bool:
    certified = session.store.state().certified
    if not certified or not all(machine.running and machine.id in certified for machine in session.living()):
        return False
    nodes = session.running()
    others = (programs.INSTALLED, pacemaker.STATUS, pacemaker.CIB, pacemaker.UNITS)
    for lacking in session.ask(nodes, partial(requirements.question, session), *others).values():
        # No phase can give a node the controller for `cpu`.
        if isinstance(lacking, ClusterError) or any(not need.startswith("cpu ") for need in lacking):
            return False
    if set(session.ask(nodes, programs.INSTALLED).values()) != {programs.package()}:
        return False
    status = pacemaker.look(session, nodes).found
    is_whole = set(pacemaker.online(session, nodes)) == set(session.spec.node_names)
    return bool(status and status.quorate) and is_whole
