"""A command that leaves out wanted work does the rest, and then fails."""

import shutil
from collections.abc import Callable
from contextlib import nullcontext
from pathlib import Path

import pytest

from fabfile import Cluster, ClusterError, read_cluster_file
from fabfile.flows import status
from fabfile.flows.alerts import history
from fabfile.flows.team import lock

from . import test_file
from .test_file import Content, Project

project = test_file.project

WEB = {"command": "/bin/true", "source": "app", "configs": {"/etc/web.conf": "web.conf"}}
WORKER = {"command": "/bin/true"}


@pytest.fixture
def cluster(project: Project, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    """The library on the simulated cluster, whose machines keep no lock, timeline or status."""
    monkeypatch.setattr(project.cluster, "pinned", lambda: project.cluster.saved, raising=False)
    monkeypatch.setattr(lock, "held", lambda session, *_: nullcontext((session, None)))
    monkeypatch.setattr(history, "recording", lambda *_: nullcontext())
    monkeypatch.setattr(status, "status", lambda session: None)
    (project.folder / "web.conf").write_text("listen 80")
    cluster = Cluster("demo")
    project.write({"services": {"web": WEB}})
    apply(cluster, project)
    return cluster


def apply(cluster: Cluster, project: Project) -> None:
    cluster.apply(read_cluster_file(str(project.folder / "cluster.yaml")), force=True)


@pytest.mark.parametrize(("name", "delete"), [("app", shutil.rmtree), ("web.conf", Path.unlink)])
def test_a_missing_source_or_config_fails_after_the_rest_is_applied(
    project: Project, cluster: Cluster, name: str, delete: Callable[[Path], None]
) -> None:
    before = project.cluster.running("web")
    project.write({"services": {"web": WEB, "worker": WORKER}})
    delete(project.folder / name)

    with pytest.raises(ClusterError, match=f"{name} does not exist, so web keeps") as raised:
        apply(cluster, project)
    assert raised.value.exit_code == 1
    assert project.cluster.running("web") == before
    assert project.cluster.running("worker")

    plan = cluster.plan(read_cluster_file(str(project.folder / "cluster.yaml")))
    assert (plan.steps, len(plan.unchecked)) == ((), 1)


def test_a_service_that_still_fails_makes_the_repeated_command_fail_too(
    project: Project, cluster: Cluster
) -> None:
    broken: Content = WORKER | {"env": {"MODE": "exits"}}
    project.write({"services": {"web": WEB, "worker": broken}})
    for _ in range(2):
        with pytest.raises(ClusterError, match="worker"):
            apply(cluster, project)

    project.write({"app": "blog", "services": {"web": WORKER}})
    apply(cluster, project)
    assert project.cluster.running("blog-web")
