"""Scripts that form a cluster, and that change a running one.

Man pages: pacemaker-schedulerd(7) and pacemaker-controld(7) for the options; cibadmin(8), crm_node(8),
crm_resource(8), crm_attribute(8).
"""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from ...node.shared.contract import START_FAILURE_PREFIX, STOPPED_PREFIX
from ..errors import ClusterError
from ..spec.cluster import ProviderName
from ..templates import Script, script
from . import edit
from .status import ROLL

# Present on nodes that have been set up as members, which are never seeded again.
FORMED = "/var/lib/sirikata-cluster/formed"

# `dc-deadtime` stays at 2 s without fencing: an early election then costs nothing, since a partition without
# quorum runs nothing, and a cluster that lost power is back 18 s sooner.  It plays no part when a single node
# returns: the living coordinator calls it in at once.  With fencing, a partition that elects early shoots the
# nodes that boot slower, so it then needs its default of 20 s.
SEED_PROPERTIES: Mapping[str, str] = {
    "dc-deadtime": "2s",
    "stonith-enabled": "false",
    "no-quorum-policy": "stop",
    "start-failure-is-fatal": "false",
}

# Members on one host each see the load of all of them, and Pacemaker would start a service at a time on each
# for half a minute once it finds that high.
LOCAL_PROPERTIES: Mapping[str, str] = {"load-threshold": "0%"}

# The options of a cluster without fencing.
UNFENCED: Mapping[str, str] = {
    "stonith-enabled": "false",
    "dc-deadtime": SEED_PROPERTIES["dc-deadtime"],
    "priority-fencing-delay": "0s",
    "cluster-recheck-interval": "15min",
}

# Defaults for all resources: they stay where they run; after 3 failures on a node they move; a minute without
# failures resets the count.
RESOURCE_DEFAULTS: Mapping[str, str] = {
    "resource-stickiness": "100",
    "migration-threshold": "3",
    "failure-timeout": "60s",
}

_DAEMONS = ("sh/units.sh", "sh/enable.sh", "pacemaker/daemons.sh")


@dataclass(frozen=True, kw_only=True)
class NodeReport:
    """The state of a node as a member.

    formed       whether it has been set up as a member
    corosync     whether corosync runs; `pacemaker` likewise
    resources    the number of resources in the configuration on its disk
    version      Pacemaker's; `feature_set` that of its configuration files, for example 3.20.0
    node_id      the member that its Corosync takes itself for; 0 if it does not say
    """

    formed: bool
    corosync: bool
    pacemaker: bool
    resources: int
    version: str
    feature_set: tuple[int, ...]
    node_id: int = 0

    @property
    def is_running(self) -> bool:
        return self.corosync and self.pacemaker


def report_script() -> str:
    """Print the state of this node, as lines of key=value; parse_report() reads them."""
    return script(*_DAEMONS, "pacemaker/report.sh", formed=FORMED)


def parse_report(text: str) -> NodeReport:
    """The output of report_script().  Raises ClusterError for any other output."""
    values = dict(line.split("=", 1) for line in text.splitlines() if "=" in line)
    try:
        return NodeReport(
            formed=values["formed"] == "yes",
            corosync=values["corosync"] == "yes",
            pacemaker=values["pacemaker"] == "yes",
            resources=int(values["resources"]),
            version=values.get("version", ""),
            feature_set=tuple(map(int, values.get("feature_set", "0").split("."))),
            node_id=int(values.get("node_id", 0)),
        )
    except (KeyError, ValueError) as error:
        raise ClusterError(f"cannot read the report on Pacemaker: {text.strip()!r}") from error


def prepared_script() -> str:
    """Print the digest of the Puppet module in a machine's image, if the machine was never a member."""
    return script("pacemaker/prepared.sh", formed=FORMED)


def make_seed_script(provider: ProviderName) -> str:
    """Print the cib.xml that every initial node starts with.  Run it on one node; it changes nothing there.

    It carries that node's own feature set, since the controller does not start with a later one: where nodes
    have different versions of Pacemaker, run it on one with the lowest.
    """
    properties = {**SEED_PROPERTIES, **(LOCAL_PROPERTIES if provider == "local" else {})}
    configuration = ET.Element("configuration")
    for section, tag, own, values in (
        ("crm_config", "cluster_property_set", "cib-bootstrap-options", properties),
        ("rsc_defaults", "meta_attributes", "rsc_defaults-options", RESOURCE_DEFAULTS),
    ):
        ET.SubElement(configuration, section).append(edit.pairs(tag, own, values, "-"))
    settings = ET.tostring(configuration, encoding="unicode")
    return script(*_DAEMONS, "pacemaker/make-seed.sh", formed=FORMED, settings=settings)


def install_seed_script() -> str:
    """Start a new member with the cib.xml on standard input; refuses on any other node."""
    return script(*_DAEMONS, "pacemaker/install-seed.sh", formed=FORMED)


def join_script() -> str:
    """Start corosync and pacemaker; a new member copies the running cluster's configuration."""
    return script(*_DAEMONS, "pacemaker/join.sh", formed=FORMED)


def leave_script(*, seconds: int) -> str:
    """Stop a member, whose services move first; fails if that takes longer than `seconds`."""
    return script("pacemaker/leave.sh", seconds=seconds)


def forget_node_script(name: str) -> str:
    """Remove a node that has left the cluster for good.  Run it on a member. crm_node(8)"""
    return script(CIB, "pacemaker/forget-node.sh", node=name, id="")


# Seconds for a service to start, or to stop, on slow nodes: the operations' own timeouts end sooner.
TIMEOUT = 90

# Files of templates/ with functions: for the configuration; for a change of it; for a resource that is to run
# or stop.
CIB = "pacemaker/cib.sh"
WATCH = (CIB, "pacemaker/watch.sh")
UNTIL = "pacemaker/until.sh"
_ATTRIBUTES = ("sh/input.sh", "pacemaker/attributes.sh")
_SHORT = 2  # seconds of one wait, after which the caller can report progress

# Seconds for the coordinator to notice a node's standby.
_NOTICED = 20

# The first output of until_script() if it may be called again.
WAITING = "waiting"
# The same if the services run or have stopped.
REACHED = "reached"


def configure_script(
    mark: str,
    *,
    running: Collection[str] = (),
    stopped: Collection[str] = (),
    about: Collection[str] = (),
    seconds: float = _SHORT,
) -> Script:
    """Apply the differences between two configurations on standard input, with that mark between them.

    Prints `changed`, then the output of until_script(); or `conflict`, if others have changed the same parts.
    """
    files = (*WATCH, "sh/folder.sh", "pacemaker/configure.sh", UNTIL)
    return script(
        *files,
        id="",
        mark=mark,
        running=running,
        stopped=stopped,
        about=[*running, *stopped, *about],
        seconds=min(int(seconds), _SHORT),
    )


def until_script(
    *, running: Collection[str] = (), stopped: Collection[str] = (), about: Collection[str] = ()
) -> Script:
    """Wait until those services run, and those others have stopped, or the cluster has settled.

    Without any: until it has settled.  If services are named, also as `about`, it may settle while others
    start or stop in the background.  Prints `reached`, `settled` or, after some seconds, WAITING; then
    crm_mon's XML.
    """
    about = [*running, *stopped, *about]
    return script(*WATCH, UNTIL, id="", running=running, stopped=stopped, about=about, seconds=_SHORT)


def forget_script(resources: Collection[str]) -> Script:
    """Clear the failures of resources, so that they are started again at once."""
    return script(CIB, "pacemaker/forget.sh", id="", ids=resources, attributes=[])


def forget_removed_script(service_ids: Collection[str], instances: Collection[str] = ()) -> Script:
    """Clear the failures of services, and the attributes that failed starts of their `instances` leave."""
    prefixes = (START_FAILURE_PREFIX, STOPPED_PREFIX)
    attributes = [prefix + service_id for service_id in (*service_ids, *instances) for prefix in prefixes]
    return script(CIB, "pacemaker/forget.sh", id="", ids=service_ids, attributes=attributes)


def standby_script(node: str, *, on: bool, roll: str = "") -> Script:
    """Put the node of that name into standby, or end its standby, whichever tool has set it.

    `roll`: on, the rolling work that the standby is for, which ends with the next start of its Pacemaker;
    off, the node's new mark.
    """
    if not on:
        changes = ["forever standby", "reboot standby", f"reboot {ROLL} {roll}"]
    elif roll:
        changes = [f"reboot {ROLL} {roll}", "reboot standby on"]
    else:
        changes = ["reboot standby", "forever standby on"]
    files, lines = (*_ATTRIBUTES, "pacemaker/standby.sh"), "\n".join(f"{node} {each}" for each in changes)
    return script(*files, input=lines, node=node, wanted="on" if on else "off", seconds=_NOTICED)


def maintenance_script(node: str, *, on: bool) -> Script:
    """Switch maintenance of the node of that name on or off, whichever tool has set it."""
    changes = f"{node} reboot maintenance\n{node} forever maintenance {'true' if on else ''}"
    return script(*_ATTRIBUTES, input=changes)


def mark_script(names: Sequence[str], mark: str) -> Script:
    """Mark the nodes of those names with rolling work, see rolling.py; an empty mark removes it."""
    return script(*_ATTRIBUTES, input="\n".join(f"{name} reboot {ROLL} {mark}" for name in names))


_STAY = "services/stay.sh"


def abort_script(service_ids: Sequence[str], *, background: bool = False) -> Script:
    """Abort starts of services on this very node; those that are not to stop are started again.

    `background`: also the starts for which Pacemaker does not wait.
    """
    return script(CIB, "services/abort.sh", ids=service_ids, background="yes" if background else "")


def restart_script(service_id: str, *, seconds: int = TIMEOUT) -> Script:
    """Clear a service's failures, stop it and those that run after it, and start it again.

    Waits for `seconds` until it has stopped and its start has begun; then like until_script().
    """
    files = (*WATCH, _STAY, "services/restart.sh", UNTIL)
    return script(
        *files,
        id=service_id,
        running=service_id,
        stopped="",
        about=service_id,
        patience=seconds,
        seconds=_SHORT,
    )


def move_script(
    service_id: str,
    node: str,
    *,
    leaders: Collection[str] = (),
    affected: Collection[str] = (),
    seconds: int = TIMEOUT,
) -> Script:
    """Move the service to that node, by name, and let it stay there.

    `leaders`: the services on its node that others follow; they do not follow it by themselves.
    `affected`: the other resources that move or restart with it; only these are waited for.
    The constraint that moves it is removed in the end, even if this fails or is interrupted, or else expires.
    Fails if the node is not online, or the service does not start there; then it may run where it was before.
    """
    files = (*WATCH, _STAY, "services/move.sh", UNTIL)
    about = sorted({service_id, *leaders, *affected})
    return script(
        *files,
        id=service_id,
        leaders=leaders,
        about=about,
        node=node,
        running=service_id,
        stopped="",
        seconds=seconds,
    )


def cleanup_script(service_id: str) -> Script:
    """Clear the failures of the service on all nodes, so that it starts again; then like until_script()."""
    files = (*WATCH, "services/cleanup.sh", UNTIL)
    return script(*files, id=service_id, running=service_id, stopped="", about=service_id, seconds=_SHORT)
