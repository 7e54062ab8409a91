"""The cluster's lock: flock(2) on each machine that responds, held by a script while its caller lives."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from ..adhoc.membership import HOME
from ..errors import Busy, ClusterError, StoreError
from ..printable import printable_line
from ..spec.node import Node
from ..templates import Script, script
from .record import Record, decode

# Within a folder that the release of an existing host removes.
FOLDER: Final = "/etc/sirikata-cluster/shared"
# Seconds between two signs of life, and without one until the lock expires.
HEARTBEAT: Final = 5.0
EXPIRY: Final = 40
# Seconds between two looks of a deployment for a rollback that wants to take over.
LISTENING: Final = 0.7


@dataclass(frozen=True, kw_only=True)
class Scope:
    """The part of a cluster that a command changes.

    application   the only one whose services it deploys; empty: it may change any, and never steps aside
    is_exclusive  whether it also changes what applications share, and so waits for all their deployments
    takes_over    whether it stops a deployment of that application, instead of waiting for it
    resumes       whether it is the deployment of that application, and returns from standing aside
    """

    application: str = ""
    is_exclusive: bool = True
    takes_over: bool = False
    resumes: bool = False

    def variables(self) -> dict[str, str]:
        """The variables of templates/team/deployments.sh."""
        return {
            "awaited": "*" if self.is_exclusive else self.application,
            "resumed": self.application if self.resumes else "",
        }


WHOLE: Final = Scope()
# `postgresql.restore --into` steps aside as a deployment does, under a name that no application can have.
DATABASE_COPY: Final = Scope(application="database.copy", is_exclusive=False)


@dataclass(frozen=True, kw_only=True)
class Reply:
    """What a machine says about the lock and its record.

    locked    whether the caller has the lock there now
    holder    who else has it; None: nobody
    is_aside  whether that holder is a deployment that has stepped aside
    others    the applications whose deployments stand aside, and need not be waited for
    revision  that of its record; 0: it has none
    record    that record, if it is newer than the caller's and not damaged
    """

    locked: bool = False
    holder: str | None = None
    is_aside: bool = False
    others: tuple[str, ...] = ()
    revision: int = 0
    record: Record | None = None


def lock_script(
    cluster_id: str, node: Node, *, home: str, holder: str, revision: int, scope: Scope = WHOLE
) -> Script:
    """Takes and holds the lock on a machine; parse() reads the first line of its output."""
    return script(
        "team/deployments.sh",
        "team/lock.sh",
        folder=FOLDER,
        cluster=cluster_id,
        marker=f"{HOME}/cluster" if node.imported else "",
        home=home,
        holder=holder,
        revision=revision,
        seconds=EXPIRY,
        application=scope.application,
        takes_over="yes" if scope.takes_over else "",
        **scope.variables(),
    )


def read_script(*, home: str = "", revision: int = 0, scope: Scope = WHOLE) -> Script:
    """Reads a record that is newer than that revision; without `home`, also while the lock is held."""
    parts = ("team/deployments.sh", "team/read.sh")
    return script(*parts, folder=FOLDER, home=home, revision=revision, **scope.variables())


def ask_to_stop_script(application: str, holder: str) -> Script:
    """Asks the deployment of an application to stop, if one runs, so that the `holder` can take over."""
    return script("team/ask-to-stop.sh", folder=FOLDER, application=application, holder=holder)


def parse(line: str) -> Reply:
    """The reply in the output of these scripts; an empty one if there is none."""
    word, _, rest = line.strip().partition(" ")
    if word in ("busy", "aside"):
        return Reply(holder=printable_line(rest) or "another computer", is_aside=word == "aside")
    state, _, text = rest.partition(" ")
    number, *others = state.split(",")
    if word not in ("locked", "free") or not number.isdecimal():
        return Reply()
    record = decode(int(number), text) if text else None
    return Reply(locked=word == "locked", others=tuple(others), revision=int(number), record=record)


def replies_among(answers: Iterable[Reply | ClusterError]) -> list[Reply]:
    """The replies of the machines that respond.  Raises StoreError if one has a record of a newer format."""
    replies = []
    for answer in answers:
        if isinstance(answer, StoreError):
            raise answer
        if isinstance(answer, Reply):
            replies.append(answer)
    return replies


def newest(replies: Iterable[Reply]) -> Record | None:
    """The record with the highest revision."""
    records = [reply.record for reply in replies if reply.record]
    return max(records, key=lambda record: record.revision, default=None)


def require_free(name: str, replies: Iterable[Reply]) -> None:
    """Raise Busy if a machine of that cluster has named a holder."""
    for reply in replies:
        if reply.holder:
            raise Busy(
                f"the cluster {name!r} is being changed by {reply.holder}. Run this again when that has"
                " finished; or let it wait: export SIRIKATA_CLUSTER_LOCK_WAIT=SECONDS. If the holder has"
                f" died, its lock expires within {EXPIRY} s",
                reply.holder,
            )
