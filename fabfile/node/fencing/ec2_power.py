"""Switching the power of nodes on EC2, and waiting until EC2 confirms it."""

import socket
import time
from datetime import UTC, datetime

from .. import corosync
from ..ec2 import instances
from ..ec2.client import ApiError, NoProfile
from ..ec2.instances import START, STOP, TERMINATE, Instance
from . import ec2_rules as rules
from .ec2_inventory import Inventory
from .protocol import Failed

CONFIRMATIONS = 6  # answers that must agree until an instance that EC2 does not show counts as gone
CUT_AGAIN_AFTER = 30  # seconds after which an instance that is still on is stopped again
PROFILE_DELAY = 20  # seconds in which an instance gets the credentials of a new profile


class Power:
    """Methods take the index of a node, and raise Failed or ApiError.  Times are in seconds."""

    def __init__(self, inventory: Inventory, timeout: float, interval: float) -> None:
        self._inventory = inventory
        self._client = inventory.client
        self._timeout = timeout
        self._interval = interval
        self._deadline = time.monotonic() + timeout

    def is_off(self, index: int) -> bool:
        shown = self._inventory.find_node(index)
        rules.check_states(index, shown)
        if not rules.all_off(shown):
            return False
        self._confirm_no_others(index, shown)
        return True

    def turn_off(self, index: int) -> None:
        """Returns when every instance of the node is off."""
        next_cut: dict[str, float] = {}
        while True:
            shown = self._inventory.find_node(index)
            if rules.all_off(shown):
                self._confirm_no_others(index, shown)
                return

            for instance in shown:
                action = rules.cutting_action(instance)
                if action and time.monotonic() >= next_cut.get(instance.id, 0):
                    self._cut(index, instance, action)
                    next_cut[instance.id] = time.monotonic() + CUT_AGAIN_AFTER
            self._pause(index, shown)

    def turn_on(self, index: int) -> None:
        while True:
            instance = rules.instance_to_start(index, self._inventory.find_node(index))
            if instance is None:
                return
            if instance.is_off:
                instances.switch(self._client, START, instance)
                return
            self._pause(index, [instance])

    def check_device(self) -> None:
        """Check that EC2 responds, shows nodes, and lets this node switch their power."""
        living = [instance for instance in self._find_with_new_profile() if not instance.is_ending]
        if not living:
            cluster = self._inventory.cluster
            raise Failed(f"EC2 shows no node of the cluster {cluster} in this region and account")

        samples: dict[str, Instance] = {}
        for instance in living:
            actions = [TERMINATE] if instance.is_spot else [STOP, START]
            for action in actions:
                samples.setdefault(action, instance)
        for action, instance in samples.items():
            instances.check_permission(self._client, action, instance)

    def _find_with_new_profile(self) -> list[Instance]:
        give_up_at = time.monotonic() + PROFILE_DELAY
        while True:
            try:
                return self._inventory.find_reachable()
            except NoProfile:
                if time.monotonic() >= give_up_at:
                    raise
            time.sleep(self._interval)

    def _cut(self, index: int, instance: Instance, action: str) -> None:
        own_index = _own_index()
        if own_index is not None and own_index != index:
            rules.check_may_fence(own_index, self._inventory.find_node(own_index), index)

        try:
            instances.switch(self._client, action, instance)
        except ApiError as error:
            if error.code != "IncorrectInstanceState":  # it is changing: the next poll shows to what
                raise

    def _pause(self, index: int, shown: list[Instance]) -> None:
        if time.monotonic() >= self._deadline:
            states = [f"{instance.id} is {instance.state}" for instance in shown if not instance.is_off]
            raise Failed(f"node{index} is not off after {self._timeout:g} s: {', '.join(states)}")
        time.sleep(self._interval)

    def _confirm_no_others(self, index: int, shown: list[Instance]) -> None:
        """Raise Failed unless it is certain that the node has no instances but those that EC2 has shown."""
        inventory = self._inventory
        missing = rules.missing_ids(index, inventory.sightings(index), shown, datetime.now(UTC))
        if not missing:
            return

        for _ in range(CONFIRMATIONS):
            nodes = inventory.find_tagged()
            rules.check_credible(index, missing, nodes)
            by_id = instances.find(self._client, {"instance-id": missing})
            rules.check_consistent(index, inventory.cluster, shown, nodes.get(index, []), by_id)
            time.sleep(self._interval)

        if shown:  # without any sighting, the node would count as never seen
            inventory.forget(index, missing)


def parse_index(name: str) -> int | None:
    """1 for `node1` and for `1`; None for other names."""
    digits = name.removeprefix("node")
    return int(digits) if digits.isascii() and digits.isdecimal() else None


def _own_index() -> int | None:
    name = corosync.own_name() or socket.gethostname().partition(".")[0]
    return parse_index(name) if name.startswith("node") else None
