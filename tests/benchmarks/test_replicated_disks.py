"""WordPress with MariaDB on a replicated disk beside a local one, and the failover of a large disk."""

import os
import re
import statistics
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from ..integration import test_replicated_disks
from ..integration.banking import Bank
from ..measured import Row

pytestmark = pytest.mark.timeout(0)

opened = test_replicated_disks.opened
bank = test_replicated_disks.bank

PACKAGES = [
    "wordpress",
    "wordpress-theme-twentytwentyfive",
    "php-cli",
    "mariadb-client-core",
    "mariadb-common",
]
ROUNDS = int(os.environ.get("BENCHMARK_ROUNDS", "3"))
SCRIPT = Path(__file__).with_name("wordpress.sh")
MEASURES = ("the first start", "the installation", "the front page", "100 commits")


def test_wordpress_beside_the_local_disk(opened: Bank, table: list[Row]) -> None:
    opened.document["packages"] = sorted({*opened.document["packages"], *PACKAGES})
    opened.document["volumes"]["blog"] = {"disk": "400M"}
    opened.document["services"]["blog"] = {"command": "/bin/sleep infinity", "volumes": ["blog:/srv/disk"]}
    opened.up()

    rounds: dict[str, list[list[float]]] = {"/var/tmp/local": [], "/srv/disk": []}
    for _ in range(ROUNDS):
        for folder, results in rounds.items():
            done = opened.run("blog", f"set -- {folder}/site\n{SCRIPT.read_text()}")
            assert done.exit == 0, done
            results.append([int(word) / 1000 for word in done.out.split()])

    local, replicated = (map(statistics.median, zip(*results, strict=True)) for results in rounds.values())
    for measure, seconds, peer in zip(MEASURES, replicated, local, strict=True):
        table.append((measure, seconds, f"local disk: {peer:.2f} s"))


@contextmanager
def progress(bank: Bank) -> Iterator[list[int]]:
    """What an operator who asks every ten seconds is told of the comparison of the replicas."""
    percents: list[int] = []
    ended = threading.Event()

    def ask() -> None:
        while not ended.wait(10):
            status = bank.cluster.fab("cluster.status").out
            percents.extend(map(int, re.findall(r"about\s+(\d+)%", status)))

    operator = threading.Thread(target=ask)
    operator.start()
    try:
        yield percents
    finally:
        ended.set()
        operator.join()


@pytest.mark.parametrize("megabytes", [200, 4000])
def test_a_power_cut_in_the_middle_of_a_write_to_8_gib(bank: Bank, megabytes: int, table: list[Row]) -> None:
    bank.document["volumes"]["rows"]["disk"] = "8G"
    grown = bank.up()
    if "copy its files" in grown.err:
        table.append(("`up` grows the disk from 200M to 8G", grown.seconds, ""))
    fill = f"dd if=/dev/urandom of=/srv/bank/filler bs=1MB count={megabytes} conv=fsync"
    assert bank.run("bank", fill).exit == 0

    holder = bank.await_commit()
    began = time.monotonic()
    with progress(bank) as percents, bank.lost(holder, "power cut", amid_write=True):
        table.append((f"{megabytes} MB: the next commit after a power cut", time.monotonic() - began, ""))
        bank.require_all_commits()
    print(f"the status said: {percents} percent")
    assert percents == sorted(percents)
    assert any(percents) or megabytes < 1000

    began = time.monotonic()
    bank.await_protected()
    table.append((f"{megabytes} MB: from the node's boot until it has healed", time.monotonic() - began, ""))
