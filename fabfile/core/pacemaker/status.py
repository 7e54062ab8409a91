"""The status of the cluster, as this host asks a node for it.  crm_mon.py reads the answer."""

from collections.abc import Sequence
from functools import lru_cache

from ...node.shared import crm_mon
from ...node.shared.crm_mon import ROLL as ROLL
from ...node.shared.crm_mon import RUNNING as RUNNING
from ...node.shared.crm_mon import Ban as Ban
from ...node.shared.crm_mon import ClusterStatus as ClusterStatus
from ...node.shared.crm_mon import FailCount as FailCount
from ...node.shared.crm_mon import Failure as Failure
from ...node.shared.crm_mon import FenceEvent as FenceEvent
from ...node.shared.crm_mon import MemberState as MemberState
from ...node.shared.crm_mon import ResourceState as ResourceState
from ...node.shared.crm_mon import Unready as Unready
from ...node.shared.crm_mon import events as events
from ..errors import ClusterError
from ..result import Result

# Without Pacemaker it fails, but still prints XML with the reason; parse_status() reads either.
STATUS_COMMAND = "TZ=UTC0 crm_mon --output-as=xml"
# Its XML has the whole history of fencing.  The members keep that in memory: it is lost when all restart.
HISTORY_COMMAND = f"{STATUS_COMMAND} --fence-history=3"

# crm_mon's exit code if Pacemaker does not run (CRM_EX_DISCONNECT), and a shell's if it is not installed.
_DISCONNECTED, _NO_PROGRAM = 102, 127


class NotRunning(ClusterError):
    """Pacemaker does not run there, or is not installed: there is no status."""


def status_of(done: Result) -> ClusterStatus:
    """The status that STATUS_COMMAND printed.  Raises NotRunning, or ClusterError with its message."""
    if done.exit == _NO_PROGRAM:
        raise NotRunning("has no Pacemaker yet")
    if done.exit == _DISCONNECTED:
        raise NotRunning("Pacemaker does not run")
    return parse_status(done.out)


@lru_cache(maxsize=64)  # each phase of a command reads the same answers
def parse_status(xml: str) -> ClusterStatus:
    """The output of crm_mon.  Raises ClusterError with its message if there is no status."""
    try:
        return crm_mon.parse(xml)
    except crm_mon.NoStatus as error:
        raise ClusterError(str(error)) from error


def latest(found: Sequence[FenceEvent], node: str) -> FenceEvent | None:
    """The last attempt to fence that node, or None."""
    return next((event for event in found if event.target == node), None)
