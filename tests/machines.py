"""What every test with real machines stands on: that they can be booted here, and a home of their
clusters."""

import os
import shutil
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from . import lanes
from .integration.lab import SUDO, Cluster, Command, Home, call, eventually, machine

# Tests cut machines off from each other by nft(8), stand for controllers by ipmi_sim(1) and format disks.
_PROGRAMS = {"nft": "nftables", "ipmi_sim": "openipmi", "mkfs.ext4": "e2fsprogs", "mkfs.xfs": "xfsprogs"}


_homes: list[Home] = []
# What tests share until their group ends: clusters by name, and what was put on them.
_shared: dict[str, Any] = {}
# Those of them on which a test has failed.
_distrusted: set[str] = set()


@pytest.fixture(scope="session")
def real_machines(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """What real machines need is here; where it is not, what is missing is said, and in CI that is a
    failure."""
    problems = []
    if SUDO and call(["sudo", "-n", "true"]).exit:
        problems.append("root, or sudo without a password")
    else:
        with lanes.one_at_a_time(tmp_path_factory):
            install_programs(_PROGRAMS)
        checked = machine("check")
        problems += [line.replace("\t", " ") for line in (checked.out or checked.err).splitlines()]
    if problems:
        say = pytest.fail if os.environ.get("CI") else pytest.skip
        say("no real machines here, missing: " + "; ".join(problems) + ". Run 'fab local.prepare'")
    yield from lanes.beside(tmp_path_factory)


def install_programs(programs: dict[str, str]) -> None:
    """Install the package of each program that this host lacks."""
    path = "/usr/sbin:/sbin:/usr/bin:/bin"
    lacking = [package for program, package in programs.items() if not shutil.which(program, path=path)]
    if not lacking:
        return
    apt = [*SUDO, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-q", "-y"]
    # It does not wait for the lists of an update that the system itself makes.
    eventually(lambda: call([*apt, "update"]).exit == 0, within=60, what="apt-get update")
    done = call([*apt, "-o", "DPkg::Lock::Timeout=600", "install", "--no-install-recommends", *lacking])
    assert done.exit == 0, f"{', '.join(lacking)} cannot be installed: {done}"


@pytest.fixture(scope="session")
def home(real_machines: None) -> Iterator[Home]:
    """A home of specifications; every cluster left in it is taken away behind its group of tests."""
    with tempfile.TemporaryDirectory(prefix="sirikata-test-") as folder:
        lab = Home(Path(folder))
        _homes.append(lab)
        try:
            yield lab
        finally:
            end_clusters()
            _homes.remove(lab)


def shared[Made](name: str, make: Callable[[], Made]) -> Made:
    """What `make` returns, made for the first test of a group that wants it."""
    if name not in _shared:
        _shared[name] = make()
    return _shared[name]


def distrust_shared() -> None:
    """Note that a test has failed, and may have left its cluster broken for the next module."""
    _distrusted.update(_shared)


def is_distrusted() -> bool:
    return bool(_distrusted)


def end_clusters() -> None:
    """Take away all clusters of the home: idle ones keep the processors from what comes next."""
    Command.kill_all()
    _shared.clear()
    _distrusted.clear()
    for lab in _homes:
        for path in list((lab.path / "clusters").glob("*/spec.json")):
            machine("purge", Cluster(lab, path.parent.name).id)
            # The next cluster of that name would inherit its services.
            shutil.rmtree(path.parent)
