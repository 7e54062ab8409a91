"""Wildcards, and names that are redirected."""

import ssl
from collections.abc import Iterator
from contextlib import closing

import pytest
from cryptography import x509

from .shop import DOMAIN, Shop, running_shop

SERVED = ("*.example.org", DOMAIN)


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    folder = tmp_path_factory.mktemp("names")
    with running_shop(folder, domains=SERVED, redirect_from=("www.example.org",)) as running:
        yield running


@pytest.mark.parametrize(
    ("name", "is_tls", "status", "location"),
    [
        ("alice.example.org", True, 200, None),
        ("Alice.Example.org:443", True, 200, None),
        ("example.org", True, 404, None),
        ("a.b.example.org", True, 404, None),
        ("alice.example.org.example.net", True, 404, None),
        ("alice.example-org", True, 404, None),
        ("alice.example.org", False, 308, "https://alice.example.org/cart?item=1"),
        ("www.example.org", True, 308, f"https://{DOMAIN}/cart?item=1"),
        ("www.example.org", False, 308, "https://www.example.org/cart?item=1"),
    ],
)
def test_a_wildcard_takes_one_label_and_a_redirected_name_comes_before_it(
    shop: Shop, name: str, is_tls: bool, status: int, location: str | None
) -> None:
    with closing(shop.proxies[0].connect(DOMAIN, tls=is_tls)) as connection:
        connection.request("GET", "/cart?item=1", headers={"Host": name})
        response = connection.getresponse()
        assert (response.status, response.getheader("Location")) == (status, location)


def test_a_wildcard_redirects_to_no_other_site(shop: Shop) -> None:
    with closing(shop.proxies[0].connect(DOMAIN, tls=False)) as connection:
        connection.request("GET", "/", headers={"Host": "example.net/.example.org"})
        assert connection.getresponse().status in (400, 404)  # HAProxy 3.0 checks the header itself


@pytest.mark.parametrize(("name", "certified"), [("alice.example.org", "*.example.org"), (DOMAIN, DOMAIN)])
def test_each_name_gets_its_own_certificate(shop: Shop, name: str, certified: str) -> None:
    with closing(shop.proxies[0].connect(name)) as connection:
        assert isinstance(connection.sock, ssl.SSLSocket)
        certificate = x509.load_der_x509_certificate(connection.sock.getpeercert(binary_form=True) or b"")
    assert certificate.subject.rfc4514_string() == f"CN={certified}"
