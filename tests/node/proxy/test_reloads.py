"""Connections that outlast a reload."""

import re
from contextlib import closing

from fabfile.node.proxy import copies

from .rig import until
from .shop import NODES, Shop


def test_an_idle_connection_reaches_the_service_that_has_taken_its_domain_over(shop: Shop) -> None:
    with closing(shop.connect()) as connection:
        connection.request("GET", "/")
        connection.getresponse().read()

        for proxy, own in zip(shop.proxies, shop.copies, strict=True):
            file = proxy.folder / "haproxy.cfg"
            file.write_text(re.sub(r"\bweb\b", "store", file.read_text()))
            with proxy.here():
                copies.serve("store", own.port)
                copies.end("web")
            proxy.reload()
        until(lambda: shop.proxies[0].passing("service:store") == NODES)

        connection.request("POST", "/", b"an order")
        assert connection.getresponse().status == 200
