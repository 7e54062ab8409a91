"""The phase of votes: all members use the same tie-breaking rule, and the quorum device votes."""

from collections.abc import Mapping
from dataclasses import dataclass

from ...core.corosync.config import outdated
from ...core.corosync.device import DeviceView, described
from ...core.corosync.status import MemberStatus
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ..corosync import distribute
from ..facts import corosync
from ..phase import Operation, Phase
from ..session import Session
from . import device, roll


@dataclass(frozen=True)
class Facts:
    """The stored corosync.conf, Corosync's status by node, and the quorum device if the cluster needs one."""

    conf: str
    statuses: Mapping[str, MemberStatus]
    device: DeviceView | None = None


def gather(session: Session) -> Facts:
    nodes = session.running()
    conf = session.store.text(distribute.CONF) or ""
    return Facts(conf, corosync.known_statuses(session, nodes), corosync.quorum_device(session, nodes))


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    restarts = []
    for name, status in facts.statuses.items():
        if status.active and outdated(facts.conf, tie_breaker=status.tie_breaker):
            action = "restart corosync, whose tie-breaking rule is outdated"
            restarts.append(Step(name, action, effect="restart"))
    operations = [Operation(restarts, roll.restart_outdated_corosync)]

    if facts.device and len(facts.device.voting) != spec.size:
        step = Step(spec.name, f"set up a quorum device {described(spec)}")
        operations.append(Operation([step], device.reconcile_device))
    return operations


PHASE = Phase(questions=corosync.questions, gather=gather, plan=plan)
