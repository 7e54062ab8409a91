"""When a command stops waiting for services: Pacemaker itself repeats a failed start for ever."""

from collections.abc import Collection, Sequence

from ..pacemaker.status import RUNNING, ClusterStatus, Failure
from ..spec import copies
from ..spec.relations import needed, pin
from ..spec.service import Service


def nodes_running(status: ClusterStatus, service_id: str) -> set[str]:
    """The nodes on which a service has started, and has not failed."""
    nodes: set[str] = set()
    for instance in status.resources:
        if instance.id == service_id and instance.role in RUNNING and not instance.failed:
            nodes.update(instance.nodes)
    return nodes


def count_running(status: ClusterStatus, service_id: str) -> int:
    """The number of the copies of a service that have started, and have not failed."""
    started = [copy for copy in status.resources if copy.id == service_id and copy.role in RUNNING]
    return sum(not copy.failed for copy in started)


def unstoppable_starts(status: ClusterStatus) -> set[tuple[str, str]]:
    """The id of each resource whose start Pacemaker has to finish before it can stop it, with its node."""
    starts = set()
    for resource in status.resources:
        if resource.role == "Starting" and not resource.is_detached:
            starts |= {(resource.id, node) for node in resource.nodes}
    return starts


def is_starting(status: ClusterStatus, service_id: str) -> bool:
    """Whether a start of a service is under way, and it runs nowhere yet."""
    starting = {
        resource.id for resource in status.resources if resource.role == "Starting" and resource.nodes
    }
    return service_id in starting and not nodes_running(status, service_id)


def is_inactive(status: ClusterStatus, service_id: str) -> bool:
    """Whether the cluster has a service, and takes it for active nowhere."""
    instances = [resource for resource in status.resources if resource.id == service_id]
    return bool(instances) and not any(instance.active for instance in instances)


def failed_to_start(status: ClusterStatus, ids: Sequence[str]) -> list[str]:
    """The ids of those services that run nowhere after a failed start."""
    failed = {failure.resource for failure in status.failures if failure.operation == "start"}
    return [
        service_id for service_id in ids if service_id in failed and not nodes_running(status, service_id)
    ]


def failed_first(status: ClusterStatus, ids: Sequence[str]) -> list[str]:
    """The ids in the order for an error: a service that has failed, before those that are still starting."""
    return list(dict.fromkeys([*failed_to_start(status, ids), *ids]))


def _usable_nodes(status: ClusterStatus) -> set[str]:
    return {node.name for node in status.nodes if node.online and not node.idle}


def _has_its_number(status: ClusterStatus, service: Service) -> bool:
    """Whether all of its copies run, and no surplus one is left."""
    active = [copy for copy in status.resources if copy.id == service.id and copy.active]
    return count_running(status, service.id) == len(active) == copies.number(service)


class Attempts:
    """The starts of services after a change.

    A start that fails early may succeed on the next node, at little cost.  One that has used up its
    `start-timeout` makes its service overdue.  A service that runs nowhere has failed once it is overdue, or
    once each usable node has tried it.

    known    the failures from before the change
    earlier  the unstoppable starts of that time: their failures belong to the former settings
    """

    def __init__(
        self,
        services: Sequence[Service],
        known: Collection[Failure] = (),
        earlier: Collection[tuple[str, str]] = (),
    ) -> None:
        self.ids = [service.id for service in services]
        self._services = services
        self._known = set(known)
        self._earlier = set(earlier)
        self._failed_on: dict[str, set[str]] = {}
        self.overdue: set[str] = set()

    def are_hopeless(self, status: ClusterStatus) -> bool:
        """Whether a service has failed; or a copy is overdue, and no other service is worth waiting for."""
        self._note_failures(status)
        if self._has_failed_service(status):
            return True
        if not self.overdue:
            return False
        return all(nodes_running(status, service.id) for service in self._hopeful())

    def are_complete(self, status: ClusterStatus) -> bool:
        """Whether a service has failed; or each runs, with all of its copies, or is overdue."""
        self._note_failures(status)
        if self._has_failed_service(status):
            return True
        usable = _usable_nodes(status)
        for service in self._hopeful():
            nodes = nodes_running(status, service.id)
            if not nodes or service.copies == "promotable":  # only a settled cluster has finished promoting
                return False
            if copies.number(service):
                if not _has_its_number(status, service):
                    return False
            elif service.copies and not nodes.issuperset(usable):
                return False
        return True

    def _note_failures(self, status: ClusterStatus) -> None:
        timeouts = {service.id: service.start_timeout for service in self._services}
        for failure in status.failures:
            if failure in self._known or failure.operation != "start" or failure.resource not in timeouts:
                continue
            self._known.add(failure)
            if (failure.resource, failure.node) in self._earlier:
                self._earlier.remove((failure.resource, failure.node))
                continue
            self._failed_on.setdefault(failure.resource, set()).add(failure.node)
            if failure.seconds >= timeouts[failure.resource]:
                self.overdue.add(failure.resource)

    def _has_failed_service(self, status: ClusterStatus) -> bool:
        for service in self._services:
            tried = self._failed_on.get(service.id)
            if not tried or nodes_running(status, service.id):
                continue
            is_bound = pin(service) is not None
            if service.id in self.overdue or is_bound or tried >= _usable_nodes(status):
                return True
        return False

    def _hopeful(self) -> list[Service]:
        """The services that are not overdue, and refer to none that is."""
        if not self.overdue:
            return list(self._services)
        return [
            service
            for service in self._services
            if self.overdue.isdisjoint(needed(service.id, self._services))
        ]
