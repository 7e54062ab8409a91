"""Which part of a cluster a command changes, and so for which deployments it has to wait."""

from collections.abc import Collection

from ..spec.application import CLUSTER
from ..spec.cluster import ClusterSpec
from ..spec.service import needed_secrets
from .lock import WHOLE, Scope


def of_service(spec: ClusterSpec, service_id: str, *, takes_over: bool = False) -> Scope:
    return Scope(application=spec.owner(service_id), is_exclusive=False, takes_over=takes_over)


def of_rollback(spec: ClusterSpec, application: str) -> Scope:
    """The command itself refuses an unknown name, which must not reach the machines."""
    is_known = spec.application(application) is not None
    return Scope(application=application if is_known else "", is_exclusive=not is_known, takes_over=is_known)


def of_secret(spec: ClusterSpec, name: str) -> Scope:
    """A secret that nothing uses yet may be meant for the deployment of the application that it names."""
    owners = {spec.owner(service.id) for service in spec.services if name in needed_secrets(service)}
    if len(owners) > 1:
        return WHOLE
    prefix = name.partition(".")[0]
    named = prefix if spec.application(prefix) else CLUSTER
    return Scope(application=next(iter(owners), named), is_exclusive=False)


def of_file(owners: Collection[str]) -> Scope:
    """The cluster's file also changes nodes and repairs all applications.  Several files hold the lock."""
    if len(owners) != 1:
        return WHOLE
    [owner] = owners
    return Scope(application=owner, is_exclusive=owner == CLUSTER)
