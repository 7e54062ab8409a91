"""The instances of the cluster's nodes: those that EC2 shows, and those that this node has seen before."""

import json
import os
import sys
from contextlib import suppress

from .. import files
from ..ec2 import instances
from ..ec2.client import ApiError, Client
from ..ec2.instances import Instance
from ..shared.contract import TAG_ID, TAG_ROLE
from . import ec2_rules as rules


class Inventory:
    """`path` is the file that keeps the sightings.  Methods raise ApiError.

    Known instances are named by id.  EC2 removes the tags of terminated ones, and while a zone is disrupted,
    only calls that name instances of other zones succeed (EC2 API reference, "DescribeInstances").
    """

    def __init__(self, client: Client, cluster: str, path: str) -> None:
        self.client = client
        self.cluster = cluster
        self._path = path
        self._is_disrupted = False  # whether EC2 failed to find instances by their tags

    def find_node(self, index: int) -> list[Instance]:
        """The known instances of a node; if all of these are off, any others, too."""
        known = self._find_known(index)
        if self._is_disrupted or not rules.all_off(known):
            return known

        try:
            tagged = self.find_tagged().get(index, [])
        except ApiError as error:
            if not error.is_outage or not known:
                raise
            self._is_disrupted = True
            return known

        by_id = {instance.id: instance for instance in known + tagged}
        combined = list(by_id.values())
        self._remember({index: combined})
        return combined

    def find_tagged(self) -> dict[int, list[Instance]]:
        """All instances with the tags of nodes, by index."""
        nodes: dict[int, list[Instance]] = {}
        selection = {f"tag:{TAG_ID}": [self.cluster], f"tag:{TAG_ROLE}": ["node"]}
        for instance in instances.find(self.client, selection):
            if instance.node_index is not None:
                nodes.setdefault(instance.node_index, []).append(instance)
        self._remember(nodes)
        return nodes

    def find_reachable(self) -> list[Instance]:
        """The instances of all nodes; while a zone is disrupted, the known ones elsewhere."""
        reachable = []
        try:
            for node_instances in self.find_tagged().values():
                reachable += node_instances
        except ApiError as error:
            if not error.is_outage:
                raise
            for index in self._load():
                with suppress(ApiError):
                    reachable += self._find_known(int(index))
            if not reachable:
                raise
        return reachable

    def sightings(self, index: int) -> rules.Sightings:
        return self._load().get(str(index), {})

    def forget(self, index: int, instance_ids: list[str]) -> None:
        record = self._load()
        for instance_id in instance_ids:
            record.get(str(index), {}).pop(instance_id, None)
        self._save(record)

    def _find_known(self, index: int) -> list[Instance]:
        known = []
        for instance_id in self.sightings(index):
            known += instances.find_by_id(self.client, instance_id)
        return [instance for instance in known if rules.still_belongs(instance, self.cluster, index)]

    def _remember(self, nodes: dict[int, list[Instance]]) -> None:
        record = self._load()
        for index, node_instances in nodes.items():
            record[str(index)] = rules.updated_sightings(record.get(str(index), {}), node_instances)
        self._save(record)

    def _load(self) -> dict[str, rules.Sightings]:
        try:
            return dict(json.loads(files.read_text(self._path)))
        except ValueError:
            return {}

    def _save(self, record: dict[str, rules.Sightings]) -> None:
        try:
            os.makedirs(os.path.dirname(self._path), mode=0o700, exist_ok=True)
            files.replace(self._path, json.dumps(record).encode())
        except OSError as error:  # a full disk must not prevent fencing
            print(f"{self._path} cannot be written: {error}", file=sys.stderr)
