"""A cookie keeps a client with one copy, for as long as that copy can serve."""

import json
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from fabfile.node.proxy import copies

from .rig import until
from .shop import DOMAIN, NODES, Shop, running_shop

ON_NODE1 = "sirikata-web=node1"


@pytest.fixture
def shop(tmp_path: Path) -> Iterator[Shop]:
    with running_shop(tmp_path, sticky=True) as running:
        yield running


def visits(shop: Shop, cookie: str) -> set[tuple[str, str]]:
    """The node that answers and the cookie that is set, for two requests at each proxy."""
    results = set()
    for proxy in shop.proxies * 2:
        with closing(proxy.connect(DOMAIN)) as connection:
            connection.request("POST", "/", b"a message", {"Cookie": f"theme=dark; {cookie}"})
            response = connection.getresponse()
            node = json.load(response)["node"]
            results.add((node, response.getheader("Set-Cookie", "").partition(";")[0]))
    return results


def test_a_new_client_gets_a_cookie_that_counts_at_every_node(shop: Shop) -> None:
    for unknown in ("", "sirikata-web=node9"):
        assert visits(shop, unknown) == {(node, f"sirikata-web={node}") for node in NODES}
    assert visits(shop, ON_NODE1) == {("node1", "")}


def test_a_client_whose_copy_dies_moves_at_once(shop: Shop) -> None:
    shop.copies[1].shutdown()
    shop.copies[1].server_close()
    assert visits(shop, ON_NODE1) == {("node0", "sirikata-web=node0")}


def test_a_client_leaves_an_unready_copy_only_for_a_ready_one(shop: Shop) -> None:
    with shop.proxies[1].here():
        copies.hold_back("web", shop.copies[1].port)
    until(lambda: visits(shop, ON_NODE1) == {("node0", "sirikata-web=node0")})

    with shop.proxies[0].here():
        copies.hold_back("web", shop.copies[0].port)
    until(lambda: visits(shop, ON_NODE1) == {("node1", "")})
