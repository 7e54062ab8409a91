"""Launches: finish what was interrupted, launch what is missing, start what is stopped.

A launch can be interrupted anywhere: before the call, between the call and its response, before EC2 shows the
instances.  So the whole request is saved before the call with its client token, and kept until its instances
are seen.  If exactly the same request is made again, EC2 returns the instances of the first time instead of
launching more (EC2 API reference, "Ensuring idempotency").
"""

import hashlib
import json
import time
from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from ....core.ec2.instances import census, displaced, is_living, missing, nodes, state_of, zones_of
from ....core.ec2.launch import LaunchTarget, Offer, markets, offers, placed, request, spreads, token
from ....core.ec2.lifetime import ending, ending_of
from ....core.ec2.tags import names, tags_of
from ....core.errors import ClusterError, StoreError
from ....core.report import Report
from ....core.spec.cluster import ClusterSpec
from ....core.spec.ec2 import console
from ....core.spec.node import MASTER_INDEX, Node, Role, machine_name
from ....node.shared.contract import TAG_ID, TAG_POWER
from ...ssh.fan_out import at_once
from ...store.store import Store
from ..base import ROLES, UserData
from . import catalog, instances, security_groups
from .api import Api, Timeouts, poll, repeat
from .errors import ApiError
from .instances import ids_of

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import (
        InstanceTypeDef,
        ReservationResponseTypeDef,
        RunInstancesRequestTypeDef,
    )


# The request's token was used before, and its instances are gone (EC2 API reference, "Error codes").
SPENT = "IdempotentInstanceTerminated"
# Seconds after which EC2 surely shows what a request launched, and still knows its client token, for at least
# 24 hours (EC2 API reference, "Ensuring idempotency").
_SHOWN = 3600.0


@dataclass(frozen=True, kw_only=True)
class Pending:
    """A request that EC2 may have carried out, for that zone; `at`: when it was first made, in Unix time."""

    role: Role
    zone: str
    request: RunInstancesRequestTypeDef
    at: float


@dataclass(frozen=True)
class Launches:
    """The launches of one cluster: several of a role may be under way, one in each zone."""

    api: Api
    spec: ClusterSpec
    store: Store
    report: Report
    timeouts: Timeouts

    def begin(self, role: Role, zone: str, wanted: RunInstancesRequestTypeDef) -> list[str]:
        """Save the request, then make it; the ids.  It stays saved until `save` replaces it.

        Raises ApiError.  The saved request is removed then, unless the launch may have happened all the same.
        """
        while True:
            # The number is saved before the request that carries it, so that no two requests share one.
            attempt = self.store.update_state(attempts=self.store.state().attempts + 1).attempts
            client_token = token(self.spec, attempt, wanted)
            whole: RunInstancesRequestTypeDef = {**wanted, "ClientToken": client_token}
            pending = Pending(role=role, zone=zone, request=whole, at=time.time())
            self.save(role, [*self.pending(role), pending])
            try:
                return self._carry_out(pending, doubtful=False)
            except ApiError as error:
                # Spent by a cluster of that id whose state was lost, so that it counts from 1 again.
                if error.code != SPENT:
                    raise

    def settle(self, role: Role) -> list[list[str]]:
        """Finish the launches that were interrupted: the ids of the instances of each.

        None if there was none or it launched nothing.  Raises ApiError if that cannot be found out now
        of one of them, after the others.
        """
        settled, errors = [], []
        for pending in self.pending(role):
            try:
                ids = ids_of(self._launched(pending))
                if len(ids) != pending.request["MaxCount"] and time.time() - pending.at <= _SHOWN:
                    # Either EC2 never received the request, or it does not show the instances yet.  Only the
                    # same request again shows which: in both cases its response names the instances, and none
                    # can be missed.
                    ids = self._carry_out(pending, doubtful=True)
                elif not ids:  # nothing of it exists, and the same request could launch more
                    self._drop(pending)
                settled.append(ids)
            except ApiError as error:
                if pending in self.pending(role):
                    errors.append(error)
                elif error.code != SPENT:
                    self.report.warn(f"an earlier launch that was interrupted has failed: {error}")
        if errors:
            raise errors[0]
        return [ids for ids in settled if ids]

    def _launched(self, pending: Pending) -> list[InstanceTypeDef]:
        return instances.matching(self.api, {"client-token": pending.request["ClientToken"]})

    def shown(self, launches: Collection[Sequence[str]], *, all_of_them: bool) -> list[InstanceTypeDef]:
        """Wait until EC2 shows what was launched, by ids; all instances of the cluster.

        Without `all_of_them` one instance of each launch suffices: EC2 no longer shows what was terminated an
        hour ago. Raises ClusterError when it shows too few.
        """
        wanted = {instance_id for launched in launches for instance_id in launched}
        found: list[InstanceTypeDef] = []

        def all_there() -> bool:
            found[:] = instances.of_cluster(self.api, self.spec)
            # EC2 takes the tags from what is terminated.
            others = instances.by_id(self.api, wanted.difference(ids_of(found)))
            found.extend(each for each in others if not is_living(each))
            return wanted.issubset(ids_of(found))

        poll(all_there, self.timeouts, self.timeouts.visible)
        unseen = wanted.difference(ids_of(found))
        for expected in launches:
            if unseen.intersection(expected) and (all_of_them or unseen.issuperset(expected)):
                raise ClusterError(
                    f"EC2 launched {', '.join(sorted(unseen))} but does not show them after "
                    f"{self.timeouts.visible:.0f} s. Nothing is lost: run the same command again"
                )
        return found

    def pending(self, role: Role) -> list[Pending]:
        """The saved launches of that role, in their order."""
        name = f"launch-{role}"
        content, path = self.store.secret(name), self.store.secret_path(name)
        if content is None:
            return []
        try:
            saved = json.loads(content)
            # Earlier versions saved one, and no time: that of the file.
            earlier = {"at": path.stat().st_mtime}
            return [Pending(**earlier | each) for each in (saved if isinstance(saved, list) else [saved])]
        except (ValueError, TypeError) as error:
            raise StoreError(
                f"{path} is damaged ({error}): it recorded a possible launch. Look for instances "
                f"with the tag {TAG_ID}={self.spec.id} in the EC2 console, then remove the file"
            ) from None

    def save(self, role: Role, launches: Sequence[Pending] = ()) -> None:
        """Save the launches of that role; none once their instances are seen, or they launched none.

        As a secret: user-data holds the nodes' first host key, and the token for their certificates.
        """
        if launches:
            self.store.save_secret(f"launch-{role}", json.dumps([asdict(each) for each in launches]).encode())
        else:
            self.store.forget_secret(f"launch-{role}")

    def _drop(self, pending: Pending) -> None:
        role, client_token = pending.role, pending.request["ClientToken"]
        self.save(role, [each for each in self.pending(role) if each.request["ClientToken"] != client_token])

    def _carry_out(self, pending: Pending, *, doubtful: bool) -> list[str]:
        """Make the request; `doubtful`: it may have been carried out before.

        Returns the ids of what is launched now or was before; else removes the saved request, and raises
        ApiError.
        """
        doubts = [doubtful]

        def launch() -> ReservationResponseTypeDef:
            try:
                return self.api.once.ec2.run_instances(**pending.request)
            except ApiError as error:
                doubts.append(error.kind == "uncertain")
                raise

        try:
            return ids_of(repeat(launch, self.timeouts, self.report.warn)["Instances"])
        except ApiError as error:
            if any(doubts):
                # These errors come before EC2 looks at the token, so they say nothing of an earlier time.
                if error.unauthenticated or error.kind in ("uncertain", "throttled", "forbidden"):
                    raise
                if shown := poll(lambda: self._launched(pending), self.timeouts, self.timeouts.doubt):
                    return ids_of(shown)
            self._drop(pending)
            raise


def home_of(store: Store) -> str:
    """A digest of the keys by which this home knows what it launches; empty if it has none yet."""
    key = store.secret("bootstrap_key.pub")
    return hashlib.sha256(key.strip()).hexdigest()[:16] if key else ""


class Launcher:
    """Boots the machines of one cluster: one call for each role, market and zone, however many there are."""

    def __init__(self, launches: Launches, user_data: UserData) -> None:
        self._launches, self._user_data = launches, user_data
        self._api, self._spec, self._report = launches.api, launches.spec, launches.report
        self._home, self._end = home_of(launches.store), ""

    def boot(self, roles: Collection[Role]) -> list[Node]:
        """Bring every machine of those roles up; all living ones, and those that died since their launch.

        A repeated run launches nothing twice.
        """
        settled = [ids for role in roles for ids in self._launches.settle(role)]
        found = self._shown(roles, settled, all_of_them=False)
        if ttl := self._spec.ec2.ttl:
            # Together with the machines that live, else after the lifetime.
            self._end = ending_of(filter(is_living, found)) or ending(ttl, datetime.now(UTC))

        # Launch what is missing.
        launched = [ids for role in roles for ids in self._launch(role, found)]

        # Start what is stopped or stopping, also at the user's wish.
        living = census(found).living(roles)
        if marked := ids_of(each for each in living.values() if tags_of(each).get(TAG_POWER) == "off"):
            instances.tag(self._api, self._spec, marked, {TAG_POWER: "on"})
        down = {
            instance["InstanceId"]: index
            for (_, index), instance in living.items()
            if state_of(instance) in ("stopping", "stopped")
        }
        for index in down.values():
            self._report.node(machine_name(index), "starting")
        if down:
            start(self._api, self._spec, down, self._launches.timeouts, self._report.warn)
        if down or launched:
            # Another home may have launched at the same time: the older instances stay, wherever one looks.
            found = self._shown(roles, launched, all_of_them=True)

        # One launch gives all of its machines the same tags: each gets its own `Name`, and its disks.
        machines = {index: instance for (_, index), instance in census(found).living(roles).items()}
        try:
            at_once(
                [*names(self._spec, machines).items()],
                lambda each: instances.tag(self._api, self._spec, each[1], {"Name": each[0]}),
            )
        except ApiError as error:
            self._report.warn(f"some instances lack their name in the EC2 console: {error}")
        begun = {*down, *(each for ids in launched for each in ids)}
        booted = nodes(self._spec, found, home=self._home)
        return [node for node in booted if not node.gone or node.id in begun]

    def _shown(
        self, roles: Collection[Role], launches: Sequence[Sequence[str]], *, all_of_them: bool
    ) -> list[InstanceTypeDef]:
        """All instances of the cluster, once EC2 shows what was launched; removes the saved launches."""
        found = self._launches.shown(launches, all_of_them=all_of_them)
        for role in roles:
            self._launches.save(role)
        return without_surplus(self._launches, found)

    def _launch(self, role: Role, found: list[InstanceTypeDef]) -> list[list[str]]:
        """Launch the missing machines of that role, one launch for each market and zone; the ids of each.

        What EC2 has no room for is launched as what stands in for it.
        """
        launched: list[list[str]] = []
        taken = zones_of(found)
        for spot, left in markets(self._spec, missing(self._spec, found, role)):
            failed: dict[tuple[Offer, str], ApiError] = {}
            before: Offer | None = None
            for offer in offers(self._spec, role, spot=spot):
                if before:
                    self._report.warn(f"EC2 has no capacity for {len(left)} {before}, trying {offer}")
                ids, left = self._launch_as(offer, role, left, found, taken, failed)
                launched += ids
                if not left:
                    break
                before = offer
            else:
                raise self._no_room(role, left, failed)
        return launched

    def _launch_as(
        self,
        offer: Offer,
        role: Role,
        left: list[int],
        found: list[InstanceTypeDef],
        taken: Counter[str],
        failed: dict[tuple[Offer, str], ApiError],
    ) -> tuple[list[list[str]], list[int]]:
        """Launch those machines, one launch in each of their zones; the ids of each, and what is left.

        What a zone has no capacity for goes to the others; `failed` receives why.
        """
        launched: list[list[str]] = []
        subnets = [*catalog.subnets(self._api, self._spec, role, offer.type)]
        if not spreads(self._spec, role):  # in one zone: first where most machines of the cluster are
            used = [each.get("SubnetId") for each in census(found).living(ROLES).values()]
            subnets.sort(key=lambda subnet: -used.count(subnet.id))
        while left and subnets:
            first = {subnet.zone: subnet for subnet in reversed(subnets)}
            zones = list(dict.fromkeys(subnet.zone for subnet in subnets))
            parts, left = placed(self._spec, role, left, taken, zones), []
            for zone, indexes in parts.items():
                machines = [machine_name(index) for index in indexes]
                for name in machines:
                    self._report.node(name, f"launching in {zone}")
                target = LaunchTarget(
                    image=catalog.image(self._api, self._spec),
                    subnet=first[zone].id,
                    group=security_groups.group(self._api, self._spec).id,
                    offer=offer,
                    home=self._home,
                    end=self._end,
                )
                wanted = request(self._spec, role, indexes, target, self._user_data(role, machines))
                try:
                    launched.append(self._launches.begin(role, zone, wanted))
                    taken[zone] += len(indexes)
                except ApiError as error:
                    if error.beyond_free_plan:
                        raise catalog.beyond_free_plan(self._api, self._spec, role, offer.type) from None
                    if error.kind != "no capacity":
                        raise
                    failed[offer, zone] = error
                    left += indexes
                    subnets.remove(first[zone])
                    if others := " or ".join(dict.fromkeys(subnet.zone for subnet in subnets)):
                        what = f"{error.obstacle} for {len(indexes)} {offer} in {zone} ({error.code})"
                        self._report.warn(f"{what}, trying {others}")
        return launched, left

    def _no_room(
        self, role: Role, indexes: Sequence[int], failed: Mapping[tuple[Offer, str], ApiError]
    ) -> ClusterError:
        """Why no zone launched what is left, by what was tried and the zone."""
        spec, tried = self._spec, dict.fromkeys(offer for offer, _ in failed)
        obstacles = dict.fromkeys(error.obstacle for error in failed.values())
        where = "; ".join(
            (f"{offer} in {zone}" if len(tried) > 1 else zone) + f" ({error.code}: {error.said})"
            for (offer, zone), error in failed.items()
        )
        price = f" (--max-price={spec.ec2.max_price})" if spec.ec2.max_price else ""
        other = "another type, " + (f"on demand or for a higher price{price}, " if spec.ec2.spot else "")
        anew = (
            f"; or create it with {other}in another zone or region: fab cluster.nodes.terminate {spec.name}"
            f" cluster.destroy {spec.name}, then fab cluster.create {spec.name} …"
        )
        # Nothing runs yet that would be lost with the cluster.
        first = role == "master" or len(indexes) == spec.size
        return ClusterError(
            f"EC2 cannot launch {len(indexes)} {' or '.join(map(str, tried))}, {' and '.join(obstacles)}:"
            f" {where}. Run the same command again later{anew if first else ''}"
        )


def without_surplus(launches: Launches, found: list[InstanceTypeDef]) -> list[InstanceTypeDef]:
    """Terminate what has an older instance's slot: two homes booted at once, or an accident."""
    counted, api, report = census(found), launches.api, launches.report
    for stray in counted.strays:
        report.warn(
            f"{stray['InstanceId']} has the cluster's tag, but is not one of its machines: not changed"
        )
    if not counted.surplus:
        return found
    ids, holders = ids_of(counted.surplus), displaced(found)
    kept = ", ".join(holders[each]["InstanceId"] for each in ids)
    report.warn(f"terminating {', '.join(ids)}: duplicates of {kept}, launched earlier")
    try:
        api.ec2.terminate_instances(InstanceIds=ids)
    except ApiError as error:
        # The home that launched them decides alike, and may have been faster.
        if any(map(is_living, instances.by_id(api, ids))):
            report.warn(f"could not terminate them: {error}")
    return [instance for instance in found if instance["InstanceId"] not in ids]


def start(
    api: Api, spec: ClusterSpec, indexes: Mapping[str, int], timeouts: Timeouts, warn: Callable[[str], None]
) -> None:
    """Start instances, by id with their indexes, once each has stopped.  Raises ApiError or ClusterError."""
    ids, machines = sorted(indexes), ", ".join(map(machine_name, indexes.values()))

    def stopped() -> bool:
        return all(state_of(each) != "stopping" for each in instances.by_id(api, ids))

    if not poll(stopped, timeouts, timeouts.settled):
        raise ClusterError(f"{machines} did not stop in {timeouts.settled:.0f} s: run the same command again")
    try:
        # An instance that is shown as stopped may be refused as not stopped yet, for a moment.
        repeat(
            lambda: api.once.ec2.start_instances(InstanceIds=ids),
            timeouts,
            warn,
            also=("IncorrectInstanceState",),
        )
    except ApiError as error:
        if error.kind != "no capacity":
            raise
        # The command that replaces them.
        instead = f"fab up {spec.name}"
        if down := [str(index) for index in sorted(indexes.values()) if index != MASTER_INDEX]:
            typed = f" cluster.nodes.terminate {spec.name} --index=".join(down)
            instead = f"fab cluster.nodes.terminate {spec.name} --index={typed} up {spec.name}"
        if master := next((each for each, index in indexes.items() if index == MASTER_INDEX), ""):
            page = console(api.region, "ec2#Instances:")
            instead = f"terminate {master} in the EC2 console ({page}), then {instead}"
        raise ClusterError(
            f"EC2 has no capacity now to start {machines} ({error.code}: {error.said}). Run the same command"
            f" again later; or launch replacements elsewhere: {instead}"
        ) from None
