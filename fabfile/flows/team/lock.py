"""Lock a cluster on its machines for a change, and keep the home in step with their record.

The lock needs every machine that responds, but no majority: a cluster without quorum can be repaired.
"""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial

from ...core.errors import ClusterError, StoreError
from ...core.look import Question
from ...core.spec.application import CLUSTER
from ...core.spec.node import Node
from ...core.team import lock
from ...core.team.lock import Reply, Scope
from ...core.team.record import Record
from ...effects import changes, host
from ...effects.providers.base import Hypervisor
from ...effects.ssh.known_hosts import KnownHost, set_key
from ...effects.ssh.lease import Leases
from ...effects.ssh.runner import Remote
from ...effects.store.replica import Replica
from ...effects.waiting import wait_until
from ..releases import archives
from ..session import Session
from . import discovery

# Seconds in which a competitor gives up its part of the lock, or a command that has just ended all of it.
_TIE_TIMEOUT = 3.0
_TIMEOUT = 20.0  # seconds for a machine to print its record


def holder(task: str, scope: Scope) -> str:
    """Describe this command for those that have to wait for it."""
    is_of_application = scope.application not in ("", CLUSTER, lock.DATABASE_COPY.application)
    doing = f"{task} of {scope.application}" if is_of_application else task
    return f"{host.process_description()} ({doing}, {datetime.now(UTC):%Y-%m-%d %H:%M:%S} UTC)"


@contextmanager
def held(session: Session, holder: str, scope: Scope) -> Iterator[tuple[Session, Leases | None]]:
    """Hold the lock; the session has the changes of all colleagues.  A dry run only reads the record.

    Leases that have stepped aside outlast the block.  Raises Busy.
    """
    replica = Replica(session.store, session.spec.provider)
    if changes.active():
        replies = _require_free(session, _look(session, replica, home=replica.home, scope=scope))
        yield _update(session, replica, lock.newest(replies or _rediscover(session, replica))), None
        return

    leases = Leases(replica, session.spec.id, holder, scope)
    try:
        session = _acquire(session, replica, leases)
        try:
            archives.download_missing(session)
            yield session, leases
        except Exception:
            _finish(session, replica, leases)
            raise
        _finish(session, replica, leases)
    finally:
        if not leases.is_aside:
            leases.release()


def ask_to_stop(session: Session, application: str, holder: str) -> None:
    """Ask the deployment of an application to stop, on each machine that responds.  It needs no lock."""
    script = lock.ask_to_stop_script(application, holder)
    remote = session.remote.unguarded()
    remote.ask(_targets(session), lambda node: remote.sudo(node, script, timeout=_TIMEOUT))


def shared_files(session: Session) -> dict[str, bytes]:
    """Read the files of the home that belong to the record."""
    return Replica(session.store, session.spec.provider).read()


def latest(session: Session) -> Session:
    """In a dry run: the session with the changes of all colleagues, also of one who holds the lock."""
    replica = Replica(session.store, session.spec.provider)
    replies = _look(session, replica) or _rediscover(session, replica)
    return _update(session, replica, lock.newest(replies))


def _acquire(session: Session, replica: Replica, leases: Leases) -> Session:
    """Take the lock, and update the home.  Returns a session with its specification."""
    replies = _require_free(session, _take(session, leases))
    if not replies and (record := lock.newest(_rediscover(session, replica))):
        session = _update(session, replica, record)
        _require_free(session, _take(session, leases))
    while not leases.start():
        session = _update(session, replica, leases.newest)
        # The colleague may have added or replaced machines.
        _require_free(session, _take(session, leases))
    return session


def _targets(session: Session) -> list[Node]:
    """The running machines whose host keys are known."""
    keyed = session.store.state().keyed
    if not keyed:
        return []
    try:
        return [node for node in session.machines() if node.running and node.id in keyed]
    except ClusterError:  # the command reports it, if it needs the machines
        return []


def _take(session: Session, leases: Leases) -> list[Reply]:
    """Take the lock on all machines that respond, or on none.  Returns their replies."""
    nodes = _targets(session)
    replies: list[Reply] = []

    def is_decided() -> bool:
        answers = session.remote.ask(nodes, partial(leases.take, session.remote))
        replies[:] = lock.replies_among(answers.values())
        if not any(reply.holder for reply in replies):
            return True
        if any(reply.is_aside for reply in replies):
            leases.release(for_good=False)
            return True
        # Of two commands that start together, the one with the first machine wins.
        if not replies[0].locked:
            leases.release(for_good=False)
        return False

    if nodes and not wait_until(is_decided, timeout=_TIE_TIMEOUT, longest=1.0):
        leases.release(for_good=False)
    return replies


def _look(session: Session, replica: Replica, home: str = "", scope: Scope = lock.WHOLE) -> list[Reply]:
    """The machines' records; with `home`, the holder instead, if another home has the lock."""
    script = lock.read_script(home=home, revision=replica.position.revision, scope=scope)
    question = Question(script, lambda result: lock.parse(result.out))
    nodes = _targets(session)
    if not nodes:
        return []
    return lock.replies_among(session.ask(nodes, question).values())


def _rediscover(session: Session, replica: Replica) -> list[Reply]:
    """The records on machines whose host keys this home lacks: a colleague may have replaced all it knew."""
    provider = session.provider
    if not replica.position.revision or not isinstance(provider, Hypervisor):
        return []
    script = lock.read_script(revision=replica.position.revision)

    with suppress(ClusterError), session.store.scratch() as scratch:
        known_hosts = scratch / "known_hosts"
        nodes = [node for node in session.members() if node.running]
        shown = session.remote.ask(nodes, provider.host_keys)
        unknown = []
        for node in nodes:
            keys = shown[node.name]
            known = KnownHost([session.store.known_hosts], node.host_pattern).keys
            if isinstance(keys, list) and keys and set(keys).isdisjoint(known):
                unknown.append(node)
                for key in keys:
                    set_key(known_hosts, node.host_pattern, key)

        remote = Remote(replace(session.remote.access, known_hosts=known_hosts))
        outputs = remote.ask(unknown, lambda node: remote.look(node, [script], timeout=_TIMEOUT)[0].out)
        for node in unknown:
            remote.forget(node)
        return [lock.parse(output) for output in outputs.values() if isinstance(output, str)]
    return []


def _require_free(session: Session, replies: list[Reply]) -> list[Reply]:
    """Raise Busy if a reply names a holder.  Else note the deployments that stand aside."""
    lock.require_free(session.spec.name, replies)
    session.turn.others = {application for reply in replies for application in reply.others}
    return replies


def _update(session: Session, replica: Replica, record: Record | None) -> Session:
    """Install a record if it has changes of a colleague.  Returns a session with the specification."""
    if record is None or not replica.is_foreign(record):
        return session
    _install(session, replica, record)
    return session.reopen(session.store.spec())


def _install(session: Session, replica: Replica, record: Record) -> None:
    discovery.replace_home(session, replica, record)
    session.report.note(f"{session.spec.name}: fetched the changes of {record.author}")


def _finish(session: Session, replica: Replica, leases: Leases) -> None:
    """Leave the final state of the home on the machines.  Raises StoreError if the command had to stop."""
    if leases.failure:
        stopped = StoreError(leases.failure)
        # Machines may have this command's record by now, so the colleague's needs a higher revision.
        if leases.newest:
            _install(session, replica, leases.newest)
            leases.start()
            leases.flush()
        raise stopped

    is_saved = False
    with suppress(ClusterError):
        is_saved = leases.flush()
    if not is_saved:
        name = session.spec.name
        session.fall_short(
            f"no machine has saved this change for other operators; a disk may be full. To try again: fab up"
            f" {name}"
        )
