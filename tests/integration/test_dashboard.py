"""The dashboard of a real cluster in Chromium.  DASHBOARD_SCREENSHOTS names a folder for screenshots."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import Browser, Page, expect, sync_playwright

from tests.measured import Row
from tests.paths import ROOT

from .database import Running
from .lab import Cluster, Home, call, eventually, machine
from .programs import require

MARKUP = "<img src=x onerror=\"document.title='ran'\"><script>document.title='ran'</script>"
# Otherwise Chromium calls its maker.
OFFLINE = [
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-quic",
    "--disable-sync",
]
# Resolves, with the time in seconds, when a node is no longer shown as online.
AWAIT_LOSS = """name => new Promise(resolve => new MutationObserver(() => {
    if (document.querySelector(`[data-node=${name}]`).dataset.member !== "online") resolve(Date.now() / 1000);
}).observe(document.getElementById("nodes"), { childList: true }))"""


@dataclass(frozen=True)
class Dashboard:
    """The command, while it runs."""

    process: "subprocess.Popen[str]"
    url: str


@pytest.fixture(scope="module")
def cluster(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three nodes with a database and its backups, a deployed site and a worker."""
    home.ok("up", "shop", timeout=1800)
    cluster = Cluster(home, "shop")
    backups = Path(tempfile.mkdtemp(dir="/var/tmp"))
    backups.chmod(0o755)  # for the nodes' user postgres
    cluster.ok("postgresql.add", "db")
    cluster.ok("postgresql.backup", "db", f"--to={backups}")

    site = shutil.copytree(ROOT / "docs/examples/site", tmp_path_factory.mktemp("source") / "site")
    server = "/usr/bin/python3 -u -m http.server 8080"
    cluster.ok("service.add", "web", server, f"--source={site}", "--ready=tcp:8080", "--address=auto")
    (site / "news.html").write_text("news")
    cluster.ok("service.deploy", "web", str(site))
    cluster.ok("service.add", "worker", "/usr/bin/vmstat 60", "--copies=all")
    yield cluster
    call(["rm", "-rf", str(backups)])


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    expect.set_options(timeout=60_000)
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=require("chromium", "chromium"), args=OFFLINE)


@pytest.fixture
def dashboard(cluster: Cluster) -> Iterator[Dashboard]:
    with cluster.home.start("cluster.dashboard", cluster.name, "--no-browser") as process:
        assert process.stdout
        try:
            yield Dashboard(process, process.stdout.readline().strip())
        finally:
            process.kill()


@pytest.fixture
def page(browser: Browser, dashboard: Dashboard) -> Iterator[Page]:
    """The page of the healthy cluster.  It must load nothing from elsewhere, and its script must not fail."""
    with browser.new_context(viewport={"width": 1280, "height": 800}) as context:
        page = context.new_page()
        urls: list[str] = []
        errors: list[Any] = []
        page.on("request", lambda request: urls.append(request.url))
        page.on("pageerror", lambda error: errors.append(error))
        page.goto(dashboard.url)
        expect(page.locator("#verdict")).to_have_text("healthy", timeout=300_000)
        yield page
    assert [url for url in urls if not url.startswith(dashboard.url)] == []
    assert errors == []


def screenshot(page: Page, name: str) -> None:
    if folder := os.environ.get("DASHBOARD_SCREENSHOTS"):
        page.screenshot(path=f"{folder}/{name}.png", full_page=True)


def test_it_listens_on_loopback_and_needs_its_token(dashboard: Dashboard, browser: Browser) -> None:
    sockets = call(["ss", "-Hltnp"]).out.splitlines()
    listening = [line.split()[3] for line in sockets if f"pid={dashboard.process.pid}," in line]
    assert listening == [f"127.0.0.1:{urlsplit(dashboard.url).port}"]
    with browser.new_context() as context:
        response = context.new_page().goto(f"http://{listening[0]}/update")
        assert response
        assert response.status == 403


@pytest.mark.parametrize("role", ["member", "coordinator"])
def test_a_lost_node_is_shown_within_three_seconds(
    cluster: Cluster, page: Page, role: str, table: list[Row]
) -> None:
    status = cluster.status()
    others = [node["name"] for node in status["nodes"] if node["name"] != status["coordinator"]]
    victim = status["coordinator"] if role == "coordinator" else others[0]
    witness = cluster.machine(others[1])

    # Its provider still sees it run, and its SSH connection is silent: only Corosync can tell.
    page.evaluate(f"name => {{ window.loss = ({AWAIT_LOSS})(name); }}", victim)
    cut_at = time.time()
    assert machine("link", cluster.id, victim, "down").exit == 0
    try:
        expect(page.locator("#verdict")).to_have_text("degraded")
        shown_at = page.evaluate("window.loss")
        expect(page.locator("#timeline li").first).to_be_visible()
        expect(page.locator("#timeline")).to_contain_text(re.compile(f"{victim}.* fenced"))
        screenshot(page, f"lost-{role}")
    finally:
        machine("link", cluster.id, victim, "up")

    log = witness.said(f"journalctl --unit=corosync --since=@{cut_at:.0f} --output=short-unix")
    known_at = next(float(line.split()[0]) for line in log.splitlines() if "Members left" in line)
    table.append(
        (f"dashboard: a lost {role} is shown", shown_at - known_at, "after Corosync's new membership")
    )
    assert shown_at - known_at < 3

    cluster.await_online()  # fencing has rebooted it
    Running(cluster, "").await_whole()
    expect(page.locator("#verdict")).to_have_text("healthy", timeout=300_000)


def test_it_shows_every_part_in_both_colour_schemes_and_in_a_narrow_window(
    cluster: Cluster, page: Page
) -> None:
    url = cluster.ok("service.open", "web", "--print").out.strip()
    for path in ("", "news.html", "favicon.ico"):
        call(["curl", "--noproxy", "*", "-s", f"{url}/{path}"])

    expect(page.locator("#summary")).to_contain_text(re.compile(r"quorate.*3 of 3.*Fencing\s+on", re.DOTALL))
    for service in cluster.status()["services"]:
        for node in service["node"].split():
            expect(page.locator(f"[data-node={node}]")).to_contain_text(service["id"])
    expect(page.locator("#databases .badge", has_text="streaming")).to_have_count(2)
    expect(page.locator("#databases")).to_contain_text("the last at")
    expect(page.locator("#releases .badge")).to_have_text(["current", "superseded"])
    expect(page.locator("#timeline")).to_contain_text("service.deploy")
    expect(page.locator("#log")).to_contain_text("GET /news.html")
    expect(page.locator("[data-usage=web] .memory line")).to_have_count(2)  # its deployments
    expect(page.locator("[data-usage=worker] .memory rect").first).to_be_visible()

    backgrounds = set()
    for name, scheme, width in (("light", "light", 1280), ("dark", "dark", 1280), ("narrow", "light", 360)):
        page.emulate_media(color_scheme=scheme)  # type: ignore[arg-type]
        page.set_viewport_size({"width": width, "height": 800})
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        backgrounds.add(page.evaluate("getComputedStyle(document.body).backgroundColor"))
        screenshot(page, name)
    assert len(backgrounds) == 2


def test_text_from_nodes_stays_text_and_secrets_are_masked(cluster: Cluster, page: Page) -> None:
    secret = "correct-horse-battery"
    Home(cluster.home.path, {"KEY": secret}).ok("secrets.set", cluster.name, "KEY")
    command = '/bin/sh -c \'echo "$TEXT"; echo "the key is $KEY"; exec sleep 1d # <b>bold</b>\''
    cluster.ok("service.add", "noisy", command, f"--env=TEXT={MARKUP}", "--secret=KEY")

    page.get_by_role("link", name="noisy").click()
    expect(page.locator("#log")).to_contain_text(MARKUP)
    expect(page.locator("#log")).to_contain_text("the key is …")
    expect(page.locator("#services")).to_contain_text("<b>bold</b>")
    assert page.locator("main img, main script, #services b").count() == 0
    assert secret not in page.content()

    cluster.ok("service.remove", "noisy")
    expect(page.locator("#logs [aria-current]")).to_have_text("web")


def test_it_says_when_its_command_hangs_or_has_ended(dashboard: Dashboard, page: Page) -> None:
    notice = page.get_by_role("alert")
    dashboard.process.send_signal(signal.SIGSTOP)
    expect(notice).to_contain_text("stale")
    expect(page.locator("#verdict")).to_have_text("stale")
    screenshot(page, "stale")
    dashboard.process.send_signal(signal.SIGCONT)
    expect(notice).to_be_hidden()

    dashboard.process.send_signal(signal.SIGINT)
    assert dashboard.process.communicate(timeout=30)[1] == ""
    assert dashboard.process.returncode == 0
    expect(notice).to_contain_text("does not respond")


@pytest.mark.last
def test_it_says_when_no_node_responds(cluster: Cluster, page: Page) -> None:
    for index in range(3):
        assert machine("link", cluster.id, f"node{index}", "down").exit == 0
    try:
        expect(page.get_by_role("alert")).to_contain_text("Stale since")
        expect(page.get_by_role("alert")).to_contain_text("No node responds")
        screenshot(page, "silent")
    finally:
        for index in range(3):
            machine("link", cluster.id, f"node{index}", "up")
    eventually(page.get_by_role("alert").is_hidden, within=60, what="the page is current again")
