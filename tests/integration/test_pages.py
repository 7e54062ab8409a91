"""The examples of each page, in order, with the installed command.  tests/manual/plans.py has the details."""

import os
import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.installed import install
from tests.manual.plans import EC2_ACCOUNT, HOSTS, PLANS, Plan
from tests.manual.reader import Reader, open_shell

from .lab import Cluster, Home, machine
from .rig import rig

OWN_HOSTS = (
    {"name": "db1"},
    {"name": "db2"},
    {"name": "db3", "user": "carol", "port": 2222},
    {"name": "db4"},
)
# Nothing listens there, so no example reaches AWS.
NO_ACCOUNT = {"AWS_ENDPOINT_URL": "http://127.0.0.1:9", "SIRIKATA_CLUSTER_CHECKIP": "http://127.0.0.1:9"}


@pytest.fixture(scope="session")
def venv(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An environment with the package and its dependencies, and nothing that only tests install."""
    return install(tmp_path_factory.mktemp("installed"), "--no-compile")


@pytest.fixture(scope="module")
def home(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Home]:
    """The home in which one page leaves `demo` to the next."""
    shared = Home(tmp_path_factory.mktemp("reader") / "home")
    yield shared
    remove_clusters(shared)


@pytest.fixture
def reader(plan: Plan, home: Home, venv: Path, tmp_path: Path) -> Iterator[Reader]:
    """A shell in an empty folder, with the hosts that the page needs."""
    if plan.needs != "demo":
        remove_clusters(home)

    with ExitStack() as stack:
        if plan.needs == "hosts":
            if os.geteuid() != 0:
                pytest.skip("only root can build stock images")
            hosts = stack.enter_context(rig(HOSTS, tmp_path / "owner", *OWN_HOSTS))
            hosts.know(*hosts.hosts)
            home = hosts.owner(home.path)

        environment = home.env | NO_ACCOUNT
        environment["PATH"] = f"{venv}/bin:{environment['PATH']}"
        folder = tmp_path / "work"
        folder.mkdir()
        yield stack.enter_context(open_shell(folder, environment))


def remove_clusters(home: Home) -> None:
    for spec in home.path.glob("clusters/*/spec.json"):
        machine("purge", Cluster(home, spec.parent.name).id)
    shutil.rmtree(home.path, ignore_errors=True)


def start_laboratory(reader: Reader) -> None:
    """Follow the page on the EC2 account up to its first task."""
    for step in EC2_ACCOUNT.steps():
        if step.text.startswith("fab "):
            return
        reader.follow(step)


def in_group(plan: Plan) -> object:
    """Pages with the same needs run in one process, beside the others."""
    return pytest.param(plan, id=plan.page, marks=pytest.mark.xdist_group(f"pages-{plan.needs}"))


@pytest.mark.parametrize("plan", [in_group(plan) for plan in PLANS])
def test_the_examples_work(plan: Plan, reader: Reader, home: Home) -> None:
    with ExitStack() as cleanup:
        cleanup.callback(remove_clusters, home)
        if plan.needs == "demo":
            reader.run("fab local.prepare up demo")
        elif plan.needs == "ec2":
            start_laboratory(reader)

        for step in plan.steps():
            reader.follow(step)

        if plan.undo:
            reader.run(plan.undo)
            cleanup.pop_all()
