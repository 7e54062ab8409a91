"""The rules about the quiet dangers that the nodes report: probing/probes.py."""

from ...shared.messages import Danger
from ..review import Review
from ..state import Incident

# The seconds that each kind has to last.
_GRACE = {
    "disk": 0,
    "low-memory": 60,  # the guard may yet find a culprit
    "master": 180,  # a Puppet server is slow to restart
    "proxy": 30,  # systemd restarts it
    "certificate": 0,
    "dns": 30,  # a request is repeated
    "job": 0,
    "errors": 0,  # they have lasted for minutes
    "connections": 15,  # two checks
    "backup": 120,  # a new repository is empty until its first backup begins
    "standby": 120,  # standbys reconnect after a switchover
    "archive": 120,  # archives are retried
    "etcd": 120,  # a member joins after its node
    "failover": 30,  # an election refuses writes
    "mount": 60,  # it connects after a boot
    "replica": 120,
    "split-brain": 30,
    "volume-lock": 120,  # a roll restarts the service
    "redis": 30,  # an election takes seconds
    "suspended": 60,  # a node may start it
}
# The other kinds are those of a resource: a database, a service or a job.
_OF_A_NODE = (
    "disk",
    "out-of-disk",
    "out-of-memory",
    "low-memory",
    "agent",
    "proxy",
    "mount",
    "volume-space",
    "volume-lock",
    "healing",
    "split-brain",
)
_OF_THE_CLUSTER = (
    *("master", "certificate", "dns", "replica", "volume-backup", "hourly-backup", "updates", "suspended"),
    *("redis", "redis-failover", "memory", "persistence", "sqlite", "link"),
)
_CRITICAL = ("split-brain", "redis", "suspended")
# The seconds for which it has to be gone, longer than the pause between two checks.
_CALM = 30
_RESOLUTIONS = {
    "disk": "the disks of {0} have room again",
    "out-of-disk": "{0} has room for applications again",
    "out-of-memory": "{0} has killed nothing for lack of memory for a minute",
    "low-memory": "the programs of {0} no longer wait for memory",
    "master": "the Puppet master responds again",
    "agent": "the Puppet agent of {0} works again",
    "link": "{0} no longer has a broken link",
    "proxy": "the proxy of {0} responds again",
    "certificate": "{0} has no expiring certificate any more",
    "dns": "the DNS records are updated again",
    "job": "the last run of {0} has succeeded",
    "errors": "{0} no longer keeps answering with errors",
    "connections": "{0} has free connections again",
    "backup": "{0} has a recent backup again",
    "standby": "the standby of {0} on {1} streams again",
    "archive": "{0} archives its WAL again",
    "gap": "the latest writes to {0} can be restored again",
    "etcd": "etcd on {1} works again",
    "failover": "etcd takes writes again, so {0} can fail over",
    "extension": "{1} has all extensions of {0} again",
    "mount": "{0} can use the volumes again",
    "volume-space": "the disk of {0} has room for volumes again",
    "volume-lock": "all replicas know the locks of {0} again",
    "sqlite": "the volume {0} has no SQLite database among plain files any more",
    "healing": "the healing of volumes from {0} is no longer stuck",
    "split-brain": "the replica of volumes on {0} has no split brain any more",
    "replica": "the replica of {0} on {1} is no longer missing",
    "volume-backup": "the volume {0} has a recent backup again",
    "hourly-backup": "the hourly backup works again",
    "redis": "{0} has a primary again",
    "redis-failover": "{0} has had no failover for five minutes",
    "memory": "{0} has free memory again",
    "persistence": "{0} saves its data on {1} again",
    "updates": "no update is overdue any more",
    "suspended": "{0} is no longer stopped by a command",
}


def report(review: Review) -> None:
    """Open and resolve the incidents of dangers."""
    dangers = [danger for node_report in review.reports.values() for danger in node_report.dangers or ()]
    _resolve_earlier_failovers(review, dangers)

    present = set()
    for danger in dangers:
        key = f"{danger.kind} {danger.subject}"
        present.add(key)
        if _counts(review, danger) and review.persists(key, _GRACE.get(danger.kind, 0)):
            severity = "critical" if danger.kind in _CRITICAL else "warning"
            review.announce(danger.kind, danger.subject, severity, danger.text)

    for key, incident in list(review.state.incidents.items()):
        if incident.kind not in _RESOLUTIONS or key in present:
            continue
        names = incident.subject.split()
        known = {*review.status.nodes, *review.status.resources}
        gone = [name for name in names if name not in known]
        if gone and incident.kind not in _OF_THE_CLUSTER:
            review.resolve(incident.kind, incident.subject, f"{gone[0]} was removed")
        elif _is_watched(review, incident) and review.persists(f"calm {key}", _CALM):
            review.resolve(incident.kind, incident.subject, _RESOLUTIONS[incident.kind].format(*names))


def _resolve_earlier_failovers(review: Review, dangers: list[Danger]) -> None:
    """Each failover of a Redis may lose writes, so the incident of one must not hide the next."""
    failovers = [danger for danger in dangers if danger.kind == "redis-failover" and _counts(review, danger)]
    # A former primary that wakes up reports its own failover until its next check.
    texts = {failover.text for failover in failovers}
    for failover in failovers:
        incident = review.state.incidents.get(f"{failover.kind} {failover.subject}")
        if incident and incident.text not in texts:
            review.resolve(failover.kind, failover.subject, f"{failover.subject} has failed over again")


def _counts(review: Review, danger: Danger) -> bool:
    """A node that is offline or in standby is not expected to have a standby."""
    node = review.status.nodes.get(danger.node)
    if node is None or not node.online:
        return False
    if danger.kind in (*_OF_A_NODE, *_OF_THE_CLUSTER):
        return True
    resource = review.status.resources.get(danger.subject.split()[0])
    if resource is None or (danger.kind == "errors" and not resource.nodes):  # that is an outage
        return False
    return resource.wanted and not node.held


def _is_watched(review: Review, incident: Incident) -> bool:
    """Whether the node that would report a danger is there: silence resolves nothing."""
    name = incident.subject.split()[0]
    if incident.kind in _OF_THE_CLUSTER:
        watchers = tuple(review.status.nodes)
    elif incident.kind in _OF_A_NODE:
        watchers = (name,)
    elif incident.kind in ("etcd", "extension"):
        watchers = (incident.subject.split()[1],)
    else:
        watchers = review.status.resources[name].nodes
    return any(node in review.reports and review.reports[node].dangers is not None for node in watchers)
