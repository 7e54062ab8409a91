"""Add, inspect and control services: command lines that the cluster keeps running."""

import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import TypedDict, Unpack

from ... import flows
from ...core.services.logs import Selection
from ...core.spec.service import Service
from ...core.spec.service_options import takes
from .access import Access
lazy from ...core.pacemaker.metadata import Metadata
lazy from ...core.pacemaker.views import ServiceView
lazy from ...core.postgresql.status import DatabaseView
lazy from ...core.services.difference import Plan
lazy from ...core.services.logs import LogLine
lazy from ...core.services.usage import Usage


class LogOptions(TypedDict, total=False):
    lines: int
    since: float
    until: float
    grep: str
    status: str


class ServiceMethods(Access):
    def services(self) -> list[ServiceView]:
        """Every service and the node that runs it."""
        return flows.services.views.overview(self._look())

    def service(self, service_id: str, *, wait: float = 0) -> ServiceView:
        """One service.

        `wait`: the time in seconds that it has to start.  Raises NotFound for an unknown id.
        """
        return flows.services.views.find(self._look(), service_id, wait=wait)

    def service_usage(self, service_id: str) -> Usage | None:
        """A service's requests, errors, response times, memory, processor time and starts in the last hour.

        None if no node that responds has measured it.
        """
        return flows.services.views.usage_of(self._look(), service_id)

    @takes(Service)
    def add_service(self, service: Service) -> ServiceView:
        """Run a command line on the cluster and keep it running.  The parameters are those of Service.

        Raises UsageError with every problem before anything is changed, ClusterError if it does not run.
        """
        return self.keep_alive(service)

    def keep_alive(self, service: Service) -> ServiceView:
        """Like add_service(), with a Service."""
        return self._do("service.add", flows.services.add.add, service)

    def check_service(self, service: Service) -> None:
        """Raise UsageError with every problem of that service; changes nothing."""
        flows.services.checks.check(self._look(), service)

    def agents(self, name: str = "") -> dict[str, Metadata]:
        """The resource agents that the nodes have, by name; `name`: only those that contain it."""
        return flows.services.agents.available(self._look(), name)

    def apply_services(
        self, services: Sequence[Service], *, keep: bool = False, dry_run: bool = False
    ) -> Plan:
        """Run exactly these services on the cluster, by one change; with `keep`, keep the others, too.

        Returns the differences; with `dry_run` nothing is changed.
        """
        apply = flows.services.apply.apply
        return self._do("service.apply", apply, services, keep_others=keep, compare=dry_run)

    def apply_file(
        self,
        path: str,
        *,
        keep: bool = False,
        show: Callable[[Plan], None] = lambda plan: None,
        added: Callable[[DatabaseView, Mapping[str, str]], None] = lambda found, passwords: None,
    ) -> Plan:
        """Like apply_services(), with the services of a file, and its databases.

        `show` receives the differences before the change, `added` each new database with its passwords.
        """
        apply = flows.clusterfile.services_file.apply_file
        return self._do("service.apply", apply, path, keep_others=keep, show=show, added=added)

    def export_services(self) -> str:
        """The services and databases of the cluster, as a file for apply_file()."""
        return flows.clusterfile.services_file.export(self._look())

    def service_url(self, service_id: str) -> str:
        """The URL of a running service, at the address that follows it or at that of its node."""
        return flows.services.open.url(self._look(), service_id)

    def open_service(self, service_id: str) -> AbstractContextManager[tuple[str, bool]]:
        """The URL of a running service from this computer, and whether it is that of a tunnel.

        That of a database, also as ID/NAME, or of a Redis has its login.
        The tunnel ends with the context.
        """
        return flows.services.open.connect(self._look(), service_id)

    def forward_port(self, service_id: str, port: int) -> AbstractContextManager[int]:
        """A port of this computer that leads to that port of a service, a database or a Redis.

        The tunnel ends with the context.
        """
        return flows.services.open.forward(self._look(), service_id, port)

    def run_as_service(
        self, service_id: str, command: str = "", *, on: int | None = None, enter: bool = False
    ) -> int:
        """Run a shell command on one node as that service would run, with the streams of this process.

        Without one it opens a shell, or runs a job now.  `on`: the index of the node.  Returns the exit code.
        `enter`: use the service's running container instead of a new one.
        """
        return flows.services.run.run(self._look(), service_id, command, on, enters=enter)

    def move_service(self, service_id: str, *, to: int) -> ServiceView:
        """Move a service to the node of that index."""
        return self._do_for("service.move", flows.services.move.move, service_id, to)

    def stop_service(self, service_id: str) -> ServiceView:
        """Stop a service until it is started again, or a file is applied.  It raises no alert."""
        return self._do_for("service.stop", flows.services.stop.stop, service_id)

    def start_service(self, service_id: str) -> ServiceView:
        """Start a service that does not run."""
        return self._do_for("service.start", flows.services.stop.start, service_id)

    def restart_service(self, service_id: str) -> ServiceView:
        """Stop a service and start it again."""
        return self._do_for("service.restart", flows.services.move.restart, service_id, runs_again=True)

    def cleanup_service(self, service_id: str) -> ServiceView:
        """Clear a service's failures, so that Pacemaker starts it again."""
        return self._do_for("service.cleanup", flows.services.move.cleanup, service_id)

    def remove_service(self, service_id: str) -> None:
        """Stop a service and remove it.  Raises UsageError while other services refer to it."""
        self._do("service.remove", flows.services.remove.remove, service_id)

    def remove_services(self) -> list[str]:
        """Stop all services and remove them.  Returns their ids."""
        return self._do("service.remove-all", flows.services.remove.remove_all)

    def service_log(
        self, service_id: str, *, access: bool = False, app: str = "", **selected: Unpack[LogOptions]
    ) -> list[LogLine]:
        """The last 50 `lines` of a service's log, from every node that ever ran it, by time.

        An empty id stands for all services, databases and Redis servers, or for those of an `app`.
        `since`, `until`: the earliest and the latest time, in seconds since 1970.
        `access`: the requests that the proxies have received for it instead.  `status`: only such requests.
        `grep`: only the lines and the requests that contain this text.
        Raises NodeFailures if a node is lost and no other has its lines, with all other lines as `results`.
        """
        session, selection = self._look(), _selection(**selected)
        sources = flows.services.views.log_sources(session, service_id, selection, access=access, app=app)
        return flows.services.logs.complete(session, sources, selection)

    def follow_log(
        self, service_id: str, *, access: bool = False, app: str = "", **selected: Unpack[LogOptions]
    ) -> Iterator[Sequence[LogLine]]:
        """The lines of service_log(), then the new lines at each item; never ends."""
        session, selection = self._look(), _selection(**selected)
        sources = flows.services.views.log_sources(session, service_id, selection, access=access, app=app)
        return flows.services.logs.follow(session, sources, selection)


def _selection(
    lines: int = 50, since: float = 0, until: float = 0, grep: str = "", status: str = ""
) -> Selection:
    return Selection(lines=lines, since=int(since), until=math.ceil(until), grep=grep, status=str(status))
