"""Find the record of a cluster on its machines, for a home that lacks it."""

from collections.abc import Sequence

from ...core.errors import ClusterError, NodeFailures, Problem, UsageError, named
from ...core.look import Question
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.team import lock
from ...core.team.record import Record
from ...effects import changes
from ...effects.providers import own_hosts
from ...effects.providers.local import provider as local
from ...effects.store.replica import Replica, spec_of
from ..releases import archives
from ..session import Session

_RECORD = Question(lock.read_script(), lambda result: lock.parse(result.out))


def on_machines(session: Session, machines: Sequence[Node]) -> Record | None:
    """The newest record on those machines, by SSH.  Raises NodeFailures if none of them responds."""
    answers = session.ask(machines, _RECORD)
    replies = lock.replies_among(answers.values())
    failures = {name: answer for name, answer in answers.items() if isinstance(answer, ClusterError)}
    if failures and not replies:
        raise NodeFailures("read the shared state", failures)
    return lock.newest(replies)


def on_hosts(session: Session) -> Record | None:
    """The record of a cluster of that name on the hosts of the session's specification.

    Only host keys that the user knows are accepted.  Raises NodeFailures if no host responds.
    """
    record = on_machines(session, own_hosts(session.provider).trusted_nodes())
    return record if record and spec_of(record).name == session.spec.name else None


def on_this_host(name: str, cluster_id: str = "") -> Record | None:
    """The record of the local cluster of that name.  Raises UsageError if there are several."""
    ids = [known for known in local.cluster_ids(name) if cluster_id in ("", known)]
    if len(ids) > 1:
        text = (
            f"{len(ids)} clusters on this host are named {name!r} ({', '.join(ids)}). Choose one: fab"
            f" cluster.adopt {name} {named('id')}=ID"
        )
        raise UsageError(Problem("", "id", text))
    if not ids:
        return None
    outputs = local.run_on_machines(ids[0], lock.read_script())
    if record := lock.newest(lock.parse(output) for output in outputs):
        return record
    raise ClusterError(
        f"the cluster {ids[0]} is on this host, but no running machine of it has its specification. With"
        f" the state directory that created it: fab up {name}; or, to remove it: fab local.purge {ids[0]}"
    )


def install(session: Session, record: Record) -> Session:
    """Make this home a replica of the record; the session has this computer's paths of keys."""
    spec = spec_of(record)
    replace_home(session, Replica(session.store, spec.provider), record)
    session = session.reopen(session.store.spec())
    if not changes.active():
        archives.download_missing(session)
    return session


def replace_home(session: Session, replica: Replica, record: Record) -> None:
    """Install a record.  Files that no machine has ever received may be the only copy, so they are kept."""
    if folder := replica.keep_unshared():
        session.report.warn(
            f"the cluster's files replace the files on this computer, which are now in {folder}"
        )
    replica.install(record, session.spec)


def recovered(spec: ClusterSpec) -> list[str]:
    """What a home has got with a record, beside the specification."""
    parts = ["its keys and corosync.conf"]
    parts += [f"the database {database.id}" for database in spec.databases]
    parts += [f"the {volume.subject}" for volume in spec.volumes]
    parts += [f"the Redis {redis.id}" for redis in spec.redis]
    return parts + [f"the service {service.id}" for service in spec.services]
