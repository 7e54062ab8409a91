"""EC2 instances as the machines of a cluster."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from ....core.ec2.account import own_name
from ....core.ec2.instances import (
    as_node,
    census,
    displaced,
    is_living,
    living,
    missing,
    nodes,
    notices,
    state_of,
    zones_of,
)
from ....core.ec2.launch import PlannedLaunch, disk_size, is_spot, markets, placed, profile_of
from ....core.ec2.lifetime import ending, ending_of, is_over
from ....core.ec2.prices import Price
from ....core.ec2.rules import WEB, Rule
from ....core.ec2.tags import TAG_ENDS, TAG_SPEC, cluster_tags, tags_of
from ....core.errors import ClusterError, Problem, UsageError
from ....core.fencing.device import Device, Fencing
from ....core.pacemaker.addresses import Agent
from ....core.preview import Step
from ....core.report import Report, Silent, listed
from ....core.spec.cluster import ClusterSpec
from ....core.spec.ec2 import machine_type
from ....core.spec.node import GONE, Node, Role, State, machine_name
from ....core.ssh.hostkeys import fingerprint, shown_keys
from ....node.shared.contract import TAG_IMPORTED, TAG_POWER
from ... import changes
from ...store.home import HOME_VARIABLE
from ...store.store import Store
from ..base import ROLES, UserData
from . import (
    addresses,
    catalog,
    checks,
    imports,
    instances,
    notes,
    prices,
    profiles,
    security_groups,
    termination,
)
from .api import Api, Timeouts, poll, region_option
from .errors import ApiError
from .launch import Launcher, Launches, home_of, start, without_surplus

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import InstanceTypeDef

# Seconds in which an address moves; an elastic one takes longest.
_ADDRESS_TIMEOUT = 60
# Seconds in which a node is fenced: a forced stop takes EC2 tens of seconds, now and then minutes.
_FENCE_TIMEOUT = 300
# Of two nodes that lost each other, one is that much ahead: longer than EC2 takes to show that it stops.
_HEAD_START = 15
# Instances that start together are up within a minute of each other.
_DEADTIME = 60
# EC2 does not skip the shutdown in this region, or of this instance.
_CANNOT_SKIP = (
    "UnknownParameter",
    "InvalidParameterCombination",
    "InvalidParameterValue",
    "UnsupportedOperation",
)


class Ec2Provider:
    """Finds instances by their tags, never by a file of ours."""

    boot_timeout = 900.0  # they install their packages
    users_keys = True

    def __init__(self, spec: ClusterSpec, store: Store, timeouts: Timeouts | None = None) -> None:
        self.spec, self._store = spec, store
        self._timeouts = timeouts or Timeouts()
        self.api = Api(spec.ec2.region)  # the only one of a command, so that nothing is looked up twice

    def _launches(self, report: Report) -> Launches:
        return Launches(self.api, self.spec, self._store, report, self._timeouts)

    def pinned(self) -> ClusterSpec:
        if self.spec.ec2.region:
            return self.spec
        try:
            return replace(self.spec, ec2=replace(self.spec.ec2, region=self.api.region))
        except ClusterError:
            if self.api.has_region:
                raise
            return self.spec  # whatever needs a region reports that none is set

    def preflight(self, roles: Collection[Role] = ROLES) -> list[Problem]:
        """If no machine is missing, this takes one call, and nothing else is checked."""

        def launching(found: Sequence[InstanceTypeDef]) -> dict[Role, list[int]]:
            return {role: missing(self.spec, found, role) for role in ROLES if role in roles}

        try:
            found = instances.of_cluster(self.api, self.spec)
        except ClusterError as error:
            if isinstance(error, ApiError) and error.kind == "throttled":
                raise  # boto3 has retried it already
            others = checks.problems(self.api, self.spec, launching(()), self._timeouts)
            return others or checks.problems_of(error)
        name, end = self.spec.name, ending_of(filter(is_living, found))
        if is_over(end, datetime.now(UTC)) and not changes.restarted(name):
            text = (
                f"the machines of {name!r} expired at {end}, and are terminating. To extend their lifetime:"
                f" fab up {name} --provider=ec2 --ttl={self.spec.ec2.ttl or '8h'}"
            )
            return [Problem("", "", text)]
        if not any(launching(found).values()):
            return []
        # Other clusters of that name with machines in the account: one would be paid for twice.
        used = self._store.state().used
        first = f"{HOME_VARIABLE}=FOLDER fab" if used else f"fab cluster.destroy {name}"
        namesakes = [
            Problem(
                "",
                "name",
                f"another cluster {name!r} runs on EC2 already: {other.id}, {other.running} of its"
                f" {other.nodes} nodes running. To adopt it: {first} cluster.adopt {name}"
                f" --id={other.id}{region_option(self.api.region)}; for a second one, create it with another"
                " name",
            )
            for other in ([] if living(found) else instances.found_clusters(self.api, name))
            if other.id != self.spec.id
        ]
        return [*namesakes, *checks.problems(self.api, self.spec, launching(found), self._timeouts)]

    def profile_problems(self, profile: str) -> list[Problem]:
        """Why nodes cannot have that instance profile."""
        spec = replace(self.spec, ec2=replace(self.spec.ec2, instance_profile=profile))
        return checks.profile_problems(self.api, spec, self._timeouts)

    def warnings(self) -> Sequence[str]:
        return ()

    def launching(self, machines: Sequence[tuple[Role, int]]) -> list[Step]:
        steps = []
        for role, index in machines:
            kind, image = machine_type(self.spec.ec2, role), catalog.image(self.api, self.spec, role)
            spot = " as a spot instance" if is_spot(self.spec, index) else ""
            zones = " or ".join(self._zones(role))
            steps.append(Step(machine_name(index), f"launch a {kind}{spot} from {image.id} in {zones}"))
        return steps

    def boot(self, user_data: UserData, report: Report, roles: Collection[Role] = ROLES) -> Sequence[Node]:
        # In the order of ROLES: the Puppet master takes longest to boot.
        return Launcher(self._launches(report), user_data).boot([role for role in ROLES if role in roles])

    def planned_launches(self) -> list[PlannedLaunch]:
        """The machines that `boot` would launch now, by role; empty if every machine exists."""
        found, options, planned = instances.of_cluster(self.api, self.spec), self.spec.ec2, []
        taken = zones_of(found)
        for role in ROLES:
            for spot, indexes in markets(self.spec, missing(self.spec, found, role)):
                image = catalog.image(self.api, self.spec, role)
                subnets = catalog.subnets(self.api, self.spec, role)
                kind, disk = machine_type(options, role), disk_size(options, image)
                public = any(subnet.public for subnet in subnets)
                parts = placed(self.spec, role, indexes, taken, self._zones(role))
                if role == "node":
                    taken.update({zone: len(part) for zone, part in parts.items()})
                launch = PlannedLaunch(
                    role=role,
                    count=len(indexes),
                    shares={zone: tuple(map(machine_name, part)) for zone, part in parts.items()},
                    type=kind,
                    image=image.id,
                    image_name=image.name,
                    zones=tuple(subnet.zone for subnet in subnets),
                    subnets=tuple(subnet.id for subnet in subnets),
                    group=security_groups.group(self.api, self.spec).name,
                    keypair=options.keypair,
                    spot=spot,
                    instance_profile=options.instance_profile if role == "node" else "",
                    disk=disk,
                    ttl=options.ttl,
                    price=prices.of_launch(self.api, kind, disk, spot=spot, public=public),
                )
                planned.append(launch)
        return planned

    def zones(self) -> Mapping[str, int]:
        """The number of nodes in each zone, once the missing ones are launched."""
        found = instances.of_cluster(self.api, self.spec)
        taken = zones_of(found)
        if indexes := missing(self.spec, found, "node"):
            parts = placed(self.spec, "node", indexes, taken, self._zones("node"))
            taken.update({zone: len(part) for zone, part in parts.items()})
        return taken

    def _zones(self, role: Role) -> list[str]:
        return list(dict.fromkeys(subnet.zone for subnet in catalog.subnets(self.api, self.spec, role)))

    def prices(self, nodes: Sequence[Node]) -> Mapping[str, Price]:
        return prices.of_machines(self.api, nodes)

    def nodes(self) -> Sequence[Node]:
        found, unknown = instances.look(self.api, self.spec, self._store)
        spot = self.spec.ec2.spot and any(each.get("SpotInstanceRequestId") for each in found)
        reasons = notices(instances.spot_requests(self.api, self.spec)) if spot and not unknown else {}
        machines = nodes(self.spec, found, reasons, home_of(self._store))
        return [
            replace(node, state="unknown", reason=unknown[node.id]) if node.id in unknown else node
            for node in machines
        ]

    def _living(self) -> dict[str, InstanceTypeDef]:
        """The living instances of nodes, by the nodes' names, in their order."""
        living = census(instances.of_cluster(self.api, self.spec)).living(["node"])
        return {machine_name(index): living["node", index] for _, index in sorted(living)}

    def retag(self) -> None:
        """Write the specification to the tags of all machines, where a home that lost it finds it."""
        if found := [*filter(is_living, instances.of_cluster(self.api, self.spec))]:
            # Surplus parts of a longer earlier specification are emptied.
            had = {key: "" for each in found for key in sorted(tags_of(each)) if key.startswith(TAG_SPEC)}
            tags = had | cluster_tags(self.spec)
            del tags["Name"]  # each has its own
            instances.tag(self.api, self.spec, instances.ids_of(found), tags)

    def displaced(self, report: Report) -> set[str]:
        """The ids of instances whose place an older one has; those that live are terminated."""
        found = instances.of_cluster(self.api, self.spec)
        without_surplus(self._launches(report), found)
        return set(displaced(found))

    def terminate(self, nodes: Sequence[Node], report: Report) -> Sequence[Node]:
        return termination.terminate(self._launches(report), nodes)

    def release(self, report: Report) -> Sequence[Node]:
        """Terminate what an interrupted launch may have launched, also what EC2 does not show yet."""
        self.release_addresses(self.spec.addresses, report)
        launches = self._launches(report)
        return termination.terminate(launches) if any(map(launches.pending, ROLES)) else []

    def leftovers(self) -> list[Step]:
        return termination.leftovers(self._launches(Silent()))

    def restart_lifetime(self, ttl: str) -> str | None:
        """Let the living machines exist for so long from now: their end; None if none lives.

        Raises ValueError for machines that were launched without a lifetime, which do not look for one.
        """
        found = census(instances.of_cluster(self.api, self.spec)).living(ROLES)
        living = {index: each for (_, index), each in found.items() if TAG_IMPORTED not in tags_of(each)}
        if not living:
            return None
        if without := [machine_name(index) for index in sorted(living) if not ending_of([living[index]])]:
            raise ValueError(", ".join(without))
        end, ids = ending(ttl, datetime.now(UTC)), instances.ids_of(living.values())
        changes.restart_lifetime(self.spec.name)
        changes.do(
            lambda: instances.tag(self.api, self.spec, ids, {TAG_ENDS: end}),
            *(Step(machine_name(index), f"expire at {end}") for index in sorted(living)),
        )
        return end

    def charged(self) -> str:
        """The machines that exist now, each with its id; one look, since another error is to be shown."""
        if not self._store.state().used:
            return ""
        try:
            found = living(instances.of_cluster(self.api.once, self.spec))
            unsure = any(self._launches(Silent()).pending(role) for role in ROLES)
        except ClusterError:
            return "unknown, since EC2 does not respond now"
        return ", ".join([*found, *(["and what the interrupted launch may have launched"] if unsure else [])])

    def power_off(self, node: Node) -> None:
        """Without a shutdown of its system; it stays off.

        Raises UsageError for a spot instance: a one-time request's cannot be stopped (EC2 User Guide, "Stop a
        Spot Instance").
        """
        if node.spot:
            name, index = self.spec.name, node.index
            raise UsageError(
                f"{node.name} is a spot instance, which EC2 cannot stop. To restart it: fab"
                f" cluster.nodes.reboot {name} {index}; to replace it: fab cluster.nodes.terminate {name}"
                f" --index={index} up {name}"
            )
        # Before the stop: the cluster notices it, and switches on what nobody wants off.
        instances.tag(self.api, self.spec, [node.id], {TAG_POWER: "off"})
        self._stop(node)

    def _stop(self, node: Node) -> None:
        """By force alone, EC2 would try an orderly shutdown first (EC2 API reference, "StopInstances")."""
        stop = partial(self.api.ec2.stop_instances, InstanceIds=[node.id], Force=True)
        try:
            stop(SkipOsShutdown=True)
        except ApiError as error:
            if error.code not in _CANNOT_SKIP:
                raise
            stop()
        self._await(node, "stopped")

    def power_on(self, node: Node) -> None:
        """Also if it is still stopping; it is assigned another public address."""
        instance = self._instance(node)
        if tags_of(instance).get(TAG_POWER) == "off":
            instances.tag(self.api, self.spec, [node.id], {TAG_POWER: "on"})
        if state_of(instance) != "running":
            start(self.api, self.spec, {node.id: node.index}, self._timeouts, lambda _: None)
        self._await(node, "running")

    def reboot(self, node: Node, while_off: Callable[[], None]) -> None:
        """EC2's own reboot begins with an orderly shutdown; but a spot instance can do nothing else."""
        if node.spot:
            self.api.ec2.reboot_instances(InstanceIds=[node.id])
            return
        self._stop(node)
        while_off()
        self.power_on(node)

    def _instance(self, node: Node) -> InstanceTypeDef:
        found = instances.by_id(self.api, [node.id])
        if not found:
            raise ClusterError(f"{node.name}: {node.id} no longer exists")
        return found[0]

    def _await(self, node: Node, state: State) -> None:
        def there() -> bool:
            now = state_of(self._instance(node))
            if now in GONE:
                raise ClusterError(f"{node.name} is {now}: it has been terminated")
            return now == state

        seconds = self._timeouts.settled
        if not poll(there, self._timeouts, seconds):
            text = (
                f"{node.name} is not {state} after {seconds:.0f} s. To check it: fab cluster.nodes.list NAME"
            )
            raise ClusterError(text)

    def explain(self, node: Node) -> str:
        """Never raises: it explains another failure."""
        options = self.spec.ec2
        region = f" --region={options.region}" if options.region else ""
        ssh = (
            "does the security group allow port 22 from this address? To allow it: fab ec2.security-create"
            f" {options.group or (own_name(self.spec) if self._store.state().account else 'default')}{region}"
        )
        if node.ssh_host == node.address and options.address != "private":
            ssh += (
                "; it has no public address: is its private address reachable from here? A subnet can assign"
                " public addresses"
            )
        try:
            shown = self.api.ec2.describe_instance_status(InstanceIds=[node.id], IncludeAllInstances=True)
            lines = instances.console(self.api, node.id)
        except ClusterError as error:
            return f"and its state on EC2 is unknown: {error}"
        checks = f"EC2 shows no status of {node.id}"
        for status in shown["InstanceStatuses"]:
            state = status.get("InstanceState", {}).get("Name", "unknown")
            system = status.get("SystemStatus", {}).get("Status", "unknown")
            instance = status.get("InstanceStatus", {}).get("Status", "unknown")
            checks = f"{node.id} is {state}; EC2's status checks: system {system}, instance {instance}"
        console = f"its console ends with:\n{lines}" if lines else "its console is empty so far"
        return f"{checks}; {ssh}; {console}"

    def fencing(self, key: str) -> Fencing:
        """Needs no secret: the nodes' credentials come from their instance profile."""
        spec, nodes = self.spec, self._living()
        lacking = [name for name, instance in nodes.items() if not instance.get("IamInstanceProfile")]
        if not spec.ec2.instance_profile and (lacking or not nodes):
            problem = (
                f"{', '.join(lacking) or 'the nodes'} cannot fence each other without an instance profile. To"
                f" create it: fab ec2.profile-create {spec.name} (using it requires iam:PassRole on its role)"
                f"; then: fab up {spec.name} --provider=ec2 --instance-profile={spec.name}-nodes"
            )
            return Fencing(problems=(problem,), head_start=_HEAD_START, deadtime=_DEADTIME)
        endpoint = {"endpoint": self.api.endpoint} if self.api.endpoint else {}
        device = Device(
            id="fencing",
            agent="fence_sirikata_ec2",
            parameters={"cluster": spec.id, "region": self.api.region, **endpoint},
            targets={name: name for name in spec.node_names},
            timeout=_FENCE_TIMEOUT,
        )
        return Fencing(devices=(device,), head_start=_HEAD_START, deadtime=_DEADTIME)

    def prepare_fencing(self, key: str) -> None:
        """Give the instance profile to the nodes that have none, launched before it was named."""
        if not (profile := self.spec.ec2.instance_profile):
            return
        for instance in self._living().values():
            if instance.get("IamInstanceProfile"):
                continue
            give = partial(
                self.api.ec2.associate_iam_instance_profile,
                IamInstanceProfile=profile_of(profile),
                InstanceId=instance["InstanceId"],
            )
            try:
                profiles.repeated(give, profile, self._timeouts)
            except ApiError as error:
                # EC2 did it at an earlier attempt whose response was lost.
                if error.code != "IncorrectState" or "existing association" not in error.said:
                    raise

    def unused_address(self, nodes: Sequence[Node], taken: Collection[str]) -> str:
        return addresses.unused(self.api, nodes, taken)

    @property
    def address_agent(self) -> Agent:
        """What moves the addresses of services: the nodes themselves, by their instance profile."""
        endpoint = {"endpoint": self.api.endpoint}
        return Agent("sirikata", "ec2-address", _ADDRESS_TIMEOUT, "services/ec2-addresses.sh", endpoint)

    def release_addresses(self, leaving: Collection[str], report: Report) -> None:
        """Take addresses from the machines that no service uses.  Warns if EC2 refuses that."""
        if not (leaving and self._store.state().used):
            return
        try:
            addresses.release(self.api, self.spec, leaving)
        except ClusterError as error:
            report.warn(f"EC2 still routes {listed(sorted(leaving))} to the nodes: {error}")

    def closed_web_ports(self, ports: Sequence[int] = WEB) -> tuple[Rule, ...]:
        """The rules that the security group lacks for the proxy."""
        return security_groups.closed_web_ports(self.api, self.spec, ports)[1]

    def require_web_ports(self, ports: Sequence[int] = WEB) -> None:
        """Raise UsageError if open_web_ports() would have to change a group that this tool did not create."""
        # A new cluster that names none gets its own.
        if self.spec.ec2.group or self._store.state().used:
            security_groups.require_web_ports(self.api, self.spec, ports)

    def open_web_ports(self, ports: Sequence[int] = WEB) -> None:
        """Let the security group admit clients of the proxy."""
        security_groups.open_web_ports(self.api, self.spec, ports)

    def open_member_ports(self, ports: Sequence[int]) -> tuple[Rule, ...]:
        """Let the security group admit those ports of volumes and Redis.  Returns its new rules."""
        return security_groups.open_member_ports(self.api, self.spec, ports)

    def notes(self) -> dict[str, str]:
        return notes.read(self.api, self.spec.name)

    def leave_note(self, cluster_id: str, text: str) -> None:
        notes.write(self.api, self.spec, cluster_id, text)

    def master_address(self) -> str | None:
        return None

    def ssh_key(self) -> Path | None:
        return self._store.secret_path("ssh_key")

    def vouch(self, node: Node) -> str:
        keys = self.host_keys(node)
        return f"its console on EC2 shows {', '.join(map(fingerprint, keys))}" if keys else ""

    def host_keys(self, node: Node) -> list[str]:
        """The public host keys that the machine wrote to its console, `type base64`."""
        return shown_keys(instances.console(self.api, node.id, lines=instances.ALL_LINES))

    def import_problems(self, indexes: Mapping[str, int]) -> list[Problem]:
        """Why these instances, by their ids, cannot become the nodes of those indexes; changes nothing."""
        return imports.import_problems(self.api, self.spec, indexes)

    def import_candidates(self, indexes: Mapping[str, int], user: str) -> list[Node]:
        """Instances outside the cluster as the nodes that they are to become, in that order."""
        found = {each["InstanceId"]: each for each in instances.by_id(self.api, list(indexes))}
        nodes = [as_node(self.spec, ("node", index), found[each]) for each, index in indexes.items()]
        return [replace(node, user=user, imported=True, foreign=False) for node in nodes]

    def import_nodes(self, indexes: Mapping[str, int]) -> None:
        """Make instances the nodes of those indexes, by tagging them."""
        imports.import_instances(self.api, self.spec, indexes, home_of(self._store))

    def release_node(self, node: Node) -> None:
        """Remove an imported instance from the cluster, by its tags."""
        imports.release_instance(self.api, self.spec, node.id)
