"""The providers of machines, behind one interface (base.Provider)."""

from typing import TypeGuard, assert_never, cast

from ...core.errors import Problem, UsageError
from ...core.spec.cluster import ClusterSpec
from ..ssh.options import SshOptions
from ..store.store import Store
from .base import Provider
lazy from .adhoc.provider import AdhocProvider
lazy from .ec2 import Ec2Provider
lazy from .local.provider import LocalProvider
lazy from .local.provider import room_problems as local_room_problems


def room_problems(spec: ClusterSpec) -> list[Problem]:
    """Why the provider's hardware is too small for the cluster's nodes; empty if it is not."""
    if spec.provider != "local":
        return []
    return local_room_problems(spec.size)


def provider_for(spec: ClusterSpec, store: Store, options: SshOptions | None = None) -> Provider:
    """The provider of a cluster; `options` are the user's SSH options for existing hosts."""
    match spec.provider:
        case "local":
            return LocalProvider(spec, store.secret_path("ssh_key"))
        case "ec2":
            return Ec2Provider(spec, store)
        case "adhoc":
            return AdhocProvider(spec, store, options or SshOptions())
        case unknown:
            assert_never(unknown)


# What only one kind can do is a method of its class alone.


def is_local(provider: Provider) -> TypeGuard[LocalProvider]:
    """Whether the machines are on this host."""
    return provider.spec.provider == "local"


def is_ec2(provider: Provider) -> TypeGuard[Ec2Provider]:
    """Whether the machines are on EC2."""
    return provider.spec.provider == "ec2"


def on_ec2(provider: Provider, why: str = "") -> Ec2Provider:
    """The provider of a cluster on EC2.  Raises UsageError for any other: a message that ends with `why`."""
    if is_ec2(provider):
        return provider
    raise UsageError(f"{provider.spec.name!r} is not on EC2{why}")


def own_hosts(provider: Provider) -> AdhocProvider:
    """The provider of a cluster of the user's own hosts.  Raises UsageError for any other."""
    if provider.spec.provider == "adhoc":
        return cast(AdhocProvider, provider)
    raise UsageError(f"{provider.spec.name!r} does not consist of your own hosts")
