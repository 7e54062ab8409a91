"""The figures of services, from a node's journal and control groups to the status, Prometheus and alerts."""

from pathlib import Path

import pytest

from fabfile.core.services.usage import measurements
from fabfile.node import exposition
from fabfile.node.events.probing import errors
from fabfile.node.logs.journal import Entry
from fabfile.node.logs.keeper import samples
from fabfile.node.logs.meter import Meter
from fabfile.node.shared.alerts import Event
from fabfile.node.shared.usage import Figures, Period

NOW = 1_800_000_000


def request(status: int, milliseconds: int, when: float = NOW) -> Entry:
    text = f"192.0.2.1 GET shop.example.org/500 {status} 404 bytes {milliseconds} ms node0 -- 3f0c8a52"
    return Entry("sirikata-access-web", int(when * 1e6), "sirikata-access-web", text)


def group(root: Path, unit: str, *, seconds: float, memory: int) -> None:
    folder = root / f"sirikata_services.slice/sirikata-service-{unit}.service"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "cpu.stat").write_text(f"usage_usec {seconds * 1e6:.0f}\nuser_usec 1\n")
    (folder / "memory.stat").write_text(f"anon {memory - 1}\nfile 4096\nshmem 1\n")


@pytest.fixture
def meter(tmp_path: Path) -> Meter:
    group(tmp_path, "web:0", seconds=1000, memory=5)
    meter = Meter("node0", NOW, str(tmp_path))
    entries = [request(200, 12)] * 17 + [request(500, 90), request(503, 900), request(404, 14)]
    # A WebSocket, a client that has left, and a request of yesterday.
    for entry in (*entries, request(101, 500_000), request(-1, 30_000), request(500, 1, NOW - 86400)):
        meter.count(entry)
    meter.count(Entry("sirikata-service-web:1.service", NOW * 10**6, "systemd", "Started", is_start=True))
    group(tmp_path, "web:0", seconds=1006, memory=100)
    group(tmp_path, "web:1", seconds=9, memory=50)
    meter.sample(NOW + 30)
    return meter


def test_a_period_counts_once_however_many_nodes_have_it(meter: Meter) -> None:
    earlier = Period("node0", NOW, NOW + 5, {"web": Figures(requests=3)}).as_line()
    other = Period("node1", NOW + 1, NOW + 30, {"web": Figures(requests=1, memory=7)}).as_line()
    lines = [line.rstrip("\n") for line in (meter.period.as_line(), other, earlier, "torn")]

    usage = measurements([[str(NOW + 31), *lines], [str(NOW + 30), *lines[:2]]]).of("web")
    totals = usage.last_hour
    assert (totals.requests, totals.errors, totals.median_ms, totals.p95_ms) == (23, 2, 15, 100)
    assert (usage.memory, totals.cores, totals.starts) == (157, 0.5, 1)
    assert usage.last_5_minutes == totals


def test_the_memory_of_a_lost_node_and_the_requests_of_yesterday_do_not_count() -> None:
    lines = [
        Period("node0", start, start + 60, {"web": Figures(requests=1, memory=7)}).as_line().rstrip("\n")
        for start in (NOW - 86400, NOW - 600)
    ]
    usage = measurements([[str(NOW), *lines]]).of("web")
    assert (usage.memory, usage.last_5_minutes.requests, usage.last_hour.requests) == (0, 0, 1)


def test_prometheus_gets_the_totals_of_all_periods(
    meter: Meter, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    meter.begin_period()
    meter.count(request(200, 10**7))
    monkeypatch.setattr(exposition, "FOLDER", str(tmp_path))
    exposition.publish("services", samples(meter.totals()))

    values = dict(map(str.split, (tmp_path / "sirikata-services.prom").read_text().splitlines()))
    assert values['sirikata_service_requests_total{service="web"}'] == "23.0"
    assert values['sirikata_service_response_seconds_bucket{service="web",le="0.015"}'] == "18.0"
    assert values['sirikata_service_response_seconds_bucket{service="web",le="+Inf"}'] == "21.0"
    assert values['sirikata_service_memory_bytes{service="web"}'] == "150.0"


@pytest.mark.parametrize(
    ("minutes", "is_failing"),
    [
        ([(10, 2), (10, 2), (10, 2)], True),
        ([(1000, 50), (1000, 60), (1000, 70)], True),
        ([(1000, 10), (1000, 10), (1000, 10)], False),
        ([(100, 0), (100, 100), (100, 100)], False),
        ([(100, 100), (100, 100), (100, 0)], False),
        ([(1, 1), (1, 1), (1, 1)], False),
    ],
)
def test_a_service_fails_if_each_of_three_minutes_has_errors(
    minutes: list[tuple[int, int]], is_failing: bool
) -> None:
    periods = [
        Period("node0", NOW + 60 * index, NOW + 60 * index + 60, {"web": Figures(requests, failed)})
        for index, (requests, failed) in enumerate(minutes)
    ]
    assert bool(errors.failing(periods, NOW + 200)) == is_failing


def test_the_alert_names_the_last_deployment_of_its_service() -> None:
    events = [
        Event(NOW + time, "deployment", service, user="ci@runner", detail=f"release {number} is current")
        for time, service, number in ((60, "web", 2), (0, "web", 1), (120, "shop", 9))
    ]
    assert errors.last_deployment("web", events) == (
        ". Its last deployment was at 2027-01-15 08:01 UTC, by ci@runner: release 2 is current"
    )
