"""Faults during deployments, under twenty requests a second: every node ends on the same release.

`CAMPAIGN_ROUNDS` (10) interruptions are chosen by `CAMPAIGN_SEED` (a new one each time, printed).
"""

import os
import random
import signal
import subprocess
import time
from collections.abc import Iterator

import pytest

from ..integration.database import added
from ..integration.guestbook import Guestbook, ask, install, traffic
from ..integration.lab import Cluster, eventually
from .faults import Victim

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "10"))
SEED = int(os.environ.get("CAMPAIGN_SEED", str(time.time_ns() % 1_000_000)))
STEPS = ("read the source", "send release", "stage web", "migrate web", "restart web", "move the address")


@pytest.fixture(scope="module")
def web(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Guestbook]:
    with added(cluster):
        yield install(cluster, tmp_path_factory.mktemp("guestbook") / "app")
        cluster.ok("service.remove", "web")


@pytest.fixture(autouse=True)
def clients(web: Guestbook, capsys: pytest.CaptureFixture[str]) -> Iterator[None]:
    url = web.url
    with traffic(url) as result:
        yield
        eventually(lambda: ask(url, b"still here"), within=30, what="it writes")
    with capsys.disabled():
        print(
            f" {len(result.answered)} answers, {len(result.failed)} failures, {result.silence():.1f} s silent"
        )


def start_until(web: Guestbook, step: str) -> "tuple[subprocess.Popen[str], str]":
    """Start a deployment of a new version.  Returns it with its line of progress when that step begins."""
    web.edit()
    process = web.cluster.home.start("service.deploy", web.cluster.name, "web", str(web.folder))
    assert process.stderr
    line = next((line for line in process.stderr if line.startswith(step)), "")
    assert line, f"it ended before {step!r}"
    return process, line


@pytest.mark.parametrize("step", ["stage web", "restart web"])
def test_a_node_loses_power_during_a_deployment(web: Guestbook, step: str) -> None:
    process, line = start_until(web, step)
    node = line.split()[3] if step == "restart web" else "node2"
    assert Victim(web.cluster.id, node, ()).cut_power()
    _, progress = process.communicate(timeout=900)
    assert process.returncode == 0, progress
    web.cluster.await_online()
    web.await_current_everywhere(within=60)


def test_an_interrupted_deployment_is_resumed_or_undone(
    web: Guestbook, capsys: pytest.CaptureFixture[str]
) -> None:
    chance = random.Random(SEED)
    for number in range(ROUNDS):
        former = web.current()
        step = STEPS[(SEED + number) % len(STEPS)]
        interruption = chance.choice([signal.SIGINT, signal.SIGKILL])
        resumes = chance.choice([True, False])
        with capsys.disabled():
            print(
                f"seed {SEED}, {number}: {interruption.name} in {step}, then {'again' if resumes else 'up'}"
            )

        process, _ = start_until(web, step)
        time.sleep(chance.uniform(0, 1))
        process.send_signal(interruption)
        process.communicate(timeout=300)

        done = web.deploy() if resumes else web.cluster.fab("up")
        assert done.exit == 0, done
        assert (web.current() != former) == resumes
        web.await_current_everywhere()
        assert web.cluster.status()["problems"] == []


def test_all_nodes_are_replaced_in_turn(web: Guestbook) -> None:
    for index in range(3):
        web.cluster.ok("cluster.nodes.replace", str(index), timeout=1800)
        web.await_current_everywhere()
