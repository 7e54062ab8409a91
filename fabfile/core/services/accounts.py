"""The account of a service that names no user.  A node creates it on first use: node/accounts.py.

A saved program without a user runs as root: core/upgrades/root_services.py.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace

from ...node.shared.contract import ACCOUNT_PREFIX
from ..errors import Problem, named
from ..spec import family, mounts
from ..spec.agents import agent_of
from ..spec.cluster import ClusterSpec
from ..spec.names import own_account
from ..spec.service import Service, release_owner
from ..spec.volume import owner_problems

# It starts as root, prepares the folders of a server, and then becomes the user that its options name.
_SIRIKATA_RUNNER = "/usr/lib/sirikata-cluster/run "


def lacks_user(service: Service) -> bool:
    """Whether a service names no user, and needs one.  Images, agents and Sirikata choose their own."""
    is_sirikata = service.command.startswith(_SIRIKATA_RUNNER)
    return not (service.user or service.image or agent_of(service.command) or is_sirikata)


def assigned(spec: ClusterSpec, services: Sequence[Service], *, keep_others: bool) -> list[Service]:
    """The services, each program with its account, unless it has always run as root.

    `keep_others`: the other saved services stay.
    """
    bases = {service.id: service for service in (*spec.services, *services)}
    holders: dict[str, set[str]] = {}
    for service in _together(spec, services, keep_others=keep_others):
        base_id = release_owner(service)
        holders.setdefault(service.user or own_account(base_id), set()).add(base_id)

    def account(base: Service) -> str:
        saved = spec.service(base.id)
        if not lacks_user(base) or (saved and lacks_user(saved)):
            return base.user
        # A renamed service keeps its account, so that its predecessor can write until it has taken over.
        predecessors = [saved] if saved else [other for other in spec.services if _share_files(base, other)]
        for former in predecessors:
            if former.user.startswith(ACCOUNT_PREFIX) and holders.get(former.user, set()) <= {base.id}:
                return former.user
        return own_account(base.id)

    return [
        replace(service, user=account(bases[release_owner(service)])) if lacks_user(service) else service
        for service in services
    ]


def problems(
    spec: ClusterSpec, services: Sequence[Service], ids: Collection[str], *, keep_others: bool
) -> list[Problem]:
    """The volumes that the account of a service could not share.  `ids`: those that have named no user."""
    together = _together(spec, services, keep_others=keep_others)
    refusals = list(owner_problems(together))

    containers = [service for service in together if service.image and not service.user]
    for service in services:
        sharing = [container.id for container in containers if _share_files(service, container)]
        if service.id in ids and service.user and sharing:
            text = (
                f"its own account would take the files of a volume from the container {sharing[0]}, which"
                f" writes there, too. Give both the same {named('user')}, or add :ro"
            )
            refusals.append(Problem(service.id, "volumes", text))
    return refusals


def _together(spec: ClusterSpec, services: Sequence[Service], *, keep_others: bool) -> list[Service]:
    """The services, after the saved ones that stay."""
    staying = [*spec.services, *family.following(spec.services, services)] if keep_others else []
    return list({service.id: service for service in (*staying, *services)}.values())


def _share_files(one: Service, other: Service) -> bool:
    return not _written_volumes(one).isdisjoint(_written_volumes(other))


def _written_volumes(service: Service) -> set[str]:
    return {mount.volume for mount in map(mounts.parse, service.volumes) if not mount.is_read_only}
