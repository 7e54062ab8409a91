"""The cluster's lock: flock(2) on each machine that responds, held by a script while its caller lives."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from ..adhoc.membership import HOME
from ..errors import ClusterError, StoreError
from ..printable import printable_line
from ..spec.node import Node
from ..templates import Script, script
from .record import Record, decode

# Within a folder that the release of an existing host removes.
FOLDER: Final = "/etc/sirikata-cluster/shared"
# Seconds between two signs of life, and without one until the lock expires.
HEARTBEAT: Final = 5.0
EXPIRY: Final = 40


@dataclass(frozen=True, kw_only=True)
class Reply:
    """What a machine says about the lock and its record.

    locked    whether the caller has the lock there now
    holder    who else has it; None: nobody
    revision  that of its record; 0: it has none
    record    that record, if it is newer than the caller's and not damaged
    """

    locked: bool = False
    holder: str | None = None
    revision: int = 0
    record: Record | None = None


def lock_script(cluster_id: str, node: Node, *, home: str, holder: str, revision: int) -> Script:
    """Takes and holds the lock on a machine; parse() reads the first line of its output."""
    return script(
        "team/lock.sh",
        folder=FOLDER,
        cluster=cluster_id,
        marker=f"{HOME}/cluster" if node.imported else "",
        home=home,
        holder=holder,
        revision=revision,
        seconds=EXPIRY,
    )


def read_script(*, home: str = "", revision: int = 0) -> Script:
    """Reads a record that is newer than that revision; without `home`, also while the lock is held."""
    return script("team/read.sh", folder=FOLDER, home=home, revision=revision)


def parse(line: str) -> Reply:
    """The reply in the output of these scripts; an empty one if there is none."""
    word, _, rest = line.strip().partition(" ")
    if word == "busy":
        return Reply(holder=printable_line(rest) or "another computer")
    number, _, text = rest.partition(" ")
    if word not in ("locked", "free") or not number.isdecimal():
        return Reply()
    record = decode(int(number), text) if text else None
    return Reply(locked=word == "locked", revision=int(number), record=record)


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


def busy_message(name: str, holder: str) -> str:
    return (
        f"the cluster {name!r} is being changed by {holder}. Run this again when that has finished; or let it"
        f" wait: export SIRIKATA_CLUSTER_LOCK_WAIT=SECONDS. If the holder has died, its lock expires within"
        f" {EXPIRY} s"
    )
