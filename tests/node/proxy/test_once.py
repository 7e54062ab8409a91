"""A request reaches the application once, and the application hears of a client that leaves."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import IncompleteRead
from pathlib import Path

import pytest

from .application import BROKEN
from .clients import PROTOCOLS
from .rig import until
from .shop import Shop, running_shop

each_protocol = pytest.mark.parametrize("protocol", PROTOCOLS)
each_node = pytest.mark.parametrize("index", [0, 1], ids=["local copy", "other node"])
REQUESTS = [("GET", b""), ("POST", b"an order"), ("POST", bytes(40_000))]


def hits(shop: Shop) -> int:
    return sum(copy.gets + copy.posts for copy in shop.copies)


def ask(shop: Shop, method: str, path: str, body: bytes = b"") -> int:
    with closing(PROTOCOLS["HTTP/1.1"](shop)) as client:
        client.send(method, path, body)
        return client.status()


@each_node
@each_protocol
def test_a_request_that_crashes_its_copy_gets_one_502(shop: Shop, protocol: str, index: int) -> None:
    shop.keep_only(index)
    for path in ("/hang-up", "/reset"):
        for method, body in REQUESTS:
            with closing(PROTOCOLS[protocol](shop)) as client:
                # HAProxy treats failures on reused connections differently.
                for _ in range(3):
                    client.send(method, "/", body)
                    assert client.status() == 200
                before = hits(shop)
                client.send(method, path, body)
                assert (method, path, client.status(), hits(shop) - before) == (method, path, 502, 1)


@each_protocol
def test_a_post_whose_node_is_lost_gets_a_502_which_no_browser_repeats(shop: Shop, protocol: str) -> None:
    copy = shop.keep_only(1)
    with closing(PROTOCOLS[protocol](shop)) as client:
        for _ in range(3):
            client.send("POST", "/", b"an order")
            assert client.status() == 200
        client.send("POST", "/held", b"an order")
        assert copy.reached.wait(20)
        shop.proxies[1].kill()
        assert client.status() == 502


def test_a_broken_response_is_an_error_and_is_not_asked_for_again(shop: Shop) -> None:
    shop.keep_only(1)
    for path in BROKEN:
        with suppress(IncompleteRead):
            assert ask(shop, "GET", path) in (502, 0), path
    assert hits(shop) == len(BROKEN)


@pytest.mark.parametrize("status", [400, 425, 502, 503])
def test_the_applications_own_status_is_passed_on(shop: Shop, status: int) -> None:
    for copy in shop.copies:
        copy.status = status
    assert [ask(shop, method, "/", body) for method, body in REQUESTS] == [status] * len(REQUESTS)
    assert hits(shop) == len(REQUESTS)


@each_node
@each_protocol
def test_a_long_poll_and_a_silent_stream_hear_that_their_client_has_left(
    shop: Shop, protocol: str, index: int
) -> None:
    copy = shop.keep_only(index)
    for path in ("/poll", "/silence"):
        for method, body in REQUESTS:
            copy.reached.clear()
            copy.abandoned.clear()
            with closing(PROTOCOLS[protocol](shop)) as client:
                client.send(method, path, body)
                assert copy.reached.wait(20)
                client.give_up()
                assert copy.abandoned.wait(10), (method, path)
    assert hits(shop) == 2 * len(REQUESTS)


def test_a_small_body_of_unknown_length_flows(shop: Shop) -> None:
    copy = shop.keep_only(1)
    with closing(shop.connect()) as connection:
        connection.request("POST", "/stream", headers={"Transfer-Encoding": "chunked"})
        connection.send(b"5\r\nfirst\r\n")
        assert copy.reached.wait(10)
        connection.send(b"0\r\n\r\n")
        assert connection.getresponse().status == 200


def test_requests_wait_for_a_copy_that_accepts_no_connection_for_a_while(shop: Shop) -> None:
    copy = shop.keep_only(1)
    with ThreadPoolExecutor(12) as pool:
        with copy.busy():
            answers = [pool.submit(ask, shop, "POST", "/", bytes(size)) for size in (8, 300_000) * 4]
            time.sleep(4)
        assert [answer.result() for answer in answers] == [200] * 8
    assert hits(shop) == 8


def test_they_wait_no_longer_than_max_wait(tmp_path: Path) -> None:
    with running_shop(tmp_path, max_wait=6) as shop:
        copy = shop.keep_only(1)
        with copy.busy():
            assert ask(shop, "POST", "/", b"an order") == 503
    assert hits(shop) == 0


def test_a_request_goes_to_the_copy_with_the_fewest_and_to_the_local_one_on_a_tie(shop: Shop) -> None:
    assert [shop.get(entrance=entrance)[1]["node"] for entrance in (0, 0, 1, 1)] == ["node0"] * 2 + [
        "node1"
    ] * 2
    near, far = shop.copies
    near.gets = far.gets = 0
    with ThreadPoolExecutor(5) as pool:
        for count, method in enumerate(["POST", "GET", "GET", "POST", "GET"], 1):
            pool.submit(ask, shop, method, "/held", b"an order" if method == "POST" else b"")
            until(lambda count=count: hits(shop) == count)  # type: ignore[misc]
        spread = [(copy.gets, copy.posts) for copy in shop.copies]
        near.release.set()
        far.release.set()
    assert spread == [(2, 1), (1, 1)]
