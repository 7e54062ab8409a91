"""Whether the new processes of a service start, and stay up for its `min_uptime`."""

from collections.abc import Collection
from dataclasses import dataclass, field

from ..errors import ClusterError
from ..pacemaker.reasons import ENDED
from ..spec import copies
from ..spec.service import Service, is_single
from .rolling import Activity, Start


class DidNotStayUp(ClusterError):
    """A service has failed with its new settings; `node`: where, or empty if it did not start anywhere."""

    def __init__(self, service: Service, node: str, reason: str) -> None:
        super().__init__(reason)
        self.service = service
        self.node = node


@dataclass
class Watch:
    """The processes that a service has started on the `watched` nodes since a switch `began`.

    former    the starts that those nodes had before they got the new settings
    unproven  when each start was first seen that has not lasted long enough yet, in seconds
    proven    those that have
    """

    target: Service
    began: Activity
    watched: set[str] = field(default_factory=set)
    former: set[Start] = field(default_factory=set)
    unproven: dict[Start, float] = field(default_factory=dict)
    proven: set[Start] = field(default_factory=set)

    def add(self, nodes: Collection[str], before: Activity) -> None:
        """Watch what those nodes start from now on."""
        self.former |= {start for start in before.starts if start.node in set(nodes) - self.watched}
        self.watched.update(nodes)

    def look(self, now: Activity, seconds: float) -> None:
        """Note the state at that time.  Raises DidNotStayUp.  The starts on lost nodes no longer count."""
        for failure in now.failures - self.began.failures:
            if failure.node in self.watched:
                reason = "it exited" if failure.operation == ENDED else failure.reason
                raise DidNotStayUp(self.target, failure.node, reason)

        for start in now.starts - self.former - self.proven:
            if start.node in self.watched:
                self.unproven.setdefault(start, seconds)
        for start, first_seen in list(self.unproven.items()):
            if start.node not in now.status.online:
                del self.unproven[start]
            elif start not in now.starts:
                raise DidNotStayUp(self.target, start.node, "it exited")
            elif seconds - first_seen >= self.target.min_uptime:
                self.proven.add(start)
                del self.unproven[start]

    def has_restarted(self, nodes: Collection[str], before: Activity, now: Activity) -> bool:
        """Whether the copies of those nodes have successors, and the very first one has stayed up.

        So a broken release never reaches a second node.  Later copies are watched while the next restart.
        """
        online = set(nodes).intersection(now.status.online)
        replaced = {start for start in before.starts if start.node in online}
        new = now.starts - before.starts
        if self.unproven and not self.proven:
            return False
        if is_single(self.target) or not before.starts:
            return any(start.node in online for start in new)
        if copies.number(self.target):  # a successor may start on another node
            is_calm = replaced.isdisjoint(now.starts) and self.watched.isdisjoint(now.in_progress)
            return is_calm and len(new) >= len(replaced)
        return online <= {start.node for start in new}
