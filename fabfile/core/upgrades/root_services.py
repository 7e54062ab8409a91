"""Before version 2.0, a program that named no user ran as root.  It is saved without a user, and keeps root.

Its files and its code may need that, so no step converts it.  A backup of the secrets names these services.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace

from ..services.accounts import lacks_user
from ..services.plan import Goal
from ..spec.cluster import ClusterSpec
from ..spec.names import own_account
from ..spec.service import Service, release_owner


def saved_ids(spec: ClusterSpec) -> list[str]:
    """The ids of the saved services that run as root without naming a user."""
    return [service.id for service in spec.services if lacks_user(service)]


def of_backup(goal: Goal, backed_up_ids: Collection[str] | None) -> list[Service]:
    """The wanted services that ran as root in the backed-up cluster.  None: the backup is older than 2.0."""
    return [
        replace(service, user="")
        for service in goal.services
        if service.id in goal.without_user and (backed_up_ids is None or service.id in backed_up_ids)
    ]


def with_restored_root(spec: ClusterSpec, services: Sequence[Service], ids: Collection[str]) -> list[Service]:
    """The services as the cluster of a restore ran them.  `ids`: those whose file names no user."""
    as_root = spec.restore.root_services if spec.restore else ()
    restored = []
    for service in services:
        base = release_owner(service)
        saved = spec.service(base)
        keeps_root = service.id in ids and base in as_root and (saved is None or lacks_user(saved))
        restored.append(replace(service, user="") if keeps_root else service)
    return restored


def warnings(services: Sequence[Service]) -> list[str]:
    """A sentence for each service that runs as root although its file does not say so."""
    return [
        f"{service.id} runs as root, as it did before version 2.0, so a flaw in it exposes every key and"
        f" secret of the cluster. Give it 'user: {own_account(service.id)}', which needs no entry in 'users',"
        " or state 'user: root'"
        for service in services
        if lacks_user(service) and not service.extends
    ]
