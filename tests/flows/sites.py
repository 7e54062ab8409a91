"""A simulated cluster with a proxy."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.pacemaker.cib import agent_parameters
from fabfile.core.preview import Step
from fabfile.core.services.capacity import wish_problems
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.routes import Route, routes_of
from fabfile.core.spec.service import Service
from fabfile.effects.store.store import Store
from fabfile.flows import loop
from fabfile.flows.phase import Operation, Phase
from fabfile.flows.proxy import routing
from fabfile.flows.releases import phase as releases
from fabfile.flows.services import apply, hosts, phase
from fabfile.flows.session import Session
from fabfile.library import previews
from tests.builders import service

from .deployments import Deployments, deployments

INDEXES = (0, 1, 2)
SHOP = "shop.test"


@dataclass
class Site:
    """A cluster, the routes of its proxy, and the URLs that had no running service after some change."""

    cluster: Deployments
    folder: Path
    routes: Sequence[Route] = ()
    outages: set[str] = field(default_factory=set)

    def source(self, version: str = "1") -> str:
        folder = self.folder / version
        folder.mkdir(exist_ok=True)
        (folder / "version").write_text(version)
        return str(folder)

    def web(self, service_id: str, **changes: Any) -> Service:
        options = {"source": self.source(), "copies": "all", "port": 8000, "domains": [SHOP]}
        return service(service_id, **options | changes)

    def apply(self, *wanted: Service) -> None:
        self.outages.clear()
        apply.apply(self.cluster.session, wanted)

    def plan(self, *wanted: Service) -> Sequence[Step]:
        return previews.preview(lambda: apply.apply(self.cluster.session, wanted)).steps

    def up(self) -> None:
        loop.take(self.cluster.session, releases.PHASE)
        loop.take(self.cluster.session, self.phase())
        loop.take(self.cluster.session, phase.PHASE)

    def phase(self) -> Phase[Sequence[Route]]:
        """The repairs of its proxy."""

        def plan(spec: ClusterSpec, present: Sequence[Route]) -> list[Operation]:
            routes = routes_of(spec.services)
            steps = [] if set(present) == set(routes) else [Step(spec.name, "reload the proxy")]
            return [Operation(steps, lambda session: self.route(session, routes))]

        return Phase(gather=lambda session: self.routes, plan=plan)

    def route(self, session: Session, routes: Sequence[Route], *_: object, **_services: object) -> None:
        self.cluster.count_change()
        self.routes = routes
        self.note_outages()

    def note_outages(self) -> None:
        # The first route of a name and a path counts.
        for route in {str(route): route for route in reversed(self.routes)}.values():
            if not any("port" in process for process in self.cluster.running(route.service)):
                self.outages.add(str(route))

    def whole(self) -> set[str]:
        """The ids of the services, after a check that all of them run and are served as they are saved."""
        saved = self.cluster.saved.services
        assert self.cluster.present == {known.id: known for known in saved}
        for known in saved:
            assert self.cluster.running(known.id) == [agent_parameters(known)] * (3 if known.copies else 1)
        assert set(self.routes) == set(routes_of(saved))
        assert "trial" not in self.cluster.cib
        return {known.id for known in saved}


@contextmanager
def simulated_site(folder: Path) -> Iterator[Site]:
    """Each specification that it saves must also be accepted as a file."""
    save_spec = Store.save_spec

    def save_if_valid(store: Store, spec: ClusterSpec) -> None:
        problems = wish_problems(spec.services, spec.indexes, databases=spec.database_ids)
        assert not problems, problems
        save_spec(store, spec)

    with deployments(folder / "home") as cluster, pytest.MonkeyPatch.context() as patch:
        site = Site(cluster, folder)
        configure = Deployments._configure

        def configure_and_look(cluster: Deployments, cib: str) -> None:
            configure(cluster, cib)
            site.note_outages()

        patch.setattr(Deployments, "_configure", configure_and_look)
        patch.setattr(Store, "save_spec", save_if_valid)
        patch.setattr(routing, "route", site.route)
        # The simulation has no network.
        patch.setattr(routing, "require_possible", lambda *_: None)
        patch.setattr(routing, "require_ports", lambda *_: None)
        patch.setattr(hosts, "check_hosts", lambda *_: None)
        yield site
