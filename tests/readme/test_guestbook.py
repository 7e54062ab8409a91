"""The README's application from its file: it is deployed, loses a machine, and its user is told."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.integration.checkout import NAME, Checkout, checkout
from tests.integration.database import Running
from tests.integration.guestbook import Guestbook, ask
from tests.integration.lab import Home, eventually, machine
from tests.receivers import Webhook, webhook

SECRET = "a value with spaces, 'quotes' and é"
HOOK = "/alerts"
# A release that needs its own migration: without the column, it answers 500.
NEW_STEP = """STEPS = [
    *STEPS,
    "alter table entries add column likes integer not null default 7",
]
"""
NEW_PAGE = """
@app.get("/likes")
def likes():
    return {"likes": query("select max(likes) from entries")[0][0], "key": os.environ["API_KEY"]}
"""


@pytest.fixture(scope="module")
def receiver() -> Iterator[Webhook]:
    # On every address, since the cluster's network does not exist yet.
    with webhook("") as listening:
        yield listening


@pytest.fixture(scope="module")
def alice(
    real_machines: None, receiver: Webhook, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Checkout]:
    """The README's file with a secret and a receiver of alerts, applied to an empty home."""
    folder = tmp_path_factory.mktemp("guestbook")
    operator = checkout(Home(folder / "home"), folder)
    operator.edit("    database: db\n", "    database: db\n    secret: [API_KEY]\n")
    operator.edit("services:\n", "alerts: {hook: {webhook: HOOK_URL}}\nservices:\n")
    secrets = {"API_KEY": SECRET, "HOOK_URL": f"http://localhost:{receiver.port}{HOOK}"}
    try:
        done = Checkout(Home(operator.home.path, secrets), operator.folder).up()
        assert "image of trixie: done" in done.err, done
        assert done.err.count("run the Puppet agents: done") == 1, done
        yield operator
    finally:
        if (operator.home.path / "clusters" / NAME / "spec.json").exists():
            machine("purge", operator.cluster.id)


@pytest.fixture(scope="module")
def web(alice: Checkout) -> Guestbook:
    [service] = json.loads((alice.home.path / "clusters" / NAME / "spec.json").read_text())["services"]
    return Guestbook(alice.cluster, alice.folder / "guestbook", service["port"])


@pytest.fixture(scope="module")
def url(web: Guestbook) -> str:
    return web.url


def append(path: Path, text: str) -> None:
    path.write_text(path.read_text() + text)


def test_no_standby_needs_a_second_attempt_to_clone_the_primary(alice: Checkout) -> None:
    for index in range(3):
        log = alice.cluster.machine(index).said("journalctl --unit=sirikata-patroni@db --no-pager")
        assert "cannot be cloned" not in log


def test_a_second_home_has_an_empty_plan(alice: Checkout) -> None:
    assert alice.colleague("bob").steps() == []


def test_the_application_has_an_account_of_its_own_with_one_id(alice: Checkout) -> None:
    owner = "stat -c '%U %u' /proc/$(systemctl show -P MainPID sirikata-service-web)"
    [account] = {alice.cluster.machine(index).said(owner) for index in range(3)}
    assert account.startswith("service-web ")
    script = "touch ~/note && id -un && ! ls /etc/sirikata-cluster/secrets 2>/dev/null"
    assert alice.cluster.ok("service.run", "web", script).out.strip() == "service-web"


def test_a_good_release_is_migrated_and_served_and_a_broken_one_is_undone(
    alice: Checkout, web: Guestbook, url: str
) -> None:
    assert ask(url, b"before the deployment")
    migration = web.folder / "migrate.py"
    migration.write_text(migration.read_text().replace("\nwith psycopg2", f"\n{NEW_STEP}\nwith psycopg2"))
    append(web.folder / "app.py", NEW_PAGE)
    alice.up()
    good = web.current()
    assert [web.served(index) for index in range(3)] == [good] * 3
    assert ask(f"{url}/likes") == {"likes": 7, "key": SECRET}

    working = (web.folder / "app.py").read_text()
    append(web.folder / "app.py", "import missing\n")
    try:
        failed = alice.fab("up")
    finally:
        (web.folder / "app.py").write_text(working)
    assert failed.exit == 1, failed
    assert "No module named 'missing'" in failed.err
    assert [web.served(index) for index in range(3)] == [good] * 3
    assert alice.steps() == []


def test_a_stopped_service_starts_again(alice: Checkout, url: str) -> None:
    alice.cluster.ok("service.stop", "web")
    assert not ask(url)
    alice.cluster.ok("service.start", "web")
    eventually(lambda: ask(url), within=10, what="the application answers")


def test_a_row_survives_a_power_cut_of_the_primary_and_an_alert_arrives(
    alice: Checkout, url: str, receiver: Webhook
) -> None:
    assert ask(url, b"before the power cut")
    lost = Running(alice.cluster, url="").primary

    def is_reported(status: str) -> bool:
        messages = [request.body for request in receiver.at(HOOK)]
        return any((message["subject"], message["status"]) == (lost, status) for message in messages)

    def starts() -> int:
        return alice.cluster.ok("service.logs", "web", "--grep=Listening at").out.count(f"{lost}: ")

    before = starts()
    assert machine("off", alice.cluster.id, lost).exit == 0
    try:
        eventually(lambda: ask(url, b"after the power cut"), within=30, what="the application writes again")
        assert "before the power cut" in ask(url)["entries"]
        eventually(lambda: is_reported("firing"), within=20, what=f"an alert about {lost}")
        assert starts() == before > 0
    finally:
        alice.up()
    eventually(lambda: is_reported("resolved"), within=30, what=f"the alert about {lost} is resolved")
    eventually(lambda: starts() > before, within=30, what="its first lines after the boot are kept")


@pytest.mark.last
def test_down_removes_the_machines(alice: Checkout) -> None:
    alice.cluster.ok("down", "--delete-data")
    assert alice.cluster.id not in alice.home.ok("local.list").out
