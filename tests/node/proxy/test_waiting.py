"""Requests wait while no copy can take them, and only a GET is ever sent twice."""

import json
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from fabfile.core.proxy import bundle
from fabfile.core.services import change
from fabfile.core.spec.database import Database
from fabfile.node.proxy import control, copies, stopped, watch
from fabfile.node.shared.contract import HEALTH_PATH

from .clients import PROTOCOLS
from .rig import until
from .shop import Shop, running_shop

UPLOAD = b"x" * 300_000


class Answer(NamedTuple):
    status: int
    node: str
    retry_after: str | None


def visit(shop: Shop, method: str = "GET", body: bytes | None = None, path: str = "/") -> Answer:
    with closing(shop.connect()) as connection:
        connection.request(method, path, body)
        response = connection.getresponse()
        text = response.read()
    node = json.loads(text)["node"] if response.status == 200 else ""
    return Answer(response.status, node, response.getheader("Retry-After"))


def end_copies(shop: Shop, *indexes: int) -> None:
    for index in indexes:
        with shop.proxies[index].here():
            copies.end("web")
    names = {f"node{index}{role}" for index in indexes for role in ("", ".fallback")}
    until(lambda: shop.proxies[0].down("waiting:web") == names)


def start_copy(shop: Shop, index: int) -> None:
    with shop.proxies[index].here():
        copies.serve("web", shop.copies[index].port)


def waiting(shop: Shop) -> int:
    with shop.proxies[0].here():
        return control.requests_in_progress("waiting:web")


@contextmanager
def visitors(shop: Shop, *requests: tuple[Any, ...]) -> Iterator[list[Future[Answer]]]:
    """Those requests, once they all wait."""
    with ThreadPoolExecutor(len(requests)) as pool:
        answers = [pool.submit(visit, shop, *request) for request in requests]
        until(lambda: waiting(shop) == len(requests))
        yield answers


def test_requests_of_every_kind_wait_for_the_next_copy_and_reach_it_once(shop: Shop) -> None:
    end_copies(shop, 0, 1)
    with visitors(shop, ("GET", None), ("POST", b"an order"), ("POST", UPLOAD)) as answers:
        start_copy(shop, 1)
        assert {answer.result() for answer in answers} == {(200, "node1", None)}
    assert [copy.posts for copy in shop.copies] == [0, 2]


@pytest.mark.parametrize("is_noticed", [False, True])
def test_a_request_waits_although_the_checks_still_believe_in_a_crashed_instance(
    shop: Shop, is_noticed: bool
) -> None:
    end_copies(shop, 0)
    shop.copies[1].shutdown()
    shop.copies[1].server_close()
    with ThreadPoolExecutor() as pool, shop.proxies[1].here():
        if is_noticed:
            copies.end("web")
        answer = pool.submit(visit, shop, "POST", b"an order")
        until(lambda: is_noticed or control.requests_in_progress("copy:web"))
        copies.end("web")
        until(lambda: waiting(shop) == 1)
        start_copy(shop, 0)
        assert answer.result() == (200, "node0", None)


def test_an_upload_for_a_node_whose_copy_has_just_ended_goes_to_another_one(shop: Shop) -> None:
    with closing(shop.connect()) as connection, shop.proxies[0].here():
        copies.end("web")
        connection.request("POST", "/", UPLOAD)
        assert connection.getresponse().status == 200


def test_a_waiting_request_outlasts_a_reload(shop: Shop) -> None:
    end_copies(shop, 0, 1)
    with visitors(shop, ("GET", None), ("POST", b"an order"), ("POST", UPLOAD)) as answers:
        for _ in range(2):
            shop.proxies[0].reload()
            until(lambda: len(shop.proxies[0].down("waiting:web")) == 4)
        start_copy(shop, 1)
        assert {answer.result().status for answer in answers} == {200}
    assert shop.copies[1].posts == 2


@pytest.mark.parametrize("size", [8, 100_000])
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_a_request_that_is_abandoned_while_it_waits_is_dropped(shop: Shop, protocol: str, size: int) -> None:
    end_copies(shop, 0, 1)
    with closing(PROTOCOLS[protocol](shop)) as client:
        client.send("POST", "/", bytes(size))
        until(lambda: waiting(shop) == 1)
        client.give_up()
        until(lambda: waiting(shop) == 0, seconds=5)
        start_copy(shop, 1)
        assert visit(shop, "POST", b"the second attempt").status == 200
    assert shop.copies[1].posts == 1


def test_all_threads_share_the_gate_for_requests_that_have_waited(shop: Shop) -> None:
    file = shop.proxies[0].folder / "haproxy.cfg"
    file.write_text(file.read_text().replace("global\n", "global\n  nbthread 16\n"))
    shop.proxies[0].reload()
    end_copies(shop, 0, 1)
    copy = shop.copies[1]
    with visitors(shop, *[("POST", b"an order", "/held")] * 80) as answers:
        began = time.monotonic()
        start_copy(shop, 1)
        assert copy.reached.wait(20)
        time.sleep(1)
        # Eight at once, and five more each second.  A count that lags may admit one more batch.
        admitted, seconds = copy.posts, time.monotonic() - began
        copy.release.set()
        assert admitted <= 16 + 5 * seconds
        assert {answer.result().status for answer in answers} == {200}


@pytest.mark.parametrize("seconds", [0, 1])
def test_after_the_longest_wait_comes_a_503_that_says_when_to_retry(tmp_path: Path, seconds: int) -> None:
    with running_shop(tmp_path, max_wait=seconds) as shop:
        end_copies(shop, 0, 1)
        began = time.monotonic()
        assert visit(shop) == (503, "", "5")
        assert time.monotonic() - began >= seconds


def test_beyond_the_limit_a_request_is_refused_and_health_checks_never_wait(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bundle, "MOST_WAITING", 3)
    with running_shop(tmp_path) as shop:
        end_copies(shop, 0, 1)
        with visitors(shop, *[("GET", None)] * 3) as answers:
            assert visit(shop) == (503, "", "5")
            assert visit(shop, path=HEALTH_PATH) == (503, "", None)
            start_copy(shop, 0)
            assert {answer.result().status for answer in answers} == {200}


def test_many_requests_that_have_waited_reach_the_copy_once(shop: Shop) -> None:
    end_copies(shop, 0, 1)
    with visitors(shop, *[("POST", UPLOAD)] * 40) as answers:
        start_copy(shop, 1)
        assert {answer.result().status for answer in answers} == {200}
    assert shop.copies[1].posts == 40


def test_an_upload_that_is_refused_gets_its_response(shop: Shop) -> None:
    end_copies(shop, 0, 1)
    with shop.proxies[0].here():
        copies.set_stopped(["web"])
    assert {visit(shop, "POST", UPLOAD * 3) for _ in range(20)} == {(503, "", "5")}


def test_nobody_waits_for_a_service_that_was_stopped_on_purpose(shop: Shop) -> None:
    end_copies(shop, 0, 1)
    with visitors(shop, ("GET", None)) as [early], shop.proxies[0].here():
        copies.set_stopped(["web"])
        assert early.result().status == 503
        assert visit(shop).status == 503
        copies.set_stopped([])
    with visitors(shop, ("GET", None)) as [later]:
        start_copy(shop, 0)
        assert later.result().status == 200


def test_a_node_without_quorum_gets_no_visitors_from_the_others(shop: Shop) -> None:
    end_copies(shop, 0)
    with shop.proxies[1].here():
        copies.set_outside(True)
    until(lambda: shop.proxies[0].down("waiting:web") >= {"node1", "node1.fallback"})
    with visitors(shop, ("GET", None), ("POST", b"entry")) as waiting:
        start_copy(shop, 0)
        assert [answer.result()[:2] for answer in waiting] == [(200, "node0")] * 2


def test_a_stop_for_a_deployment_or_a_restart_is_not_one_on_purpose() -> None:
    resources = "".join(f'<primitive id="{name}"/>' for name in ("halted", "deployed", "running"))
    role = '<nvpair name="target-role" value="Stopped"/>'
    resources += (
        f'<primitive id="web"><meta_attributes id="web.restarting">{role}</meta_attributes></primitive>'
    )
    cib = ET.fromstring(
        f"<cib><configuration><resources>{resources}</resources><constraints/></configuration></cib>"
    )
    change.halt(cib, ["halted"])
    change.pause(cib, "deployed")
    assert stopped.stopped_ids(cib) == {"halted"}


@pytest.mark.parametrize(("method", "status", "posts"), [("GET", 200, 0), ("POST", 502, 1)])
def test_only_a_get_is_repeated_when_its_node_is_lost(
    shop: Shop, method: str, status: int, posts: int
) -> None:
    end_copies(shop, 0)
    shop.copies[0].release.set()
    with ThreadPoolExecutor() as pool:
        answer = pool.submit(visit, shop, method, None, "/held")
        assert shop.copies[1].reached.wait(20)
        start_copy(shop, 0)
        until(lambda: "node0" in shop.proxies[0].passing("service:web"))
        shop.proxies[1].kill()
        assert answer.result().status == status
    assert sum(copy.posts for copy in shop.copies) == posts


@pytest.mark.parametrize("method", ["GET", "POST"])
def test_no_request_fails_when_a_copy_closes_an_idle_connection(shop: Shop, method: str) -> None:
    for copy in shop.copies:
        copy.is_impatient = True
    assert [visit(shop, method).status for _ in range(20)] == [200] * 20
    assert sum(copy.gets + copy.posts for copy in shop.copies) == 20


@pytest.mark.parametrize("relation", [{"database": "db/shop"}, {"depends_on": ("db",)}])
def test_visitors_wait_for_the_primary_of_the_database(tmp_path: Path, relation: dict[str, object]) -> None:
    with running_shop(tmp_path, {"databases": (Database(id="db", address="none"),)}, **relation) as shop:
        until(lambda: len(shop.proxies[0].down("ready:db")) == 2)
        with visitors(shop, ("POST", b"an order")) as [answer]:
            assert [copy.posts for copy in shop.copies] == [0, 0]
            with shop.proxies[1].here():
                copies.serve("db", "5432")
            assert answer.result().status == 200


@contextmanager
def shop_with_database(folder: Path) -> Iterator[Shop]:
    """node1 has the primary, and the only copy."""
    with running_shop(folder, {"databases": (Database(id="db", address="none"),)}, database="db") as shop:
        end_copies(shop, 0)
        with shop.proxies[1].here():
            copies.serve("db", "5432")
        until(lambda: all(proxy.passing("ready:db") == {"node1"} for proxy in shop.proxies))
        yield shop


@pytest.mark.parametrize(("method", "status"), [("GET", 200), ("POST", 500)])
def test_only_a_get_is_repeated_when_it_has_met_the_loss_of_the_database(
    tmp_path: Path, method: str, status: int
) -> None:
    with shop_with_database(tmp_path) as shop, ThreadPoolExecutor() as pool, shop.proxies[1].here():
        copy = shop.copies[1]
        answer = pool.submit(visit, shop, method, None, "/held")
        assert copy.reached.wait(20)
        copies.end("db")
        until(lambda: len(shop.proxies[1].down("ready:db")) == 2)
        copy.status = 500
        copy.release.set()
        until(lambda: answer.done() or waiting(shop) or control.requests_in_progress("waiting:web"))

        copy.status = 200
        copies.serve("db", "5432")
        assert answer.result().status == status
        assert (copy.gets, copy.posts) == ((2, 0) if method == "GET" else (0, 1))


def test_an_error_of_the_application_is_passed_on_while_its_database_works(tmp_path: Path) -> None:
    with shop_with_database(tmp_path) as shop:
        shop.copies[1].status = 500
        assert visit(shop).status == 500
        assert shop.copies[1].gets == 1


def test_visitors_wait_until_containers_can_connect_to_the_new_primary(tmp_path: Path) -> None:
    silence = watch.Silence()
    refusals = watch.Refusals()
    with running_shop(tmp_path, {"databases": (Database(id="db", address="none"),)}, database="db") as shop:
        near, far = shop.proxies

        def is_closed() -> bool:
            with near.here():
                watch.look(silence)
                refusals.look()
            return "db" in (near.folder / "closed").read_text().split()

        until(is_closed)
        with far.here():
            copies.serve("db", "5432")
        until(lambda: not is_closed())
        with visitors(shop, ("POST", b"an order")) as [answer]:
            assert [copy.posts for copy in shop.copies] == [0, 0]
            for _ in range(watch.LOOKS_REFUSED):
                is_closed()
            assert answer.result().status == 200


def test_an_application_that_works_without_its_database_gets_its_requests(tmp_path: Path) -> None:
    cluster = {"databases": (Database(id="db", address="none"),)}
    with running_shop(tmp_path, cluster, database="db", works_without_database=True) as shop:
        until(lambda: len(shop.proxies[0].down("ready:db")) == 2)
        assert visit(shop).status == 200
