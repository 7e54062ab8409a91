"""What a specification survives while all of its cluster works."""

from ..backups import folders
from ..fencing.configuration import can_fence
from ..releases import history
from ..report import listed
from ..services import image_volumes, sqlite_files
from ..spec.cluster import ClusterSpec
from ..spec.proxy import NONE
from ..spec.routes import names_of, routes_of
from ..spec.service import Service, ip_of, release_owner, writable_paths
from ..spec.service_checks import AUTO
from ..verdict import Gap, Survival, answer_of
from . import placement

SPLIT_BRAIN = Gap(
    "split-brain",
    (),
    "of two nodes without fencing, the second takes no single instance and no job over by itself",
    "Add a third node, a 'quorum-device' or fencing",
)


def survival(spec: ClusterSpec) -> Survival:
    gaps = []
    if spec.size == 1:
        gaps.append(Gap("quorum", tuple(spec.node_names), "the cluster has only one node", "Use three nodes"))
    else:
        if spec.size == 2 and not (spec.quorum_device or can_fence(spec)):
            gaps.append(SPLIT_BRAIN)
        gaps += placement.gaps(spec)
        gaps += _dns_gaps(spec)
        gaps += _image_gaps(spec)
        gaps += _sqlite_gaps(spec)
    gaps += _backup_gaps(spec)

    return Survival(
        answer=answer_of(gaps),
        exceptions=tuple(gaps),
        unchecked=tuple(_unchecked(spec)),
        rehearsal=spec.provider == "local",
    )


def _public_services(spec: ClusterSpec) -> list[Service]:
    """The services that clients reach through the proxy.  A rehearsal has no such clients."""
    if spec.provider == "local":
        return []
    return [service for service in spec.services if service.domains or service.publish]


def _floating_address(spec: ClusterSpec, service: Service) -> str:
    """An address that leads to a service from whichever node has it; AUTO if it is not chosen yet."""
    if spec.proxy_address in ("", NONE) or not routes_of(spec.services):
        return ip_of(service.address)
    if spec.proxy_address == AUTO:
        return ip_of(spec.proxy_ip) or AUTO
    return ip_of(spec.proxy_address)


def _kept_names(spec: ClusterSpec) -> list[str]:
    """The domains whose records the cluster updates."""
    return [name for name in names_of(routes_of(spec.services)) if spec.writes_dns and spec.dns.covers(name)]


def _dns_gaps(spec: ClusterSpec) -> list[Gap]:
    if spec.load_balancer:
        return []
    exposed = [service for service in _public_services(spec) if not _floating_address(spec, service)]
    kept = _kept_names(spec)
    names = tuple(name for name in names_of(routes_of(exposed)) if name not in kept)
    # Any kept name also leads to the published ports.
    if not exposed or (kept and not names):
        return []

    balancer = "'load-balancer: true' if a balancer is in front"
    if not names:
        ids = tuple(service.id for service in exposed)
        text = f"clients of the published ports of {listed(ids)} may keep trying a lost node"
        return [Gap("dns", ids, text, f"Add an 'address' to each, or {balancer}")]

    if spec.writes_dns:
        remedy = "Remove 'zone' from 'dns', so that it covers every domain"
    elif spec.dns:
        remedy = "A restored copy leaves them to the real cluster"
    elif spec.provider == "ec2":
        remedy = f"Add 'dns', an Elastic IP address as 'proxy-address', or {balancer}"
    else:
        remedy = f"Add 'dns', or {balancer}"
    return [Gap("dns", names, f"nobody takes a lost node out of the DNS records of {listed(names)}", remedy)]


def _image_gaps(spec: ClusterSpec) -> list[Gap]:
    gaps = []
    for service, paths in image_volumes.unprotected(spec).items():
        fate = "are on one node, and in no backup" if service.local_volumes else "end with its container"
        text = f"the files of {service.id} in {listed(paths)} {fate}"
        gaps.append(Gap("data", (service.id,), text, image_volumes.remedy(service, paths)))
    for service in spec.services:
        # Only a node can tell whether a new image has a VOLUME, but this key has no other purpose.
        if service.local_volumes and not history.with_status(spec, release_owner(service), "current"):
            text = f"'local-volumes' keeps files of {service.id} on one node"
            gaps.append(
                Gap("data", (service.id,), text, "Mount a volume at each VOLUME of its image instead")
            )
    return gaps


def _sqlite_gaps(spec: ClusterSpec) -> list[Gap]:
    gaps = []
    for service in spec.services:
        # The others have an exception already.
        if not service.image or service.data or service.local_volumes:
            continue
        folders = [path for field, path in writable_paths(service) if field == "volumes"]
        for variable in sqlite_files.unkept(service.env, folders):
            text = f"the SQLite database in {variable} of {service.id} ends with its container"
            gaps.append(Gap("data", (service.id,), text, "Move it into a volume with 'disk'"))
    return gaps


def _backup_gaps(spec: ClusterSpec) -> list[Gap]:
    repositories = {database.id: database.backup for database in spec.databases}
    repositories |= {volume.subject: volume.backup for volume in spec.volumes}
    repositories |= dict.fromkeys(spec.redis_ids, spec.backup.to)
    repositories |= {data.subject: spec.backup.to for data in folders.of(spec.services)}
    subjects = tuple(subject for subject, place in repositories.items() if not spec.writable(place))
    if not subjects:
        return []

    remedy = "Add 'backup' to the cluster file"
    if spec.restore and spec.restore.read_only:
        remedy = "A restored copy only reads its repository: name another one in 'backup'"
    return [Gap("backup", subjects, f"no backups are made of {listed(subjects)}", remedy)]


def _unchecked(spec: ClusterSpec) -> list[str]:
    """What leads clients to a working node, outside of the cluster."""
    services = _public_services(spec)
    if not services:
        return []
    if spec.load_balancer:
        return ["your load balancer"]
    if _kept_names(spec):
        return ["the records at your DNS provider"]
    addresses = sorted({_floating_address(spec, service) for service in services} - {""})
    return [
        f"whether clients use {'the private floating address' if address == AUTO else address}"
        for address in addresses
    ]
