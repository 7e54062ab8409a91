"""Domains and ports that pass from one service to another, under load."""

import signal
from collections.abc import Iterator

import pytest

from .mirrored import DOMAIN, Mirrored, mirrored
from .web import load

WORKER = "  worker: {extends: web, command: /usr/bin/sleep infinity, min-uptime: 1}\n"
NEXT = f"""\
  next:
    source: ./mirror
    command: /bin/sh -c 'sleep 5; exec /usr/bin/python3 app.py 8001 next'
    user: nobody
    min-uptime: 1
    domain: [{DOMAIN}]
    port: 8001
"""


@pytest.fixture(scope="module")
def operator(real_machines: None, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mirrored]:
    with mirrored(tmp_path_factory.mktemp("handover"), suite) as made:
        made.file.write_text(made.file.read_text() + WORKER)
        made.up()
        yield made


@pytest.fixture
def shop(operator: Mirrored) -> Iterator[Mirrored]:
    text = operator.file.read_text()
    yield operator
    operator.file.write_text(text)
    operator.up("--yes")


def rename(shop: Mirrored) -> None:
    for old, new in {"web:": "store:", "extends: web": "extends: store", "8000 web": "8000 store"}.items():
        shop.edit(old, new)


def test_a_service_that_a_worker_extends_is_renamed_and_no_request_fails(shop: Mirrored) -> None:
    sites = shop.sites()
    rename(shop)
    with load(sites) as result:
        shop.up("--yes")
    assert result.failures == []
    assert {answer["service"] for answer in result.answers} == {"web", "store"}
    assert len(shop.cluster.runs_on("store")) == 3
    assert shop.service_ids() == {"store", "worker"}
    assert shop.cluster.status()["failures"] == []
    assert shop.steps() == []


def test_the_domain_stays_if_the_renamed_service_does_not_start(shop: Mirrored) -> None:
    rename(shop)
    shop.edit("app.py 8000", "missing.py 8000")
    with load(shop.sites()) as result:
        done = shop.fab("up", "--yes")
    assert done.exit == 1 and "missing.py" in done.err and "The requests stay with web" in done.err, done
    assert result.failures == []
    assert len(shop.cluster.runs_on("web")) == 3
    assert shop.service_ids() == {"web", "worker"}


def test_up_undoes_an_interrupted_renaming(shop: Mirrored) -> None:
    rename(shop)
    with load(shop.sites(), slow=False) as result:
        with shop.home.start("up", f"--file={shop.file}", "--yes") as command:
            assert command.stderr
            next(line for line in command.stderr if "restart worker" in line)
            command.send_signal(signal.SIGKILL)
        shop.cluster.ok("up")
    assert result.failures == []
    assert len(shop.cluster.runs_on("web")) == 3
    assert shop.service_ids() == {"web", "worker"}


def test_a_domain_passes_to_a_service_only_when_that_is_ready(shop: Mirrored) -> None:
    sites = shop.sites()
    shop.edit(f"[{DOMAIN}, ", "[")
    shop.file.write_text(shop.file.read_text() + NEXT)
    with load(sites) as result:
        shop.up("--yes")
    assert result.failures == []
    assert {site.json()["service"] for site in sites} == {"next"}
