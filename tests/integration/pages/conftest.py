"""A reader of the documentation, with the installed command."""

import os
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.installed import install
from tests.manual.plans import HOSTS, Plan
from tests.manual.reader import Reader, open_shell

from ..lab import Home
from ..rig import rig
from .examples import remove_clusters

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
