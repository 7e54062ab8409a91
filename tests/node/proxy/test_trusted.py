"""Only the networks that the cluster file names can say who the client is."""

import json
import ssl
from collections.abc import Iterator
from contextlib import closing

import pytest

from .shop import DOMAIN, Shop, running_shop

# All are addresses of the loopback.
CDN = "127.0.1.5"
BALANCER = "127.0.2.5"
STRANGER = "127.0.3.5"
TRUSTED = ("127.0.1.0/24", "2001:db8:1::/48", "proxy-protocol:127.0.2.0/24")


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    with running_shop(tmp_path_factory.mktemp("trusted"), {"trusted_proxies": TRUSTED}) as running:
        yield running


def announcing(client: str) -> bytes:
    return f"PROXY TCP4 {client} 192.0.2.1 40000 443\r\n".encode()


@pytest.mark.parametrize(
    ("source", "preface", "forwarded", "client"),
    [
        (STRANGER, b"", "192.0.2.7", STRANGER),
        (STRANGER, b"", f"192.0.2.7, {CDN}", STRANGER),
        (CDN, b"", "192.0.2.7", "192.0.2.7"),
        (CDN, b"", "2001:db8:2::7", "2001:db8:2::7"),
        (CDN, b"", "192.0.2.66, 192.0.2.7", "192.0.2.7"),
        (CDN, b"", f"192.0.2.66, {CDN}, 192.0.2.7", "192.0.2.7"),
        (CDN, b"", "192.0.2.66, 192.0.2.7, 2001:db8:1::1", "192.0.2.7"),
        (CDN, b"", "192.0.2.66, unknown", CDN),
        (CDN, b"", "", CDN),
        (BALANCER, announcing("192.0.2.7"), "192.0.2.66", "192.0.2.7"),
        (BALANCER, announcing(CDN), "192.0.2.7", "192.0.2.7"),
    ],
)
def test_the_application_gets_the_first_address_that_is_not_trusted(
    shop: Shop, source: str, preface: bytes, forwarded: str, client: str
) -> None:
    with closing(shop.proxies[0].connect(DOMAIN, source, preface)) as connection:
        connection.request("GET", "/", headers={"X-Forwarded-For": forwarded} if forwarded else {})
        assert json.load(connection.getresponse())["headers"]["x-forwarded-for"] == client


@pytest.mark.parametrize("source", [STRANGER, CDN])
def test_the_proxy_protocol_is_an_error_from_any_other_network(shop: Shop, source: str) -> None:
    with pytest.raises((ssl.SSLError, ConnectionError)):
        shop.proxies[0].connect(DOMAIN, source, announcing("192.0.2.7"))


@pytest.mark.parametrize(
    ("source", "scheme", "status"), [(CDN, "https", 200), (CDN, "http", 308), (STRANGER, "https", 308)]
)
def test_a_trusted_proxy_may_end_tls_itself(shop: Shop, source: str, scheme: str, status: int) -> None:
    with closing(shop.proxies[0].connect(DOMAIN, source, tls=False)) as connection:
        connection.request("GET", "/", headers={"X-Forwarded-Proto": scheme})
        assert connection.getresponse().status == status
