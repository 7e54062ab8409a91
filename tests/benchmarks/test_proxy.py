"""The proxy's throughput and memory, beside a plain HAProxy on the same node, before the same copies."""

import re
import statistics
from pathlib import Path

import pytest

from ..integration import programs
from ..integration.lab import Cluster, call, eventually
from ..integration.web import node_addresses
from ..measured import Row

NAME = "bench.example.org"
PLAIN = """\
defaults
  mode http
  timeout connect 1s
  timeout client 1m
  timeout server 1m
listen web
  bind :8443 ssl crt /etc/sirikata-cluster/proxy/name-{name}.pem
  option forwardfor
  balance roundrobin
"""
NGINX = """\
daemon off; pid /run/bench.pid; events {}
http { access_log off; server { listen 8000; return 200 "hello\\n"; } }
"""
FLASK = """\
from flask import Flask
app = Flask(__name__)
app.get("/")(lambda: "hello")
"""
SERVERS = {
    "Flask in gunicorn": "/usr/bin/gunicorn --bind :8000 app:app",
    "nginx with a constant text": "/bin/sh -c 'exec /usr/sbin/nginx -c $PWD/nginx.conf'",
}


def rate(address: str, port: int) -> float:
    """Requests a second, none of which fails."""
    done = call(["wrk", "-t1", "-c16", "-d5s", "-H", f"Host: {NAME}", f"https://{address}:{port}/"])
    assert "Non-2xx" not in done.out, done
    assert "Socket errors" not in done.out, done
    return float(re.findall(r"Requests/sec:\s*(\S+)", done.out)[0])


def processor_times(cluster: Cluster) -> dict[str, int]:
    """The microseconds that each program on the way of a request has used so far."""

    def used(unit: str, *indexes: int) -> int:
        question = f"grep usage_usec /sys/fs/cgroup$(systemctl show -P ControlGroup {unit})/cpu.stat"
        return sum(int(cluster.machine(index).said(question).split()[1]) for index in indexes)

    return {
        "the first proxy": used("sirikata-proxy", 0),
        "the other proxies": used("sirikata-proxy", 1, 2),
        "the journals": used("systemd-journald", 0, 1, 2),
        "the copies": used("sirikata-service-web", 0, 1, 2),
    }


@pytest.mark.parametrize("server", SERVERS)
def test_throughput_and_memory(bench: Cluster, table: list[Row], tmp_path: Path, server: str) -> None:
    programs.require("wrk", "wrk")
    (tmp_path / "app.py").write_text(FLASK)
    (tmp_path / "nginx.conf").write_text(NGINX)
    bench.ok("packages.add", "gunicorn,python3-flask,nginx")
    options = (f"--source={tmp_path}", "--copies=all", f"--domain={NAME}", "--port=8000")
    bench.ok("service.add", "web", SERVERS[server], "--user=root", *options)

    entrance = bench.machine(0)
    addresses = node_addresses(bench)
    copies = [f"  server node{index} {address}:8000 check\n" for index, address in enumerate(addresses)]
    entrance.sudo("cat >/run/plain.cfg", (PLAIN.format(name=NAME) + "".join(copies)).encode())
    entrance.said("systemd-run --unit=plain haproxy -db -n 1000 -f /run/plain.cfg")
    try:
        eventually(lambda: entrance.said("ss -Hltn sport = :8443"), within=5, what="it listens")
        rounds = [(rate(addresses[0], 443), rate(addresses[0], 8443)) for _ in range(3)]
        before = processor_times(bench)
        rate(addresses[0], 443)
        used = {program: total - before[program] for program, total in processor_times(bench).items()}
        sizes = entrance.said(
            "for pid in $(cat /sys/fs/cgroup/system.slice/sirikata-proxy.service/cgroup.procs); do"
            " grep ^Pss: /proc/$pid/smaps_rollup; done"
        )
    finally:
        entrance.said("systemctl stop plain")
        bench.ok("service.remove", "web")

    ours, plain = (statistics.median(rates) for rates in zip(*rounds, strict=True))
    table.append((f"{server}: requests a second", ours, f"plain HAProxy {plain:.0f}: {ours / plain:.0%}"))
    for program, microseconds in used.items():
        share = f"{microseconds / sum(used.values()):.0%}"
        table.append((f"{server}: processor time of {program}", microseconds / 1e6, share))
    table.append((f"{server}: MB of the proxy", sum(map(int, re.findall(r"\d+", sizes))) / 1000, "aim 40"))
