"""A volume beside the local disk.

`BENCHMARK_FILES` (100000) is the number of files that are healed.
"""

import os
import re
import shlex
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from ..integration.lab import Home, Machine, eventually
from ..integration.stores import BRICK, LOSE_REPLICA, MEDIA, Stores, stores
from ..measured import Row

FILES = int(os.environ.get("BENCHMARK_FILES", "100000"))
# Prints the seconds for each of MEASURES.
MEASURE = """
import os, sys, time
os.chdir(sys.argv[1])
def write(name, piece, count):
    with open(name, "wb", buffering=0) as file:
        for _ in range(count):
            file.write(piece)
        os.fsync(file.fileno())
def read(name):
    with open(name, "rb") as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        while file.read(1 << 20):
            pass
def seconds(work):
    began = time.monotonic()
    work()
    return time.monotonic() - began
names = [f"small{number}" for number in range(1000)]
print(seconds(lambda: [write(name, os.urandom(10_000), 1) for name in names]))
print(seconds(lambda: [read(name) for name in names]))
print(seconds(lambda: write("large", os.urandom(1_000_000), 500)))
print(seconds(lambda: read("large")))
print(seconds(lambda: write("pieces", os.urandom(4_000), 5_000)))
for name in (*names, "large", "pieces"):
    os.remove(name)
"""
MEASURES = (
    "write 1,000 files of 10 kB with fsync",
    "read them",
    "write 500 MB with fsync",
    "read that",
    "write 20 MB in pieces of 4 kB",
)
# Adds a byte after all that it can read of a file, that many times, under a lock.
UPDATE = """
import fcntl, os, sys
for _ in range(int(sys.argv[2]) // 3):
    file = os.open(sys.argv[1], os.O_RDWR)
    for _ in range(3):
        fcntl.lockf(file, fcntl.LOCK_EX)
        os.pwrite(file, b"x", len(os.pread(file, 65536, 0)))
        fcntl.lockf(file, fcntl.LOCK_UN)
    os.close(file)
"""
FILL = """
import os, sys
from concurrent.futures import ThreadPoolExecutor
def fill(number):
    folder = os.open(f"{sys.argv[1]}", os.O_RDONLY)
    os.mkdir(str(number), dir_fd=folder)
    for name in range(1000):
        file = os.open(f"{number}/{name}", os.O_CREAT | os.O_WRONLY, dir_fd=folder)
        os.write(file, b"x" * 1000)
        os.close(file)
list(ThreadPoolExecutor(8).map(fill, range(int(sys.argv[2]) // 1000)))
"""


@pytest.fixture(scope="module")
def site(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    locks = {
        "command": "/bin/sleep infinity",
        "user": "shop",
        "copies": "all",
        "volumes": ["media:/srv/media"],
    }
    services = {"locks": locks}
    with stores(home, tmp_path_factory.mktemp("bench"), volume=True, services=services) as made:
        yield made


def megabytes(node: Machine, programs: str) -> str:
    """The highest resident memory that those programs have had, together."""
    peaks = node.said(f"for pid in $(pgrep '{programs}'); do grep VmHWM /proc/$pid/status || :; done")
    return f"{sum(map(int, re.findall('[0-9]+', peaks))) / 1000:.0f} MB"


def test_a_volume_beside_the_local_disk(site: Stores, table: list[Row]) -> None:
    node = site.machine("node0")
    local, shared = (
        node.sudo(f"python3 - {folder}", MEASURE.encode()).out.split() for folder in ("/srv", MEDIA)
    )
    memory = f"GlusterFS has had {megabytes(node, 'gluster')}"
    for measure, on_disk, in_volume in zip(MEASURES, local, shared, strict=True):
        table.append((measure, float(in_volume), f"local disk: {float(on_disk):.2f} s; {memory}"))


def test_updates_under_a_lock(site: Stores, table: list[Row]) -> None:
    file = "/srv/media/updated"
    command = shlex.join(["python3", "-c", UPDATE, file, "1500"])
    site.cluster.ok("service.run", "locks", f"touch {file}")

    def update(index: int) -> None:
        site.cluster.ok("service.run", "locks", command, f"--on={index}", timeout=1000)

    began = time.monotonic()
    with ThreadPoolExecutor(6) as pool:
        list(pool.map(update, [0, 1, 2] * 2))
    seconds = time.monotonic() - began
    lost = 9000 - int(site.run("locks", f"wc -c <{file} && rm {file}").out)
    table.append(("9,000 updates by six writers", seconds, f"{lost} lost"))
    assert lost == 0


def test_healing_an_empty_replica(site: Stores, table: list[Row]) -> None:
    node = site.machine("node0")
    node.sudo("cat >/root/fill.py", FILL.encode())
    node.said(f"systemd-run --unit=fill python3 /root/fill.py {MEDIA} {FILES}")
    eventually(lambda: node.sudo("systemctl is-active fill").exit, within=1200, what="the files are written")
    site.machine("node2").said(LOSE_REPLICA)

    began = time.monotonic()
    site.cluster.ok("up", timeout=7200)
    seconds = time.monotonic() - began
    assert (
        int(site.machine("node2").said(f"find {BRICK}/volumes/media/files -size +1 -type f | wc -l")) == FILES
    )
    memory = ", ".join(megabytes(site.machine(name), "gluster") for name in site.nodes)
    table.append((f"up, until {FILES} files are healed", seconds, f"GlusterFS has had {memory}"))

    restart = node.sudo("systemctl restart sirikata-volumes-brick")
    assert restart.exit == 0, restart
    table.append((f"a replica checks {FILES} files and starts", restart.seconds, ""))
