"""The same application from an image and from a source, by turns on one cluster."""

import os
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


def add(bench: Cluster, kind: str, folder: Path) -> Site:
    options = (f"--{kind}={folder / KINDS[kind]}", f"--domain={kind}.example.org", "--port=8000", "--on=2")
    bench.ok("service.add", kind, "/usr/bin/python3 app.py", "--user=nobody", "--stop-signal=INT", *options)
    site = Site(f"{kind}.example.org", node_addresses(bench)[0], own_authority(bench))
    eventually(lambda: answer(site) is not None, within=10, what=f"{kind} responds")
    return site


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
    sites = {kind: add(bench, kind, tmp_path) for kind in KINDS}

    rates = [{kind: rate(site) for kind, site in sites.items()} for _ in range(5)]
    times = [failovers(bench, sites) for _ in range(3)]
    bench.ok("service.remove-all")
    for title, rounds in (("requests a second", rates), ("seconds of a failover", times)):
        image, source = (statistics.median(results[kind] for results in rounds) for kind in KINDS)
        table.append((f"from an image: {title}", image, f"from a source {source:.1f}"))


def test_a_changed_line_in_a_large_image(bench: Cluster, table: list[Row], tmp_path: Path) -> None:
    libraries = layer({f"opt/{number}": os.urandom(50_000).hex().encode() for number in range(10_000)})
    (tmp_path / "app").mkdir()

    def write(version: int) -> None:
        code = APP.replace(b'"hello"', b"%d" % version)
        (tmp_path / "app/app.py").write_bytes(code)
        save(tmp_path / "app.tar", [base_layer(), libraries, layer({"app.py": code})])

    write(0)
    sites = {kind: add(bench, kind, tmp_path) for kind in KINDS}
    seconds: dict[tuple[str, str], list[float]] = {}
    for version in (1, 2, 3):
        write(version)
        for kind, path in KINDS.items():
            for task, arguments, served in (("deploy", [str(tmp_path / path)], version), ("rollback", [], 0)):
                done = bench.ok(f"service.{task}", kind, *arguments)
                assert sites[kind].json() == served
                seconds.setdefault((task, kind), []).append(done.seconds)

    bench.ok("service.remove-all")
    gigabytes = (tmp_path / "app.tar").stat().st_size / 1e9
    for task in ("deploy", "rollback"):
        image, source = (statistics.median(seconds[task, kind]) for kind in KINDS)
        table.append((f"service.{task}, archive of {gigabytes:.1f} GB", image, f"from a source {source:.1f}"))
