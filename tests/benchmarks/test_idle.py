"""The processor time of idle nodes, beside those of the commit that BENCHMARK_COMMIT names.

Both clusters run at the same time, so that the load of the host is the same for both.
"""

import os
import shutil
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, TypeVar

import yaml

from .. import lanes
from ..integration.checkout import on_port
from ..integration.lab import Cluster, Home, machine
from ..measured import Row
from ..pages import DOCS
from ..releases.checkout import Checkout, check_out
from .processor import idle

T = TypeVar("T")

COMMIT = os.environ.get("BENCHMARK_COMMIT", "ab75f813")
SETTLING = 125  # seconds; for two minutes after a change, the primary repeats its score more often


def document(more_services: int) -> dict[str, Any]:
    """The guestbook with a volume and a Redis, and more services, each with three copies and a domain."""
    content = yaml.safe_load((DOCS / "examples/cluster.yaml").read_text())
    content |= {"name": "idle", "fencing": False, "volumes": {"media": {}}}
    services = content["services"]
    services["db"] = {"postgresql": {"address": "none"}}
    services["queue"] = {"redis": {}}
    services["web"] |= on_port(8000) | {"redis": "queue", "volumes": ["media:./media"]}
    for port in range(8001, 8001 + more_services):
        services[f"site{port}"] = {
            "command": f"/usr/bin/gunicorn --bind 127.0.0.1:{port} wsgiref.simple_server:demo_app",
            "ready": f"http://localhost:{port}/",
            "copies": "all",
            "domain": f"site{port}.example.org",
            "port": port,
        }
    return content


def test_idle_nodes_beside_an_earlier_commit(home: Home, table: list[Row], tmp_path: Path) -> None:
    lanes.alone()
    earlier = check_out(COMMIT, Home(tmp_path / "earlier-home"), tmp_path / "earlier")
    present = Checkout(tmp_path / "home")
    shutil.copytree(DOCS / "examples/guestbook", tmp_path / "guestbook")
    file = tmp_path / "cluster.yaml"

    def on_both(work: Callable[[Checkout], T]) -> list[T]:
        with ThreadPoolExecutor() as pool:
            return list(pool.map(work, (earlier, present)))

    try:
        file.write_text(yaml.safe_dump(document(more_services=0)))
        on_both(lambda checkout: checkout.ok("up", f"--file={file}", timeout=1800))
        time.sleep(SETTLING)
        then, now = on_both(lambda checkout: idle(Cluster(checkout, "idle"), seconds=40))
        table.append(("processor time a second, idle", now, f"{COMMIT}: {then:.2f}, ratio {now / then:.2f}"))

        # Two cores do not bear two clusters of that size.
        machine("purge", Cluster(earlier, "idle").id)
        file.write_text(yaml.safe_dump(document(more_services=10)))
        present.ok("up", f"--file={file}", timeout=1800)
        time.sleep(SETTLING)
        table.append(("with ten more services", idle(Cluster(present, "idle"), seconds=40), ""))
    finally:
        for checkout in (earlier, present):
            machine("purge", Cluster(checkout, "idle").id)
