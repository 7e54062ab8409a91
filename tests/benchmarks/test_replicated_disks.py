"""WordPress with MariaDB on a replicated disk beside a local one, and the failover of a large disk."""

import os
import statistics
import time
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

    rounds: dict[str, list[list[float]]] = {"/srv/local": [], "/srv/disk": []}
    for _ in range(ROUNDS):
        for folder, results in rounds.items():
            done = opened.run("blog", f"set -- {folder}/site\n{SCRIPT.read_text()}")
            assert done.exit == 0, done
            results.append([int(word) / 1000 for word in done.out.split()])

    local, replicated = (map(statistics.median, zip(*results, strict=True)) for results in rounds.values())
    for measure, seconds, peer in zip(MEASURES, replicated, local, strict=True):
        table.append((measure, seconds, f"local disk: {peer:.2f} s"))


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
    with bank.lost(holder, "power cut", amid_write=True):
        table.append((f"{megabytes} MB: the next commit after a power cut", time.monotonic() - began, ""))
        bank.require_all_commits()

    began = time.monotonic()
    bank.await_protected()
    table.append((f"{megabytes} MB: from the node's boot until it has healed", time.monotonic() - began, ""))
