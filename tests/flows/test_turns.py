"""Commands that overlap on a simulated cluster.  The locks are real: the script of one machine runs here."""

import os
import random
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import Any

import pytest

from fabfile.core.errors import Busy, ClusterError
from fabfile.core.releases import history
from fabfile.core.result import Result
from fabfile.core.team import lock, record
from fabfile.effects.ssh.lease import Leases
from fabfile.effects.store.replica import Replica
from fabfile.flows import status
from fabfile.flows.alerts import history as timeline
from fabfile.flows.clusterfile import text
from fabfile.flows.puppet import programs
from fabfile.flows.team.turns import LockedTurn
from fabfile.library import Cluster

from . import test_file
from .deployments import Deployments, Killed
from .test_applications import write
from .test_file import Project

project = test_file.project

SEEDS = range(int(os.environ.get("CAMPAIGN_ROUNDS", "4")))


class LocalConversation:
    """A script on this host instead of a node."""

    def __init__(self, script: str) -> None:
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(["sh", "-c", script], stdin=pipe, stdout=pipe, bufsize=0)

    @property
    def is_open(self) -> bool:
        return not self.process.stdin.closed and self.process.poll() is None

    def send(self, content: bytes) -> None:
        try:
            self.process.stdin.write(content)
        except (OSError, ValueError) as error:
            raise ConnectionError from error

    def read_line(self) -> str:
        return self.process.stdout.readline().decode().strip()

    def close(self) -> None:
        self.process.stdin.close()
        self.process.wait(30)


@dataclass
class Team:
    """The operators of `production` and `staging`.  `stopped`: the commands that have ended slow work."""

    project: Project
    stopped: list[str]

    @property
    def cluster(self) -> Deployments:
        return self.project.cluster

    def up(self, app: str, source: str, wait: float | None = None, **keys: Any) -> None:
        web = {"command": "/bin/true", "source": source, "secret": "TOKEN", "copies": "all", **keys}
        file = text.load(write(self.project, app, {"services": {"web": web}}))
        Cluster("demo", report=self.cluster.report, lock_wait=wait).apply(file, yes=True)

    def during(self, *commands: Callable[[], object]) -> None:
        """Run one of these during each of the next builds and migrations."""
        waiting = list(commands)
        self.cluster.meanwhile = lambda: waiting and waiting.pop(0)()

    def version(self, app: str) -> str:
        """The name of the source that an application runs, after a check of the whole cluster."""
        self.project.state()
        return os.path.basename(self.cluster.saved.service(f"{app}-web").source)

    def statuses(self, app: str) -> list[str]:
        return [release.status for release in history.of(self.cluster.saved, f"{app}-web")]


@pytest.fixture
def team(project: Project, monkeypatch: pytest.MonkeyPatch) -> Iterator[Team]:
    conversations = []
    team = Team(project, [])
    sudo = Deployments.sudo

    def converse(cluster: Deployments, node: object, script: str, timeout: float) -> Any:
        conversations.append(LocalConversation(script))
        return conversations[-1], conversations[-1].read_line()

    def run(cluster: Deployments, node: Any, script: str, **options: Any) -> Result:
        if script.startswith("systemctl stop"):
            team.stopped.append(script)
            return Result(0, "", "")
        if "team/" not in getattr(script, "summary", ""):
            return sudo(cluster, node, script, **options)
        return Result(0, subprocess.check_output(["sh", "-c", script], text=True), "")

    monkeypatch.setattr(lock, "FOLDER", str(project.folder / "shared"))
    monkeypatch.setattr(lock, "LISTENING", 0.05)
    monkeypatch.setattr(Deployments, "sudo", run)
    monkeypatch.setattr(Deployments, "converse", converse, raising=False)
    monkeypatch.setattr(Deployments, "pinned", lambda cluster: cluster.saved, raising=False)
    monkeypatch.setattr(Deployments, "unguarded", lambda cluster: cluster, raising=False)
    monkeypatch.setattr(programs, "require_current", lambda session: None)
    monkeypatch.setattr(status, "status", lambda session: None)
    monkeypatch.setattr(timeline, "_send", lambda *_: None)
    store = project.cluster.session.store
    store.save_secret(os.path.basename(record.KEY), b"key")
    store.update_state(keyed={project.cluster.machines[0].id: "node0"})

    for source in ("one", "two"):
        team.up("production", source)
    team.up("staging", "one")
    yield team
    for conversation in conversations:
        conversation.close()
        conversation.process.stdout.close()


SLOW = {"build": "make", "migrate": "alter"}


@pytest.mark.parametrize("skipped", [0, 3], ids=["its build", "its migration"])
def test_other_applications_go_on_during_a_deployment(team: Team, skipped: int) -> None:
    def others() -> None:
        demo = Cluster("demo", lock_wait=0)
        demo.rollback_application("production")
        demo.set_secret("production.TOKEN", "new")
        assert not demo.plan(text.load(write(team.project, "blog", {}))).steps

    team.during(*[lambda: None] * skipped, others)
    team.up("staging", "three", **SLOW)

    assert (team.version("production"), team.version("staging")) == ("one", "three")
    assert team.cluster.secrets_of("production-web") == [{"TOKEN": "new"}] * 3
    assert team.cluster.migrations == [("staging-web", "alter")]
    assert team.statuses("staging") == ["superseded", "current"]


def test_a_first_deployment_is_not_cancelled_by_another_application(team: Team) -> None:
    team.during(partial(team.up, "production", "three", wait=0))
    team.up("blog", "one", **SLOW)
    assert (team.version("production"), team.statuses("blog")) == ("three", ["current"])


def test_a_home_that_fetches_the_record_and_locks_again_still_knows_the_deployment(team: Team) -> None:
    replies = []

    def lock_twice() -> None:
        session = team.cluster.session
        scope = lock.Scope(application="production", is_exclusive=False)
        leases = Leases(Replica(session.store, "local"), session.spec.id, "a colleague", scope)
        replies.extend(leases.take(session.remote, team.cluster.machines[0]) for _ in range(2))
        leases.release()

    team.during(lock_twice)
    team.up("staging", "two", migrate="alter")
    assert [reply.others for reply in replies] == [("staging",)] * 2


def test_an_overtaken_deployment_keeps_the_files_of_its_start(team: Team) -> None:
    def edit_and_overtake() -> None:
        team.up("production", "one", wait=0)
        (team.project.folder / "three/version").write_text("half edited")

    team.during(edit_and_overtake)
    team.up("staging", "three", **SLOW)
    assert team.statuses("staging") == ["superseded", "current"]


def test_a_migration_that_fails_meanwhile_is_recorded_beside_the_other_change(team: Team) -> None:
    team.during(partial(team.up, "production", "three", wait=0))
    with pytest.raises(ClusterError, match="no such column"):
        team.up("staging", "two", migrate="false")
    assert (team.version("production"), team.statuses("staging")) == ("three", ["current", "failed"])


def test_the_same_application_and_changes_of_the_cluster_wait_and_are_told_for_whom(team: Team) -> None:
    def refused() -> None:
        for command in (partial(team.up, "staging", "one", wait=1), Cluster("demo").remove_services):
            with pytest.raises(Busy, match=r"process \d+ \(up of staging, "):
                command()
        team.stopped.append("tried")

    team.during(refused)
    team.up("staging", "two", migrate="alter")
    assert team.stopped == ["tried"]
    assert [note for note in team.cluster.report.notes if "for the lock" in note and "up of staging" in note]


@pytest.mark.parametrize("by", ["application", "service"])
def test_a_rollback_takes_over_from_the_migration_of_its_application(team: Team, by: str) -> None:
    demo = Cluster("demo")
    if by == "application":
        team.during(partial(demo.rollback_application, "production"))
    else:
        team.during(partial(demo.rollback_service, "production-web"))
    with pytest.raises(ClusterError, match=r"\(service.rollback of production, .* has taken over"):
        team.up("production", "three", migrate="alter")

    assert "sirikata-migrate-production-web" in team.stopped[0]
    assert team.version("production") == "two"
    assert team.statuses("production") == ["superseded", "current", "interrupted"]


def test_a_rollback_takes_over_from_a_switch(team: Team, monkeypatch: pytest.MonkeyPatch) -> None:
    configure = Deployments._configure

    def configure_and_roll_back(cluster: Deployments, cib: str) -> None:
        monkeypatch.setattr(Deployments, "_configure", configure)
        configure(cluster, cib)
        with pytest.raises(Busy):  # it would wait for the end of this very call
            Cluster("demo", lock_wait=1).rollback_application("production")
        time.sleep(20 * lock.LISTENING)

    monkeypatch.setattr(Deployments, "_configure", configure_and_roll_back)
    with pytest.raises(ClusterError, match="has taken over"):
        team.up("production", "three")
    assert len({copy["release"] for copy in team.cluster.running("production-web")}) == 2

    Cluster("demo").rollback_application("production")
    assert team.version("production") == "two"
    team.up("production", "three")
    assert team.version("production") == "three"


def test_a_switch_pauses_for_the_rollback_of_another_application(
    team: Team, monkeypatch: pytest.MonkeyPatch
) -> None:
    configure = Deployments._configure
    once = LockedTurn.once
    releases_meanwhile = set()

    def configure_and_wait(cluster: Deployments, cib: str) -> None:
        monkeypatch.setattr(Deployments, "_configure", configure)
        configure(cluster, cib)
        with pytest.raises(Busy):  # it would wait for the end of this very call
            Cluster("demo", lock_wait=1).rollback_application("production")
        monkeypatch.setattr(LockedTurn, "once", roll_back_first)
        time.sleep(20 * lock.LISTENING)

    def roll_back_first(turn: LockedTurn, *work: Any) -> object:
        monkeypatch.setattr(LockedTurn, "once", once)
        Cluster("demo", lock_wait=0).rollback_application("production")
        releases_meanwhile.update(copy["release"] for copy in team.cluster.running("staging-web"))
        return once(turn, *work)

    monkeypatch.setattr(Deployments, "_configure", configure_and_wait)
    team.up("staging", "three", migrate="alter")

    assert len(releases_meanwhile) == 2
    assert [note for note in team.cluster.report.notes if "pausing for" in note and "of production" in note]
    assert (team.version("production"), team.version("staging")) == ("one", "three")
    assert team.cluster.migrations == [("staging-web", "alter")]
    assert team.statuses("staging") == ["superseded", "current"]


@pytest.mark.parametrize("seed", SEEDS)
def test_no_interleaving_or_interruption_loses_a_change(
    team: Team, seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    chance = random.Random(seed)
    versions = {"production": "two", "staging": "one"}
    tokens = dict.fromkeys(versions, "first")
    busy: list[str] = []

    def command() -> None:
        """Change an application that is not being deployed, and repeat that after a kill."""
        free = [app for app in versions if app not in busy]
        if not free or (busy and chance.random() < 0.5):
            return
        app = chance.choice(free)
        word = f"v{chance.getrandbits(32)}"
        if chance.random() < 0.3:
            act = partial(Cluster("demo", lock_wait=0).set_secret, f"{app}.TOKEN", word)
            tokens[app] = word
        else:
            keys = {key: value for key, value in SLOW.items() if chance.random() < 0.7}
            act = partial(team.up, app, word, wait=0, **keys)
            versions[app] = word
        busy.append(app)
        team.cluster.patience = chance.choice([-1, chance.randrange(25)])
        with suppress(Killed):
            act()
        was_killed = team.cluster.patience >= 0
        team.cluster.patience = -1
        if was_killed:
            act()
        busy.remove(app)

    monkeypatch.delenv("TOKEN")
    team.cluster.meanwhile = command
    for _ in range(3):
        command()
        assert {app: team.version(app) for app in versions} == versions
        assert {app: team.cluster.secrets_of(f"{app}-web")[0]["TOKEN"] for app in tokens} == tokens
