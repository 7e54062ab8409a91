"""Check a cluster for everything that raises an alert, as it is now and without any grace period."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ..core.alerts import monitor
from ..core.alerts.monitor import Monitor
from ..core.errors import ClusterError
from ..core.spec.cluster import ClusterSpec
from ..node.shared.messages import Danger
from .backups import secrets
from .session import Session
from .status import Status

_HELD = ("standby", "maintenance")
# The kinds of dangers that the status has, too.
_IN_THE_STATUS = (
    *("agent", "proxy", "certificate", "dns", "job", "redis", "memory", "persistence"),
    *("mount", "replica", "healing", "split-brain", "volume-space", "volume-backup", "updates"),
    *("volume-lock", "sqlite", "suspended", "link"),
)


@dataclass(frozen=True)
class Checked:
    """The status of a cluster, and its problems; none if all is well."""

    status: Status
    problems: list[str]


def check(session: Session, status: Status) -> Checked:
    """Add the nodes' own checks to a status."""
    spec = session.spec
    nodes = [] if session.key_problem() else [node for node in session.members() if node.running]
    monitors = {}
    for name, answer in session.ask(nodes, monitor.question()).items():
        if isinstance(answer, Monitor):  # the status names the others
            monitors[name] = answer
    equipped = [node for node in nodes if node.name in monitors and monitors[node.name].installed]
    # The checks of a primary take longer than those of the others, above all when something hangs.
    dangers = session.patient().ask(equipped, monitor.DANGERS)

    active = [node.name for node in status.nodes if node.member == "online"]
    problems = status_problems(spec, status)
    problems += danger_problems(spec, dangers, active)
    problems += monitor_problems(spec, monitors)
    problems += secrets.problems(session) if nodes else []
    return Checked(status, list(dict.fromkeys(problems)))


def status_problems(spec: ClusterSpec, status: Status) -> list[str]:
    """The problems of a status, without what the user has asked for: standby or maintenance."""
    chosen = {f"{node.name} is in {node.member}" for node in status.nodes if node.member in _HELD}
    found = [*status.missing, *status.failures, *status.problems]
    return [problem for problem in found if problem not in chosen]


def danger_problems(
    spec: ClusterSpec, dangers: Mapping[str, list[Danger] | ClusterError], active: Collection[str]
) -> list[str]:
    """The dangers that the nodes find; only `active` nodes are expected to have a standby."""
    problems = []
    failing = {}  # every node reports a service that fails
    for name, answer in dangers.items():
        if isinstance(answer, ClusterError):
            problems.append(f"the disks and databases of {name} cannot be checked: {answer}")
            continue
        for danger in answer:
            if danger.kind in ("disk", "out-of-disk", "out-of-memory", "low-memory", "hourly-backup"):
                problems.append(danger.text)
            elif danger.kind in _IN_THE_STATUS:
                continue
            elif danger.kind == "redis-failover":
                continue  # it is over
            elif danger.kind == "errors":
                command = f"fab service.logs {spec.name} {danger.subject} --status=5xx"
                failing[danger.subject] = f"{danger.text}. To list them: {command}"
            elif danger.kind == "master":
                problems.append(f"{danger.text}. If it has stopped, start it: fab up {spec.name}")
            elif danger.kind != "standby" or danger.node in active:
                database = danger.subject.split()[0]
                problems.append(f"{danger.text}. To see why: fab postgresql.status {spec.name} {database}")
    return [*problems, *failing.values()]


def monitor_problems(spec: ClusterSpec, monitors: Mapping[str, Monitor]) -> list[str]:
    """Why the next incident might not reach the receivers."""
    problems = []
    for name, found in monitors.items():
        if not found.running:
            problems.append(f"the monitor of {name} does not run. To start it: fab up {spec.name}")
    for receiver, error in monitor.latest(monitors).errors.items():
        problems.append(
            f"{receiver} does not get all messages: {error}. To try it: fab alerts.test {spec.name}"
        )
    return problems
