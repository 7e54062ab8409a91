"""Kills, deployments and power cuts that overlap, among six ill-mannered services.

Each service returns, the healthy one notices only the loss of its own node, and the status is never wrong for
long.  `CAMPAIGN_ROUNDS` (40) and `CAMPAIGN_SEED` (a new one each time, printed) choose the rounds.
"""

import os
import random
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

import pytest

from ..integration.lab import SUDO, Home, call, eventually
from .faults import Victim
from .neighbourhood import NODES, SERVICES, Neighbourhood, Process, neighbourhood

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "40"))
SEED = int(os.environ.get("CAMPAIGN_SEED", str(time.time_ns() % 1_000_000)))
TARGETS = sorted(SERVICES.keys() - {"healthy"})
ROUNDS_BETWEEN_RESTS = 5
# Seconds on an idle host until a service has a new process: after a kill, and after the loss of its node.
RESTART = 5
FAILOVER = 10


@dataclass
class Deployment:
    """A running command.  `is_disturbed`: a fault has hit its service or a node, so it may fail."""

    service: str
    version: str
    command: "subprocess.Popen[str]"
    is_disturbed: bool = False


@dataclass
class Game:
    """The faults so far.  `restarts` and `failovers` are the seconds until a service had a new process."""

    scene: Neighbourhood
    chance: random.Random
    versions: dict[str, str] = field(default_factory=lambda: dict.fromkeys(SERVICES, "first"))
    deployment: Deployment | None = None
    restarts: list[float] = field(default_factory=list)
    failovers: list[float] = field(default_factory=list)

    def play(self, number: int) -> list[str]:
        """One round.  Returns its story."""
        scene = self.scene
        story = (
            self.end_deployment() if self.deployment and self.deployment.command.poll() is not None else []
        )
        bystanders = {service: scene.processes[service] for service in ("healthy", "dependent")}
        if not self.deployment and number > 1 and self.chance.random() < 0.7:
            story.append(self.begin_deployment(number))
        if self.deployment:
            bystanders.pop(self.deployment.service, None)

        # The first round is the plainest case: one service dies while another one starts.
        victims = self.chance.sample(TARGETS, 2) if number > 1 else ["slow-start", "slow-stop"]
        for service in victims:
            time.sleep(self.chance.uniform(2, 6))
            bystanders.pop(service, None)
            story.append(self.kill(service))
        assert scene.refusals == []

        if number > 1 and self.chance.random() < 1 / 3:
            node = self.chance.choice(NODES)
            bystanders = {name: former for name, former in bystanders.items() if node not in dict(former)}
            story.append(self.cut(node))
        assert {service: scene.processes[service] for service in bystanders} == bystanders
        assert (scene.refusals, scene.complaints) == ([], [])
        return story

    def begin_deployment(self, number: int) -> str:
        service = self.chance.choice(TARGETS)
        version = f"{self.chance.choice(['good', 'bad'])} {number}"
        folder = self.scene.folder / service
        (folder / "version").write_text(version)
        cluster = self.scene.cluster
        command = cluster.home.start("service.deploy", cluster.name, service, str(folder))
        self.deployment = Deployment(service, version, command, is_disturbed=service == "crashing")
        return f"deploying {version} of {service}"

    def end_deployment(self) -> list[str]:
        deployment = self.deployment
        if deployment is None:
            return []
        self.deployment = None
        _, progress = deployment.command.communicate(timeout=900)
        is_good = deployment.version.startswith("good")
        if deployment.command.returncode == 0:
            assert is_good, progress
            self.versions[deployment.service] = deployment.version
            return [f"{deployment.version} of {deployment.service} is deployed"]

        assert deployment.is_disturbed or not is_good, progress
        if f"{deployment.service} has returned to" not in progress:
            assert deployment.is_disturbed, progress
            self.scene.cluster.ok("up")
        return [f"{deployment.version} of {deployment.service} is undone"]

    def kill(self, service: str) -> str:
        before = self.scene.processes[service]
        if not before or call([*SUDO, "kill", "-KILL", *(str(pid) for _, pid in before)]).exit != 0:
            return f"{service} had no process to kill"
        is_deployed = self.deployment is not None and self.deployment.service == service
        if self.deployment and is_deployed:
            self.deployment.is_disturbed = True
        seconds = self.await_process(service, before, FAILOVER if is_deployed else RESTART)
        if not is_deployed:
            self.restarts.append(seconds)
        return f"{service} killed, back in {seconds:.1f} s"

    def cut(self, node: str) -> str:
        scene = self.scene
        scene.entrance = next(other for other in NODES if other != node)
        lost = {service: before for service, before in scene.processes.items() if node in dict(before)}
        if self.deployment:
            self.deployment.is_disturbed = True
        victim = Victim(scene.cluster.id, node, ())
        assert victim.cut_power()
        began = time.monotonic()
        for service, before in lost.items():
            self.await_process(service, before, FAILOVER)
        seconds = time.monotonic() - began
        if lost:
            self.failovers.append(seconds)

        if not victim.runs():
            victim.switch_on()
        scene.cluster.await_online()
        if "healthy" in lost:
            # A request that the dead node has swallowed fails only at its timeout.
            returned = time.monotonic()
            eventually(lambda: scene.answered_since("healthy", returned), within=5, what="healthy answers")
            scene.refusals[:] = [sent for sent in scene.refusals if sent > returned]
        return f"{node} cut, with {', '.join(lost) or 'no service'}: back in {seconds:.1f} s"

    def await_process(self, service: str, before: set[Process], within: float) -> float:
        return eventually(
            lambda: self.scene.processes[service] - before, within=within, what=f"{service} has a new process"
        )

    def rest(self) -> list[str]:
        """Wait until every service answers, with the release that its last deployment has left."""
        story = self.end_deployment()
        scene = self.scene
        began = time.monotonic()
        for service, version in self.versions.items():
            eventually(lambda: scene.answered_since(service, began), within=40, what=f"{service} answers")  # noqa: B023
            assert scene.answers[service][1] == version
        assert (scene.refusals, scene.complaints) == ([], [])
        return [*story, "all answer"]


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_every_service_returns_and_disturbs_no_other(
    home: Home, suite: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with neighbourhood(home, tmp_path, suite) as scene, capsys.disabled():
        game = Game(scene, random.Random(SEED))
        for number in range(1, ROUNDS + 1):
            story = game.play(number)
            if number % ROUNDS_BETWEEN_RESTS == 0 or number == ROUNDS:
                story += game.rest()
            print(f"\n{suite}, seed {SEED}, {number}: {'; '.join(story)}", end="", flush=True)

        for name, times in {"restarts": game.restarts, "failovers": game.failovers}.items():
            if times:
                print(
                    f"\n{len(times)} {name}: median {median(times):.1f} s, longest {max(times):.1f} s", end=""
                )
        print(f"\nthe status was wrong for {scene.longest_error:.1f} s at most")
