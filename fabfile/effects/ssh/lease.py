"""A command's hold on the cluster's lock: a lease on each machine, which also carries the home's changes."""

import threading
import time
from collections.abc import Callable
from contextlib import suppress

from ...core.errors import ClusterError, StoreError
from ...core.printable import printable_line
from ...core.spec.node import Node
from ...core.team import lock, record
from ...core.team.lock import Reply, Scope
from ...core.team.record import Record
from ..store.replica import Replica
from ..waiting import wait_until
from .channel import Conversation
from .fan_out import PATIENCE
from .runner import Remote

_TIMEOUT = 20.0  # seconds for a machine to answer
_AGAIN = "This command has stopped: run it again"


class _Lease:
    """The lock on one machine.  A thread of its own feeds it, so that a frozen machine delays nobody.

    revision  that of the machine's record
    others    the applications whose deployments stood aside there when it was taken
    refused   whether the machine could not save a record
    is_aside  whether it holds only the lock of the application
    waiting   the rollback of another application that waits for the lock there; empty: none
    """

    def __init__(self, conversation: Conversation, revision: int, others: tuple[str, ...]) -> None:
        self.conversation = conversation
        self.revision = revision
        self.others = others
        self.refused = False
        self.is_aside = False
        self.waiting = ""
        self.wake = threading.Event()
        self._fed = time.time()

    @property
    def is_held(self) -> bool:
        # The wall clock also counts the time for which this computer was suspended.
        return self.conversation.is_open and time.time() - self._fed < lock.EXPIRY

    def feed(self, latest: Record | None) -> bool:
        """Send a record that the machine lacks, or else a sign of life.  Returns whether it saved one."""
        self._fed = time.time()
        if latest is None or latest.revision <= self.revision:
            self.conversation.send(b"\n")
            return False
        content = record.encode(latest)
        self.conversation.send(f"{latest.revision} {len(content)}\n".encode() + content)
        if self.conversation.read_line() != "saved":
            self.refused = True
            raise ConnectionError("the shared state was not saved")
        self.revision = latest.revision
        return True

    def ask(self, request: str) -> str:
        """Send a line of templates/team/lock.sh, and return its answer."""
        self.conversation.send(f"{request}\n".encode())
        return self.conversation.read_line()


class Leases:
    """The leases of one command.  Every method may be called from any thread.

    newest      the newest record of another home that any machine has shown, also after a late answer
    failure     why the command must stop: a machine has revealed another home's work after start()
    stopped_by  the rollback that has asked to take over, while listen() was on
    is_aside    whether they hold only the lock of the application, and leave the home alone
    """

    def __init__(self, replica: Replica, cluster_id: str, holder: str, scope: Scope) -> None:
        self.newest: Record | None = None
        self.failure = ""
        self.stopped_by = ""
        self.is_aside = False
        self._scope = scope
        self._is_listening = False
        self._stop_work: Callable[[], object] = lambda: None
        self._replica = replica
        self._cluster_id = cluster_id
        self._holder = holder
        self._leases: dict[str, _Lease] = {}
        self._latest: Record | None = None
        self._highest = 0
        self._base = replica.position.revision
        self._own = set(replica.position.sent)
        self._sharing = False
        self._closed = False
        self._changed = threading.Condition()

    def take(self, remote: Remote, node: Node) -> Reply:
        """Take the lock on a machine, unless this command has it.  Raises NodeError."""
        with self._changed:
            lease = self._leases.get(node.id)
            if lease and lease.is_held:
                return Reply(locked=True, revision=lease.revision, others=lease.others)

        known = self._base
        script = lock.lock_script(
            self._cluster_id,
            node,
            home=self._replica.home,
            holder=self._holder,
            revision=known,
            scope=self._scope,
        )
        conversation, line = remote.converse(node, script, timeout=_TIMEOUT)
        reply = lock.parse(line)
        with self._changed:
            self._highest = max(self._highest, reply.revision)
            self._note(reply)
            if not reply.locked or self._closed:
                conversation.close()
                return reply
            if lease:
                lease.conversation.close()
            # A damaged record does not count.
            is_damaged = reply.revision > known and reply.record is None
            revision = 0 if is_damaged else reply.revision
            lease = self._leases[node.id] = _Lease(conversation, revision, reply.others)
        threading.Thread(target=self._keep, args=(lease,), daemon=True).start()
        return reply

    def _note(self, reply: Reply) -> None:
        news = reply.record
        if news and (news.revision <= self._base or news.revision in self._own):
            news = None
        if news and (self.newest is None or news.revision > self.newest.revision):
            self.newest = news
        if self._sharing and news:
            self.failure = f"{news.author} has changed the cluster meanwhile. {_AGAIN}"

    def start(self) -> bool:
        """From now on, send the files of the home whenever they change.

        Returns False, and does nothing, while the home lacks the `newest` record.
        """
        with self._changed:
            if self.newest and self._replica.is_foreign(self.newest):
                return False
            self._base = self._replica.position.revision
            self._sharing = True
            self._latest = None
            self.newest = None
            self.failure = ""
            self._snapshot()
        return True

    def guard(self, remote: Remote, node: Node) -> None:
        """Before a change of a machine: lock it, and share the home.  Raises ClusterError."""
        replies: list[Reply] = []

        def is_free() -> bool:
            replies.append(self.take(remote, node))
            return not replies[-1].holder

        # A command that waits for the lock may have that of a machine that has just booted, for a moment.
        if not self.failure and not wait_until(is_free, timeout=_TIMEOUT):
            self.failure = f"{replies[-1].holder} is changing the cluster, too. {_AGAIN}"
        if self.failure:
            raise StoreError(self.failure)
        with self._changed:
            self._snapshot()

    def _snapshot(self) -> Record | None:
        """The record of the home as it is now, which all leases then send; None if it must not be shared."""
        if not self._sharing or self.is_aside or self.failure or self._closed or not self._leases:
            return None
        files = self._replica.read()
        if record.SPEC not in files or record.KEY not in files:
            return None
        if self._latest is not None and files == self._latest.files:
            return self._latest

        position = self._replica.position
        is_shared = record.digest(files) == position.digest and self._highest <= position.revision
        if self._latest is None and is_shared:
            revision = position.revision
        else:
            revision = self._highest = self._replica.next_revision(self._highest)
            self._own.add(revision)
        self._latest = Record(revision=revision, author=self._holder, files=files)
        for lease in self._leases.values():
            lease.wake.set()
        return self._latest

    def _keep(self, lease: _Lease) -> None:
        try:
            while lease.is_held:
                lease.wake.clear()
                latest = None
                # A home that cannot be written makes the command fail where it matters.
                with self._changed, suppress(ClusterError):
                    latest = self._snapshot()
                if lease.feed(latest) and latest:
                    self._confirm(latest)
                if self.is_aside and not lease.is_aside:
                    lease.is_aside = lease.ask("aside") == "aside"
                    with self._changed:
                        self._changed.notify_all()
                is_listening = self._is_listening or self.is_aside
                if is_listening and (rollback := lease.ask("stop?")):
                    self._give_way(printable_line(rollback))
                lease.waiting = printable_line(lease.ask("yield?")) if is_listening else ""
                lease.wake.wait(lock.LISTENING if is_listening else lock.HEARTBEAT)
        except ConnectionError:
            pass  # guard() takes the lock again before the next change of this machine
        finally:
            lease.conversation.close()
            with self._changed:
                self._changed.notify_all()

    def _confirm(self, saved: Record) -> None:
        with self._changed, suppress(ClusterError):
            self._changed.notify_all()
            if not (self._closed or self.is_aside):
                self._replica.confirm(saved)

    @property
    def is_held(self) -> bool:
        with self._changed:
            return any(lease.is_held for lease in self._leases.values())

    @property
    def waiting(self) -> str:
        """The rollback of another application that waits for the lock, while listen() is on; else empty."""
        with self._changed:
            return max((lease.waiting for lease in self._leases.values() if lease.is_held), default="")

    def listen(self, is_on: bool) -> None:
        """Say whether a rollback may ask this command to stop."""
        with self._changed:
            self._is_listening = is_on
            for lease in self._leases.values():
                lease.wake.set()

    def step_aside(self, stop_work: Callable[[], object]) -> bool:
        """Share the home, and exchange the lock for that of the application.  Returns False if they cannot.

        If a rollback asks for it, they call `stop_work`, and give up that lock, too.
        """
        if self.failure or self.stopped_by or not self.is_held or not self.flush():
            return False
        with self._changed:
            self.is_aside = True
            self._stop_work = stop_work
            leases = list(self._leases.values())
            for lease in leases:
                lease.wake.set()
            self._changed.wait_for(lambda: any(lease.is_aside for lease in leases), _TIMEOUT)
            self._changed.wait_for(
                lambda: all(lease.is_aside or not lease.is_held for lease in leases), PATIENCE
            )
        return True

    def _give_way(self, rollback: str) -> None:
        with self._changed:
            is_first = not self.stopped_by
            self.stopped_by = rollback
        # With the whole lock, the command first has to end: it may be changing the CIB.
        if is_first and self.is_aside:
            with suppress(ClusterError):
                self._stop_work()
            self.release()

    def flush(self) -> bool:
        """Wait until the machines have the files of the home.  Returns False if they could not save them."""
        with self._changed:
            latest = self._snapshot()
            if latest is None:
                return True
            leases = list(self._leases.values())

            def is_saved() -> bool:
                return self._replica.position.revision >= latest.revision

            def is_settled() -> bool:
                return all(lease.revision >= latest.revision or not lease.is_held for lease in leases)

            self._changed.wait_for(lambda: is_saved() or is_settled(), _TIMEOUT)
            self._changed.wait_for(is_settled, PATIENCE)
            if any(lease.revision >= latest.revision for lease in leases):
                self._replica.confirm(latest)
                return True
            return not any(lease.is_held or lease.refused for lease in leases)

    def release(self, *, for_good: bool = True) -> None:
        """Give up the lock on all machines; `for_good`: also on those that answer later."""
        with self._changed:
            self._closed = for_good
            leases = list(self._leases.values())
            self._leases.clear()
        for lease in leases:
            lease.conversation.close()
            lease.wake.set()
