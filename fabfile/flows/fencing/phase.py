"""The phase of fencing: it is on, with the provider's devices, unless it is unwanted or impossible."""

from dataclasses import dataclass
from functools import partial

from ...core.fencing import configuration, unfenced
from ...core.fencing.configuration import Configured
from ...core.fencing.device import Fencing
from ...core.pacemaker.status import ClusterStatus
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ..facts import pacemaker
from ..phase import Operation, Phase
from ..session import Session
from . import setup


@dataclass(frozen=True)
class Facts:
    """The fencing in Pacemaker's configuration, the provider's devices, and the cluster's status."""

    configured: Configured
    offered: Fencing
    status: ClusterStatus | None = None


def gather(session: Session) -> Facts:
    nodes = session.running()
    configured = configuration.configured(pacemaker.cib(session, nodes))
    if configured.others or not session.spec.fencing:
        return Facts(configured, Fencing())
    return Facts(configured, setup.offered(session), pacemaker.look(session, nodes).found)


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    configured = facts.configured
    if configured.others:
        return []  # another tool manages fencing
    if not spec.fencing:
        steps = [Step(spec.name, "disable fencing")] if configured.enabled else []
        return [Operation(steps, partial(setup.disable, configured=configured))]
    if facts.offered.problems:
        return []  # the specification names no devices: see warnings()

    if configuration.has(configured, facts.offered, spec.node_names):
        broken = _broken(facts.status) if facts.status else []
        steps = [Step(device, "test the fence device, and start it") for device in broken]
    else:
        steps = [Step(spec.name, "enable fencing")]
    return [Operation(steps, partial(setup.enable, configured=configured))]


def _broken(status: ClusterStatus) -> list[str]:
    """The ids of the devices that have failed, or have not started although the user holds nothing back."""
    if status.maintenance or status.halted or any(node.idle for node in status.nodes):
        return [device.id for device in status.devices if device.failed]
    return [device.id for device in status.devices if device.id not in status.working]


def warnings(spec: ClusterSpec, facts: Facts) -> list[str]:
    return setup.warnings(spec, facts.configured, facts.offered.problems)


def shortfalls(spec: ClusterSpec, facts: Facts) -> list[str]:
    """The saved services that need fencing.  New ones are refused."""
    if facts.configured.enabled:
        return []
    return [str(problem) for problem in unfenced.problems(spec, spec.services)]


PHASE = Phase(
    questions=pacemaker.questions, gather=gather, plan=plan, warnings=warnings, shortfalls=shortfalls
)
