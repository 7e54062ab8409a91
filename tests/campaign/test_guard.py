"""Whom the guard kills on Debian 13's own kernel, in QEMU.

The host has only the guard and some units, and no cluster, so this also runs on a busy computer.
"""

import io
import os
import tarfile
from collections.abc import Iterator
from shlex import quote

import pytest

from fabfile.node.service.startup import OOM_SCORE
from tests.paths import ROOT

from ..integration.lab import eventually, person
from ..integration.rig import rig
from ..integration.test_small_hosts import FILL, LEAK, LEAVE_550_MB, OVERWRITE, SQUEEZE
from .emulator import Emulated, emulated

pytestmark = pytest.mark.usefixtures("real_machines")

LAUNCH = """#!/bin/sh
cd /opt && exec python3 -c "from sirikata_node.$1 import main; main([])"
"""
# Leaves so many kB available, and then does nothing.
OCCUPY = """
import pathlib, re, time
kept = []
while int(re.search("MemAvailable: *([0-9]+)", pathlib.Path("/proc/meminfo").read_text())[1]) > {}:
    kept.append(b"x" * 2**21)
pathlib.Path("/run/occupied").touch()
time.sleep(3600)
"""
# Uses all pages of a large file, again and again.
THRASH = """
import mmap, os
pages = mmap.mmap(os.open("/srv/large", os.O_RDONLY), 0, prot=mmap.PROT_READ)
while True:
    pages[::4096]
"""


@pytest.fixture(scope="module")
def booted(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Emulated]:
    folder = tmp_path_factory.mktemp("guard")
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", dereference=True) as tar:
        tar.add(ROOT / "fabfile/node", "opt/sirikata_node")
        unit = ROOT / "data/puppet/modules/sirikata_cluster/files/tools/sirikata-guard.service"
        tar.add(unit, f"etc/systemd/system/{unit.name}")

    with rig(f"guard-{os.getpid()}", folder / "person", {"name": "one", "packages": True}) as hosts:
        hosts.know("one")
        person(hosts.home)
        assert hosts["one"].sudo("tar --extract --directory=/", packed.getvalue()).exit == 0
        install = "install -D /dev/stdin /usr/lib/sirikata-cluster/launch"
        assert hosts["one"].sudo(f"cat | {install}", LAUNCH.encode()).exit == 0
        hosts["one"].said("yes | head --bytes=400M >/srv/large")
        hosts["one"].said("touch /etc/cloud/cloud-init.disabled")  # it takes most of the time of a boot
        with emulated(hosts, "one", folder) as host:
            # The emulator is slow to fill its memory, so most of that is done once.
            host.said("systemd-run --quiet --unit=ballast python3 -c " + quote(OCCUPY.format(700_000)))
            await_occupation(host)
            yield host


@pytest.fixture
def host(booted: Emulated) -> Iterator[Emulated]:
    booted.said("systemctl start sirikata-guard")
    yield booted
    print(booted.said("journalctl --unit=sirikata-guard --lines=5; cat /proc/pressure/memory; free -m"))
    booted.said("systemctl stop sirikata-guard 'sirikata-service-*' 'other-*'")
    booted.said("rm -rf /srv/ballast /srv/filler* /srv/state")


def start(host: Emulated, unit: str, command: str, *properties: str) -> None:
    options = " ".join(f"--property={text}" for text in (f"OOMScoreAdjust={OOM_SCORE}", *properties))
    host.said(f"systemd-run --quiet --collect --unit={unit} {options} sh -c {quote(command)}")


def python(program: str) -> str:
    return f"exec python3 -c {quote(program)}"


def await_occupation(host: Emulated) -> None:
    host.said("timeout 800 sh -c 'until rm /run/occupied; do sleep 2; done'")


def occupy(host: Emulated, available_kb: int) -> None:
    start(host, "sirikata-service-idle", python(OCCUPY.format(available_kb)))
    await_occupation(host)


def stalled_seconds(host: Emulated) -> float:
    return int(host.said("head -n 1 /proc/pressure/memory").rpartition("=")[2]) / 1e6


def kills(host: Emulated) -> list[str]:
    return host.said("find /run/sirikata-guard -name 'out-of-*' -printf '%f\\n'").splitlines()


def runs(host: Emulated, service: str) -> bool:
    return host.is_active(f"sirikata-service-{service}")


@pytest.mark.parametrize("available_kb", [150_000, 80_000])
@pytest.mark.parametrize(
    ("command", "properties"),
    [
        pytest.param(python(THRASH), ["MemoryMax=50M"], id="it thrashes within its limit"),
        pytest.param("while :; do cat /srv/large >/dev/null; done", [], id="it reads a large file"),
    ],
)
def test_an_idle_service_outlives_a_neighbour_that_waits_for_memory(
    host: Emulated, command: str, properties: list[str], available_kb: int
) -> None:
    occupy(host, available_kb)
    before = stalled_seconds(host)
    start(host, "sirikata-service-busy", command, *properties)
    eventually(lambda: kills(host) or stalled_seconds(host) > before + 10, within=240, what="it waits")

    assert kills(host) == []
    assert (runs(host, "idle"), runs(host, "busy")) == (True, True)


def test_a_leak_is_killed_and_its_larger_neighbour_is_not(host: Emulated) -> None:
    occupy(host, 300_000)
    start(host, "sirikata-service-leak", python(LEAK))
    # It stands for the programs of the cluster, whose code has to stay in memory.
    start(host, "other-reader", python(THRASH))
    eventually(lambda: kills(host) or not runs(host, "leak"), within=300, what="a service is killed")

    assert kills(host) == ["out-of-memory sirikata-service-leak.service"]
    assert runs(host, "idle")


def test_a_service_that_overwrites_a_file_outlives_a_full_disk(host: Emulated) -> None:
    host.said(LEAVE_550_MB)
    start(host, "sirikata-service-saver", python(OVERWRITE))
    host.said(SQUEEZE)

    assert kills(host) == []
    assert runs(host, "saver")


@pytest.mark.parametrize(
    ("command", "properties"),
    [
        pytest.param(FILL.format("/srv/filler"), [], id="a file"),
        pytest.param("yes", ["StandardOutput=append:/srv/filler", "PrivateMounts=yes"], id="its log"),
        pytest.param(
            "mkdir -p /run/filler && mkdir /srv/filler /srv/filler-work && mount -t overlay overlay"
            " -o lowerdir=/usr,upperdir=/srv/filler,workdir=/srv/filler-work /run/filler"
            " && yes >/run/filler/file",
            ["PrivateMounts=yes"],
            id="the layer of a container",
        ),
    ],
)
def test_a_service_that_fills_the_disk_is_killed_and_its_neighbour_is_not(
    host: Emulated, command: str, properties: list[str]
) -> None:
    host.said(LEAVE_550_MB)
    start(host, "sirikata-service-saver", python(OVERWRITE))
    start(host, "sirikata-service-filler", command, *properties)
    eventually(lambda: not runs(host, "filler"), within=300, what="it ends")

    assert kills(host) == ["out-of-disk sirikata-service-filler.service"]
    assert int(host.said("df --output=avail -m / | tail -n 1")) > 200
