"""The same application from an image and from a source, by turns on one cluster."""

import re
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ..campaign.faults import Victim
from ..integration import programs
from ..integration.lab import Cluster, call, eventually
from ..integration.registry import base_layer, layer, save
from ..integration.stores import FAULTS
from ..integration.test_images import answer
from ..integration.web import Site, node_addresses, own_authority
from ..measured import Row

APP = b"""\
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer, make_server
WSGIRequestHandler.log_message = lambda *arguments: None
WSGIServer.request_queue_size = 128
def app(environment, start):
    start("200 OK", [])
    return [b'"hello"']
make_server("", 8000, app).serve_forever()
"""
KINDS = {"image": "app.tar", "source": "app"}


def rate(site: Site) -> float:
    done = call(["wrk", "-t1", "-c16", "-d5s", "-H", f"Host: {site.name}", f"https://{site.address}/"])
    assert "Non-2xx" not in done.out, done
    return float(re.findall(r"Requests/sec:\s*(\S+)", done.out)[0])


def failovers(bench: Cluster, sites: dict[str, Site]) -> dict[str, float]:
    """Seconds from one power cut of both services until each responds again."""
    for kind in sites:
        bench.ok("service.move", kind, "2")
    victim = Victim(bench.id, "node2", ())

    def wait(site: Site) -> float:
        command = ["curl", "-fsk", "--noproxy", "*", "--max-time", "0.3", "-H", f"Host: {site.name}"]
        while call([*command, f"https://{site.address}/"]).exit:
            assert time.monotonic() - began < 120
            time.sleep(0.05)
        return time.monotonic() - began

    began = time.monotonic()
    assert FAULTS["power cut"].make(victim)
    with ThreadPoolExecutor() as pool:
        seconds = dict(zip(sites, pool.map(wait, sites.values()), strict=True))
    FAULTS["power cut"].lift(victim)
    bench.await_online()
    return seconds


def test_requests_and_failover(bench: Cluster, table: list[Row], tmp_path: Path) -> None:
    programs.require("wrk", "wrk")
    (tmp_path / "app").mkdir()
    (tmp_path / "app/app.py").write_bytes(APP)
    save(tmp_path / "app.tar", [base_layer(), layer({"app.py": APP})])
    sites = {}
    for kind, path in KINDS.items():
        options = (f"--{kind}={tmp_path / path}", f"--domain={kind}.example.org", "--port=8000", "--on=2")
        bench.ok(
            "service.add", kind, "/usr/bin/python3 app.py", "--user=nobody", "--stop-signal=INT", *options
        )
        sites[kind] = Site(f"{kind}.example.org", node_addresses(bench)[0], own_authority(bench))
        eventually(lambda kind=kind: answer(sites[kind]), within=10, what=f"{kind} responds")

    rates = [{kind: rate(site) for kind, site in sites.items()} for _ in range(5)]
    times = [failovers(bench, sites) for _ in range(3)]
    bench.ok("service.remove-all")
    for title, rounds in (("requests a second", rates), ("seconds of a failover", times)):
        image, source = (statistics.median(results[kind] for results in rounds) for kind in KINDS)
        table.append((f"from an image: {title}", image, f"from a source {source:.1f}"))
