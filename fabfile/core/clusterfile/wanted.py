"""What `up` is to make of a cluster."""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from ..backups.places import Access
from ..errors import Problem, UsageError
from ..preview import Step
from ..services.plan import Goal
from ..spec.backup import RestoreRequest
from ..spec.cluster import ClusterSpec
from ..spec.database import Database
from ..spec.redis import Redis
from ..spec.software import Software
from ..spec.volume import Volume


@dataclass(frozen=True, kw_only=True)
class Wanted:
    """The wanted specification, in the parts that phases save.  A part that is None stays as it is saved.

    Plain `up` states no part, its flags state the settings and the nodes that leave, and a file states all.

    settings        the saved specification with the wanted options, new nodes, types, operators and receivers
    renew_lifetime  whether the lifetime starts again, even if it is the same
    secrets         new values of those that the receivers and the proxy need, by name
    leaving         the indexes of the nodes to remove, in that order
    databases       as the file has them; the cluster adds what it has chosen, such as addresses
    volumes, redis  as the cluster will have them; `settings` already has the new ones
    repaired        the ids of the saved services beside `services` that are restored, as by plain `up`
    applications    the names of those whose files state it, if the cluster's file is not among them
    final           the whole specification that a file leads to
    access          for each place of its backups
    restore         None unless the cluster is to be made from those backups
    undone          a step for each subject whose change by a command the file takes back
    error           gives problems of these parts the lines of their file
    """

    settings: ClusterSpec | None = None
    renew_lifetime: bool = False
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False)
    leaving: Sequence[int] = ()
    software: Software | None = None
    databases: Sequence[Database] | None = None
    volumes: Sequence[Volume] | None = None
    redis: Sequence[Redis] | None = None
    services: Goal | None = None
    repaired: Collection[str] = ()
    applications: Collection[str] = ()
    final: ClusterSpec | None = None
    access: Mapping[str, Access] = field(default_factory=dict)
    restore: RestoreRequest | None = None
    undone: Sequence[Step] = ()
    error: Callable[[Iterable[Problem]], UsageError] | None = None
