"""Which copies get requests, and how they finish them."""

import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from fabfile.node.proxy import copies
from fabfile.node.service import probes, readiness, routing
from fabfile.node.service.parameters import Service
from fabfile.node.service.state import State
from fabfile.node.service.systemd import Deadline

from .rig import until
from .shop import NODES, Shop


@pytest.fixture(autouse=True)
def _agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path))
    monkeypatch.setenv("OCF_RESKEY_CRM_meta_interval", "10000")
    monkeypatch.setattr(probes, "PAUSE", 0)


def monitor(shop: Shop, index: int, probe: str) -> None:
    """The agent's check of a node's copy, with that command as its probe `ready`."""
    with shop.proxies[index].here(), pytest.MonkeyPatch.context() as patch:
        patch.setenv("OCF_RESKEY_port", shop.copies[index].port)
        patch.setenv("OCF_RESKEY_ready", probe)
        readiness.check(Service("web"), State({}), Deadline(20))


def test_unready_copies_get_the_requests_only_while_none_is_ready(shop: Shop) -> None:
    monitor(shop, 1, "/bin/false")
    until(lambda: shop.answering() == {"node0"})

    monitor(shop, 0, "/bin/false")
    noticed = time.monotonic() + copies.NOTICE_TIME
    while time.monotonic() < noticed:
        assert shop.answering() <= NODES
    until(lambda: shop.answering() == NODES)

    monitor(shop, 1, "/bin/true")
    until(lambda: shop.answering() == {"node1"})


def test_a_copy_that_is_about_to_stop_is_no_fallback(shop: Shop) -> None:
    for index in (0, 1):
        monitor(shop, index, "/bin/false")
    with shop.proxies[1].here():
        copies.withdraw("web")
        copies.set_stopped(["web"])
    until(lambda: shop.answering() == {"node0"})
    with shop.proxies[0].here():
        copies.withdraw("web")
        copies.set_stopped(["web"])
    until(lambda: shop.answering() == {"503"})


@pytest.mark.parametrize("state", ["ready", "unready", "unhealthy"])
def test_a_stop_waits_for_the_requests_of_a_copy(
    shop: Shop, state: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("OCF_RESKEY_port", shop.copies[1].port)
    monkeypatch.setenv("OCF_RESKEY_drain_timeout", "30")
    with shop.holding() as connection, shop.proxies[1].here(), ThreadPoolExecutor() as pool:
        if state == "unready":
            monitor(shop, 1, "/bin/false")
        elif state == "unhealthy":
            routing.withdraw(Service("web"))
        drain = pool.submit(routing.drain, Service("web"), at_most=30)
        with pytest.raises(TimeoutError):
            drain.result(timeout=copies.NOTICE_TIME + 0.5)

        shop.copies[1].release.set()
        assert connection.getresponse().status == 200
        drain.result(timeout=10)
