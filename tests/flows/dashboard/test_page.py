"""What the dashboard says of a snapshot."""

import re
from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.alerts.monitor import Incident
from fabfile.core.alerts.timeline import TimelineEvent
from fabfile.core.postgresql.repository import Backup
from fabfile.core.postgresql.status import CopyView, DatabaseView
from fabfile.core.redis.state import RedisView
from fabfile.core.services.logs import LogLine
from fabfile.core.services.usage import Measurements
from fabfile.core.spec.database import Database
from fabfile.core.spec.release import Content, Release
from fabfile.core.volumes.state import VolumeView
from fabfile.effects.feed import Reading
from fabfile.flows.dashboard.page import update
from fabfile.flows.dashboard.sources import Snapshot
from fabfile.node.shared.usage import Figures, Period
from tests import builders
from tests.flows.test_status import WHOLE, node, service

NOW = 1_800_000_000.0
HEALTHY = Snapshot(spec=builders.spec(), status=Reading(WHOLE, NOW))
DATABASE = DatabaseView(
    id="db",
    state="running",
    primary="node0",
    address="198.18.0.100",
    port=5432,
    databases=("db",),
    copies=(
        CopyView(node="node0", state="primary"),
        CopyView(node="node1", state="streaming", behind=2_500_000, seconds=1.25, replay=0),
    ),
)


def shown(snapshot: Snapshot) -> dict[str, Any]:
    return update(snapshot, NOW)


def with_status(**fields: Any) -> Snapshot:
    return replace(HEALTHY, status=Reading(replace(WHOLE, **fields), NOW))


def with_database(view: DatabaseView) -> Snapshot:
    spec = builders.spec(databases=(Database(id="db", address=view.address, backup="/srv/backups"),))
    reading = Reading({"db": view}, NOW)
    return replace(HEALTHY, spec=spec, databases=reading, backups=reading)


@pytest.mark.parametrize(
    ("snapshot", "verdict"),
    [
        (HEALTHY, "healthy"),
        (with_database(DATABASE), "healthy"),
        (with_status(nodes=[node(0), node(1, "lost")]), "degraded"),
        (with_status(problems=["fencing is off"]), "degraded"),
        (with_database(replace(DATABASE, copies=(CopyView(node="node0", state="stopped"),))), "degraded"),
        (with_database(replace(DATABASE, warnings=("the last backup is 40 hours old",))), "degraded"),
        (replace(HEALTHY, dangers=Reading(["/ on node0 is 95 % full"], NOW)), "degraded"),
        (with_status(volumes=[VolumeView(name="media", state="protected")]), "healthy"),
        (with_status(volumes=[VolumeView(name="media", state="healing")]), "degraded"),
        (with_status(quorate=False), "down"),
        (with_status(quorate=None, online=None), "unknown"),
    ],
)
def test_the_verdict_is_healthy_only_if_nothing_needs_attention(snapshot: Snapshot, verdict: str) -> None:
    assert shown(snapshot)["verdict"] == verdict


@pytest.mark.parametrize(
    ("status", "words"),
    [
        (Reading(), ""),
        (Reading(WHOLE, NOW - 5), ""),
        (Reading(WHOLE, NOW - 11), "waiting for an answer"),
        (Reading(WHOLE, NOW - 1, "EC2 does not respond"), "EC2 does not respond"),
        (Reading(error="no cluster"), "cannot be queried: no cluster"),
        (Reading(replace(WHOLE, quorate=None, online=None), NOW), "No node responds"),
    ],
)
def test_data_that_is_old_or_missing_is_said_to_be(status: Reading[Any], words: str) -> None:
    stale = shown(replace(HEALTHY, status=status))["stale"]
    assert words in stale
    assert bool(stale) == bool(words)


def test_a_section_whose_query_hangs_is_stale_by_itself() -> None:
    page = shown(replace(with_database(DATABASE), databases=Reading({"db": DATABASE}, NOW - 60)))
    assert "Stale since" in page["sections"]["databases"]
    assert page["stale"] == ""


def test_a_service_that_lacks_a_copy_says_so() -> None:
    page = shown(with_status(services=[service("web", "running", copies=3, serving=("node0", "node1"))]))
    assert '<span class="badge warn">2 of 3 ready</span>' in page["sections"]["services"]
    assert page["verdict"] == "degraded"


def test_open_incidents_are_listed_and_none_take_no_room() -> None:
    incident = Incident(severity="critical", text="node1 was lost", started=NOW)
    html = shown(replace(HEALTHY, incidents=Reading([incident], NOW)))["sections"]["incidents"]
    assert '<span class="badge bad">critical</span>' in html
    assert "node1 was lost" in html
    assert shown(replace(HEALTHY, incidents=Reading([], NOW)))["sections"]["incidents"].strip() == ""


def test_a_database_has_its_lag_and_its_backups() -> None:
    backup = Backup(
        label="F", time="2027-01-15T02:00:00+00:00", full=True, size=1, stored=1, timeline=1, end=1
    )
    html = shown(with_database(replace(DATABASE, backups=(backup,))))["sections"]["databases"]
    assert "2.5 MB, 1.2&nbsp;s" in html
    assert "1 backup</span>, the last at" in html


def test_every_text_from_a_node_stays_text() -> None:
    text = "\"'><img src=x>\u202e\x1b"
    copy = CopyView(node=text, state=text, error=text)
    release = Release(
        number=1,
        time="2027-01-15 02:00:00",
        status="current",
        service=builders.service(text, source=text, release=text),
        content=Content(index="", archives=(), files=1, bytes=1),
    )
    status = replace(
        WHOLE,
        coordinator=text,
        nodes=[replace(node(0, text), name=text, reason=text)],
        services=[replace(service(text, text, reasons=(text,)), node=text, command=text)],
        problems=[text],
        volumes=[VolumeView(name=text, state=text, replicas={text: text}, backup=text)],
        redis=[RedisView(id=text, state=text, address=text, roles={text: text})],
    )
    snapshot = with_database(replace(DATABASE, copies=(copy,), risk=text, warnings=(text,)))
    snapshot = replace(
        snapshot,
        spec=replace(snapshot.spec, releases=(release,), services=(release.service,)),
        usage=Reading({text: Measurements(NOW, [Period(text, NOW, NOW)]).of(text)}, NOW),
        status=Reading(status, NOW),
        dangers=Reading([text], NOW),
        timeline=Reading([TimelineEvent(id="1", time=NOW, kind="alert", subject=text, detail=text)], NOW),
        incidents=Reading([Incident(severity=text, text=text, started=NOW)], NOW),
        log_id="db",
        log=Reading([LogLine(node=text, when=NOW, text=text)], NOW, text),
    )
    for name, html in shown(snapshot)["sections"].items():
        assert "&lt;img src=x&gt;\\u202e\\x1b" in html, name
        assert not [part for part in ("<img", "\"'", "\u202e", "\x1b") if part in html], name


def test_the_card_of_a_replicated_disk_names_its_node() -> None:
    volume = VolumeView(name="rows", state="protected", disk=1 << 30, node="node2")
    assert "<dt>Disk on</dt><dd>node2</dd>" in shown(with_status(volumes=[volume]))["sections"]["storage"]


def test_the_last_hour_is_drawn_with_its_errors_and_deployments() -> None:
    web = builders.service()
    figures = Figures(requests=200, errors=50, times={"20": 200}, memory=10**8, cpu=30)
    usage = Measurements(NOW, [Period("node0", NOW - 60, NOW, {web.id: figures})]).of(web.id)
    content = Content(index="", archives=(), files=1, bytes=1)
    releases = [
        Release(number=number, time=live, status="current", service=web, content=content, live=live)
        for number, live in ((1, "2027-01-15 06:00:00"), (2, "2027-01-15 07:30:00"))
    ]
    spec = builders.spec(services=(web,), releases=tuple(releases))

    html = shown(replace(HEALTHY, spec=spec, usage=Reading({web.id: usage}, NOW)))["sections"]["usage"]
    assert re.findall("<b>(.*)</b>", html) == ["200 / 50", "20 ms / 20 ms", "100.0 MB", "0.50 cores"]
    assert '<rect class="part" x="59.0" y="75.0"' in html
    assert set(re.findall(r'<line x1="([\d.]+)".*>(release \d)', html)) == {("30.0", "release 2")}
