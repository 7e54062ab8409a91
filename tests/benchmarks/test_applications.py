"""Everyday commands for one application among several, by the command line and by the library."""

import statistics
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from fabfile import library

from .. import lanes
from ..integration.lab import Home
from ..measured import Row
from .test_many import timed

APPLICATION = """
name: apps
app: {name}
services:
  web:
    source: ./{source}
    command: /usr/bin/python3 -m http.server PORT
    domain: {name}.test
    port: auto
    ready: /
"""


@pytest.fixture(scope="module")
def folder(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The folder for the files of the running cluster `apps`, with a small source."""
    lanes.alone()
    made = tmp_path_factory.mktemp("applications")
    (made / "site").mkdir()
    (made / "site/index.html").write_text("hello")
    home.ok("up", "apps")
    yield made
    home.ok("down", "apps", "--delete-data", "cluster.destroy", "apps")


@pytest.fixture(autouse=True)
def _same_home(home: Home, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(home.path))


def write(folder: Path, name: str, source: str = "site", more: str = "") -> str:
    path = folder / f"{name}.yaml"
    path.write_text(APPLICATION.format(name=name, source=source) + more)
    return str(path)


@pytest.mark.parametrize("count", [3, 30])
def test_an_unchanged_application(home: Home, folder: Path, table: list[Row], count: int) -> None:
    files = [write(folder, f"app{number}") for number in range(count)]
    home.ok("up", f"--file={','.join(files)}")

    runs = [home.ok("up", f"--file={files[0]}") for _ in range(3)]
    assert all("no changes" in run.err and "app1" not in run.out for run in runs)
    title = f"an unchanged up of one application among {count}"
    table.append((title, statistics.median(run.seconds for run in runs), "aim 1.5"))
    apply = partial(library.Cluster("apps").apply, library.read_cluster_file(files[0]))
    table.append((f"{title}, by the library", statistics.median(timed(apply) for _ in range(3)), ""))


def test_the_plan_for_a_large_source(home: Home, folder: Path, table: list[Row]) -> None:
    for package in range(500):
        (folder / f"large/{package}").mkdir(parents=True)
        for module in range(100):
            (folder / f"large/{package}/{module}.js").write_text(f"// {package} {module}\n" * 200)
    file = write(folder, "large", source="large")
    home.ok("plan", f"--file={file}")

    title = "plan for a source of 50,000 files, the second time"
    table.append((title, home.ok("plan", f"--file={file}").seconds, "aim 3"))
    plan = partial(library.Cluster("apps").plan, library.read_cluster_file(file))
    table.append((f"{title}, by the library", timed(plan), ""))


def test_a_first_deployment_runs_puppet_once(home: Home, folder: Path, table: list[Row]) -> None:
    file = write(folder, "shop", more="  queue: {redis: {}}\npackages: [tree]\n")
    done = home.ok("up", f"--file={file}")
    assert done.err.count("run the Puppet agents: done") == 1
    assert "Puppet is going to install redis-server, tree" in done.err
    table.append(("the first deployment of an application with a package and a Redis", done.seconds, ""))
