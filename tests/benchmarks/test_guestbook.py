"""The README's application, by turns with this checkout and the commit that BENCHMARK_COMMIT names."""

import os
import shutil
from pathlib import Path
from statistics import median

from .. import lanes
from ..integration.lab import Cluster, Home, machine
from ..measured import Row
from ..releases.checkout import Checkout, check_out
from .processor import idle

COMMIT = os.environ.get("BENCHMARK_COMMIT", "53fac68b")
ROUNDS = int(os.environ.get("BENCHMARK_ROUNDS", "2"))
TIMES = 3  # for short commands, of which the median counts
FOLLOWERS = """\
  cleanup: {extends: web, command: /usr/bin/true, schedule: 0 3 * * *}
  images: {extends: web, command: /usr/bin/sleep infinity, copies: all}
  mail: {extends: web, command: /usr/bin/sleep infinity, copies: all}
  reports: {extends: web, command: /usr/bin/sleep infinity, copies: all}
"""


def measure(checkout: Checkout, folder: Path) -> dict[str, float]:
    """Seconds for each command, on a new cluster from the example of that checkout."""
    shutil.copytree(checkout.sources / "docs/examples", folder)
    file = f"--file={folder}/cluster.yaml"
    program = folder / "guestbook/app.py"

    def deploy() -> float:
        program.write_text(f"{program.read_text()}# changed\n")
        return checkout.ok("up", file).seconds

    try:
        seconds = {
            "the guestbook from nothing": checkout.ok("up", file).seconds,
            "one changed line on three copies": median(deploy() for _ in range(TIMES)),
            "up without changes": median(checkout.ok("up", file).seconds for _ in range(TIMES)),
            "plan without changes": median(checkout.ok("plan", file).seconds for _ in range(TIMES)),
            "processor time a second, idle": idle(Cluster(checkout, "guestbook")),
        }
        with (folder / "cluster.yaml").open("a") as services:
            services.write(FOLLOWERS)
        checkout.ok("up", file)
        seconds["one changed line with three workers and a job"] = median(deploy() for _ in range(TIMES))
        return seconds
    finally:
        machine("purge", Cluster(checkout, "guestbook").id)
        shutil.rmtree(checkout.path)


def test_the_guestbook_beside_an_earlier_commit(home: Home, table: list[Row], tmp_path: Path) -> None:
    lanes.alone()
    earlier = check_out(COMMIT, Home(tmp_path / "home"), tmp_path / "earlier")
    present = Checkout(tmp_path / "home")
    for checkout in (earlier, present):
        checkout.ok("local.image")
    # Unless the README's command has run this week, this fills the caches of the host.
    if ROUNDS > 1:
        measure(present, tmp_path / "first")

    before = []
    after = []
    for number in range(ROUNDS):
        before.append(measure(earlier, tmp_path / f"before{number}"))
        after.append(measure(present, tmp_path / f"after{number}"))
    for name in after[0]:
        then = median(seconds[name] for seconds in before)
        now = median(seconds[name] for seconds in after)
        table.append((name, now, f"{COMMIT}: {then:.2f}, ratio {now / then:.2f}"))
