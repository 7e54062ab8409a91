"""The drill of a cluster file: a local copy from its backups, which cannot be taken for the real cluster."""

from dataclasses import replace

from ..backups.places import in_use, is_bucket
from ..errors import UsageError
from ..report import listed
from ..spec.capabilities import holders
from ..spec.cluster import CLUSTER_OPTIONS, ClusterSpec, new_spec
from ..spec.database import Database
from ..spec.options import value_problems
from ..spec.relations import in_start_order, needed_by
from ..spec.service import Service, is_worker
from ..spec.service_checks import AUTO
from ..spec.types import required_capability
from .ownership import needs_cluster
from .read import ClusterFile

_SUFFIX = "-drill"
_LONGEST_NAME = 31


def of(file: ClusterFile, suite: str = "") -> ClusterFile:
    """The file of the drill.  `suite`: its Debian release, if not the file's.  Raises UsageError.

    It names what it takes over, so that a new key which acts on the outside world is left out by default.
    """
    real = file.spec
    if not file.has_cluster:
        raise UsageError(needs_cluster(file, "drill"))
    name = real.name[: _LONGEST_NAME - len(_SUFFIX)].rstrip("-") + _SUFFIX
    has_bucket = any(is_bucket(place) for place in in_use(real))
    spec = new_spec(
        name,
        size=real.size,
        suite=suite or real.suite,
        user=real.user,
        outbound=real.outbound or real.provider != "local" or has_bucket,
        sirikata_url=real.sirikata_url,
        sirikata_sha256=real.sirikata_sha256,
        types=real.types,
        software=real.software,
        databases=tuple(_local_database(database) for database in real.databases),
        volumes=real.volumes,
        redis=real.redis,
        backup=real.backup,
        applications=real.applications,
        allowed=real.allowed,
        shared_needs=real.shared_needs,
    )
    if problems := value_problems(spec, [CLUSTER_OPTIONS["suite"]]):
        raise UsageError(problems)

    services = []
    for service in real.services:
        if not service.schedule or needed_by(service.id, real.services):
            services.append(_local_service(service, spec))
    return replace(
        file, spec=replace(spec, services=tuple(services)), stated=frozenset({"suite"}), is_drill=True
    )


def _local_database(database: Database) -> Database:
    return replace(database, address=AUTO) if database.ip else database


def _local_service(service: Service, drill: ClusterSpec) -> Service:
    """Local nodes have neither the addresses of the real network, nor the capabilities of its hosts."""
    if service.address:
        service = replace(service, address=AUTO)
    capability = required_capability(service.on)
    if capability and capability not in holders(drill):
        service = replace(service, on=None)
    # Without outbound access, a repeated `up --drill` cannot ask a registry.
    return replace(service, require_current_image=False)


def held_in_copy(spec: ClusterSpec) -> tuple[str, ...]:
    """The ids of the jobs and workers, and of the services that cannot start without one.

    In a restored copy, they would repeat the work of the real cluster with its secrets.
    """
    ids: list[str] = []
    for service in in_start_order(spec.services):
        if service.schedule or is_worker(service) or not {*service.after, *service.beside}.isdisjoint(ids):
            ids.append(service.id)
    return tuple(ids)


def dangers(copy: ClusterSpec) -> list[str]:
    """What a restored copy that is no drill does in the name of the real cluster, each as a predicate."""
    held = held_in_copy(copy)
    others = [service.id for service in copy.services if service.id not in held]
    predicates = []
    if others:
        predicates.append(f"runs {listed(others)} with the real data and secrets")
    if copy.alerts:
        predicates.append(f"sends alerts to {listed([alert.id for alert in copy.alerts])}")
    if copy.acme:
        predicates.append("orders certificates for its domains")
    return predicates
