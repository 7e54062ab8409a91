"""Whether services work with a new version of Sirikata.  Pacemaker itself repeats their starts for ever."""

from collections.abc import Collection

from ..pacemaker.reasons import ENDED
from ..pacemaker.status import ClusterStatus, Failure

# OCF_ERR_INSTALLED: the node refuses the start, and the service may run on another one.
_NOT_INSTALLED = "5"


class Trial:
    """The failures of some services from now on.  `known`: the failures from before."""

    def __init__(self, ids: Collection[str], known: Collection[Failure]) -> None:
        self._ids = ids
        self._known = set(known)
        self._verdict: Failure | None = None
        self.crashes: list[Failure] = []

    def verdict(self, status: ClusterStatus) -> Failure | None:
        """The failure that condemns the version: a failed start, or the second crash of one service.

        A server may crash once when its peer restarts.
        """
        for failure in status.failures:
            if self._verdict or failure in self._known or failure.resource not in self._ids:
                continue
            self._known.add(failure)
            if failure.operation == "start" and failure.exit_code != _NOT_INSTALLED:
                self._verdict = failure
            elif failure.operation == ENDED:
                if any(crash.resource == failure.resource for crash in self.crashes):
                    self._verdict = failure
                self.crashes.append(failure)
        return self._verdict
