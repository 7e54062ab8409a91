"""When a command stops waiting for services: Pacemaker itself repeats a failed start for ever."""

from collections.abc import Collection, Sequence

from ..pacemaker.status import RUNNING, ClusterStatus, Failure
from ..spec.relations import needed
from ..spec.service import Service


def nodes_running(status: ClusterStatus, service_id: str) -> set[str]:
    """The nodes on which a service has started, and has not failed."""
    nodes: set[str] = set()
    for instance in status.resources:
        if instance.id == service_id and instance.role in RUNNING and not instance.failed:
            nodes.update(instance.nodes)
    return nodes


def starts_in_progress(status: ClusterStatus) -> set[tuple[str, str]]:
    """The id of each resource that is starting, with its node."""
    starting = [resource for resource in status.resources if resource.role == "Starting"]
    return {(resource.id, node) for resource in starting for node in resource.nodes}


def is_starting(status: ClusterStatus, service_id: str) -> bool:
    """Whether a start of a service is under way, and it runs nowhere yet."""
    starting = {resource for resource, _ in starts_in_progress(status)}
    return service_id in starting and not nodes_running(status, service_id)


class Attempts:
    """The starts of services after a change.

    A start that fails early may succeed on the next node, at little cost.  One that has used up its
    `start-timeout` makes its service overdue.

    known    the failures from before the change
    earlier  the starts that were in progress then: their failures belong to the former settings
    """

    def __init__(
        self,
        services: Sequence[Service],
        known: Collection[Failure] = (),
        earlier: Collection[tuple[str, str]] = (),
    ) -> None:
        self._services = services
        self._known = set(known)
        self._earlier = set(earlier)
        self.overdue: set[str] = set()

    def are_hopeless(self, status: ClusterStatus) -> bool:
        """Whether a service is overdue, and no other one is worth waiting for."""
        self._note_failures(status)
        if not self.overdue:
            return False
        return all(nodes_running(status, service.id) for service in self._hopeful())

    def are_complete(self, status: ClusterStatus) -> bool:
        """Whether each service runs, with a copy on every usable node if it has copies, or is overdue."""
        self._note_failures(status)
        usable = {node.name for node in status.nodes if node.online and not node.idle}
        for service in self._hopeful():
            nodes = nodes_running(status, service.id)
            if not nodes or service.copies == "promotable":  # only a settled cluster has finished promoting
                return False
            if service.copies and not nodes.issuperset(usable):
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
            elif failure.seconds >= timeouts[failure.resource]:
                self.overdue.add(failure.resource)

    def _hopeful(self) -> list[Service]:
        """The services that are not overdue, and refer to none that is."""
        if not self.overdue:
            return list(self._services)
        return [
            service
            for service in self._services
            if self.overdue.isdisjoint(needed(service.id, self._services))
        ]
