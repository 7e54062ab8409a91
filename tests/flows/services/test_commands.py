"""The six commands that change a service: their results, and an interruption after each of their changes."""

import itertools
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.errors import ClusterError
from fabfile.core.pacemaker import edit
from fabfile.core.pacemaker.cib import agent_parameters
from fabfile.core.services import change
from fabfile.core.spec.service import Service
from fabfile.flows import loop
from fabfile.flows.releases import phase as releases
from fabfile.flows.services import add, apply, deploy, phase, secrets
from tests.builders import service
from tests.flows.deployments import Deployments, Place, Process, deployments

JOB = service("job")


@dataclass
class Shop:
    """A cluster that runs the second release of `web`, with a copy on each node and the secret KEY."""

    cluster: Deployments
    folder: Path

    def web(self, version: str, **changes: Any) -> Service:
        """The service with that version of its source."""
        self.folder.mkdir(exist_ok=True)
        (self.folder / "version").write_text(version)
        options = {"source": str(self.folder), "migrate": "migrate", "copies": "all", "secrets": ["KEY"]}
        return service(**options | changes)

    def add(self, wanted: Service) -> object:
        return add.add(self.cluster.session, wanted)

    def deploy(self, version: str, **settings: Any) -> Any:
        return deploy.deploy(self.cluster.session, "web", self.web(version).source, settings)

    def rollback(self, number: int | None = None) -> object:
        return deploy.rollback(self.cluster.session, "web", number)

    def apply(self, *wanted: Service) -> object:
        return apply.apply(self.cluster.session, wanted)

    def set_secret(self, value: str) -> object:
        return secrets.set_secret(self.cluster.session, "KEY", value)

    def up(self) -> None:
        loop.take(self.cluster.session, releases.PHASE)
        loop.take(self.cluster.session, phase.PHASE)

    def statuses(self) -> list[str]:
        return [release.status for release in self.cluster.saved.releases if release.service.id == "web"]

    def state(self) -> dict[str, object]:
        """What the user can see, after a check that every process runs as its service is saved."""
        cluster = self.cluster
        assert cluster.present == {saved.id: saved for saved in cluster.saved.services}
        for saved in cluster.saved.services:
            assert cluster.running(saved.id) == [agent_parameters(saved)] * (3 if saved.copies else 1)
        assert "pending" not in self.statuses()
        return {
            "services": {saved.id: (saved.release, saved.env) for saved in cluster.saved.services},
            "secrets": cluster.secrets_of("web"),
            "stored": cluster.session.store.secret("secret-KEY"),
        }


@pytest.fixture
def shop(tmp_path: Path) -> Iterator[Shop]:
    with deployments(tmp_path / "home") as cluster:
        made = Shop(cluster, tmp_path / "source")
        made.set_secret("first")
        made.add(made.web("1"))
        made.deploy("2")
        cluster.stops.clear()
        cluster.migrations.clear()
        yield made


def lose_web(shop: Shop) -> None:
    shop.cluster.edit(lambda cib: edit.section(cib, "resources").clear())


@dataclass(frozen=True)
class Command:
    """A command, the statuses of the releases of `web` after it, and how often `web` migrates and stops."""

    run: Callable[[Shop], object]
    statuses: list[str]
    migrations: int = 0
    stops: int = 0
    prepare: Callable[[Shop], object] = lambda shop: None


UNCHANGED = ["superseded", "current"]
DEPLOYED = ["superseded", "superseded", "current"]
COMMANDS = {
    "add": Command(lambda shop: shop.add(shop.web("2", service_id="api", migrate="")), UNCHANGED),
    "deploy": Command(lambda shop: shop.deploy("3"), DEPLOYED, migrations=1, stops=3),
    "rollback": Command(lambda shop: shop.rollback(1), ["current", "rolled back"], stops=3),
    "apply": Command(lambda shop: shop.apply(shop.web("3"), JOB), DEPLOYED, migrations=1, stops=3),
    "secret": Command(lambda shop: shop.set_secret("second"), UNCHANGED, stops=3),
    "up": Command(Shop.up, UNCHANGED, stops=3, prepare=lose_web),
}


@pytest.mark.parametrize("name", COMMANDS)
def test_a_command_has_its_effect_and_none_the_second_time(shop: Shop, name: str) -> None:
    command = COMMANDS[name]
    command.prepare(shop)
    for _ in range(2):
        command.run(shop)
        shop.state()
        assert shop.statuses() == command.statuses
        assert (len(shop.cluster.migrations), len(shop.cluster.stops)) == (command.migrations, command.stops)


@pytest.mark.parametrize("name", COMMANDS)
@pytest.mark.parametrize("then", ["again", "up"])
def test_after_any_interruption_the_command_resumes_and_up_leaves_a_whole_state(
    shop: Shop, name: str, then: str
) -> None:
    command = COMMANDS[name]
    start = shop.state()
    command.prepare(shop)
    restore = shop.cluster.snapshot()
    command.run(shop)
    end = shop.state()

    for count in itertools.count():
        restore()
        if not shop.cluster.killed(lambda: command.run(shop), after=count):
            break
        if then == "again":
            command.run(shop)
            assert shop.state() == end, f"killed after {count} changes"
            assert len(shop.cluster.migrations) == command.migrations
        else:
            shop.up()
            assert shop.state()["secrets"] in (start["secrets"], end["secrets"])
    assert count > 0


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        (lambda shop: shop.deploy("3", env={"MODE": "exits"}), "web has returned to release 2"),
        (lambda shop: shop.deploy("3", migrate="false"), "no such column"),
        (lambda shop: shop.deploy("3", migrate="poweroff"), "(?s)no service has changed.*same command again"),
        (lambda shop: shop.apply(shop.web("3", env={"MODE": "hangs"})), "web has returned to release 2"),
        (lambda shop: shop.set_secret("wrong"), "web has returned to release 2"),
    ],
    ids=["exits", "migration", "lost during the migration", "never ready", "secret"],
)
def test_a_change_that_fails_is_undone(shop: Shop, command: Callable[[Shop], object], reason: str) -> None:
    before = shop.state()
    with pytest.raises(ClusterError, match=reason):
        command(shop)
    assert shop.state() == before
    assert len(shop.cluster.stops) <= 1, "the other copies keep serving"


@pytest.mark.parametrize("command", ["deploy", "apply"])
def test_a_changed_migration_runs_although_the_files_are_the_same(shop: Shop, command: str) -> None:
    for _ in range(2):
        shop.deploy("2", migrate="more") if command == "deploy" else shop.apply(shop.web("2", migrate="more"))
    assert (shop.cluster.migrations, shop.cluster.stops) == ([("web", "more")], [])
    assert shop.statuses() == DEPLOYED


def with_a_start_that_hangs(shop: Shop) -> None:
    """Add `api`, whose first release never becomes ready; Pacemaker is about to fail its next attempt."""
    with pytest.raises(ClusterError, match="api"):
        shop.add(shop.web("2", service_id="api", env={"MODE": "hangs"}))
    for (service_id, _), process in shop.cluster.processes.items():
        if service_id == "api":
            process.state = "starting"
            process.deadline = shop.cluster.clock.now + 10


def test_the_correction_of_a_service_that_never_ran_is_not_blamed_for_an_earlier_start(shop: Shop) -> None:
    with_a_start_that_hangs(shop)
    restore = shop.cluster.snapshot()
    for count in itertools.count():
        restore()
        was_killed = shop.cluster.killed(
            lambda: shop.apply(shop.web("2"), shop.web("2", service_id="api")), count
        )
        shop.apply(shop.web("2"), shop.web("2", service_id="api"))
        assert len(shop.cluster.running("api")) == 3
        if not was_killed:
            break
    releases = [release for release in shop.cluster.saved.releases if release.service.id == "api"]
    assert [release.status for release in releases] == ["failed", "current"]


def test_a_failed_correction_does_not_return_to_a_release_that_never_ran(shop: Shop) -> None:
    with_a_start_that_hangs(shop)
    with pytest.raises(ClusterError, match="api keeps its new settings"):
        shop.apply(shop.web("2"), shop.web("2", service_id="api", env={"MODE": "exits"}))
    assert shop.cluster.present["api"].env == shop.cluster.saved.service("api").env == (("MODE", "exits"),)


def test_a_stopped_service_gets_a_new_secret_and_stays_stopped(shop: Shop) -> None:
    shop.cluster.edit(lambda cib: change.halt(cib, ["web"]))
    assert shop.set_secret("second") == []
    assert (shop.cluster.stopped, shop.cluster.present["web"]) == ({"web"}, shop.cluster.saved.service("web"))


def test_only_the_first_copy_has_to_stay_up_before_the_next_one_restarts(
    shop: Shop, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = shop.cluster
    launch = Deployments._launch
    times = []

    def timed(self: Deployments, place: Place, parameters: dict[str, str]) -> Process:
        times.append(self.clock.now)
        return launch(self, place, parameters)

    monkeypatch.setattr(Deployments, "_launch", timed)
    shop.deploy("next", min_uptime=60)
    first, second, third = times
    assert second - first >= 60
    assert third - second < 60
    assert cluster.clock.now - third >= 60


@pytest.mark.parametrize("node", ["node1", "node2"])
def test_a_later_copy_that_does_not_stay_up_returns_all_to_the_last_release(
    shop: Shop, monkeypatch: pytest.MonkeyPatch, node: str
) -> None:
    before = shop.state()
    [release] = {parameters["release"] for parameters in shop.cluster.running("web")}
    launch = Deployments._launch

    def doomed(self: Deployments, place: Place, parameters: dict[str, str]) -> Process:
        process = launch(self, place, parameters)
        if place == ("web", node) and parameters["release"] != release:
            process.deadline = self.clock.now + 30
        return process

    monkeypatch.setattr(Deployments, "_launch", doomed)
    with pytest.raises(ClusterError, match=f"(?s){node}.*has returned"):
        shop.deploy("next", min_uptime=60)
    assert shop.state() == before
