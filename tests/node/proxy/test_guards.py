"""The proxy admits only the visitors that a service wants, shows its error page, and names each request."""

import json
import re
import socket
import time
import uuid
from base64 import b64encode
from collections.abc import Iterator
from contextlib import closing
from email.message import Message
from pathlib import Path
from typing import NamedTuple

import pytest

from fabfile.core.spec.guards import LARGEST_PAGE
from fabfile.node.proxy import copies
from fabfile.node.shared.contract import HEALTH_PATH

from .rig import until
from .shop import DOMAIN, Shop, running_shop

LOGIN = "alice:öpen, sesame: #$%\"'"
WITH_LOGIN = {"passwords": {"LOGIN": LOGIN}}
PAGE = "<h1>Zurück in 5 Minuten: 100%[src]</h1>".encode().ljust(LARGEST_PAGE)
# All are addresses of the loopback.
OFFICE = "127.0.4.5"
CDN = "127.0.1.5"
BALANCER = "127.0.2.5"
STRANGER = "127.0.3.5"
TRUSTED = {"trusted_proxies": ("127.0.1.0/24", "proxy-protocol:127.0.2.0/24")}


class Answer(NamedTuple):
    status: int
    headers: Message
    body: bytes


def ask(
    shop: Shop, path: str = "/", source: str = OFFICE, body: bytes | None = None, **headers: str
) -> Answer:
    with closing(shop.proxies[0].connect(DOMAIN, source)) as connection:
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        connection.request("GET" if body is None else "POST", path, body, named)
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read())


def basic(login: str) -> str:
    return f"Basic {b64encode(login.encode()).decode()}"


@pytest.fixture(scope="module")
def staging(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    guards = {"password": "LOGIN", "allow_from": ("127.0.4.0/24", "192.0.2.7", "2001:db8:2::/48")}
    kept = WITH_LOGIN | {"thumbprint": "print"}
    with running_shop(tmp_path_factory.mktemp("staging"), TRUSTED, kept, **guards) as running:
        yield running


@pytest.mark.parametrize("body", [None, b"an order"])
@pytest.mark.parametrize("header", ["", "Basic", "Basic !", basic("alice:"), basic(LOGIN + "x"), "Bearer a"])
def test_a_wrong_login_never_reaches_the_application(staging: Shop, header: str, body: bytes | None) -> None:
    before = [(copy.gets, copy.posts) for copy in staging.copies]
    answer = ask(staging, body=body, **{"Authorization": header} if header else {})
    assert (answer.status, answer.headers["WWW-Authenticate"]) == (401, 'Basic realm="web", charset="UTF-8"')
    assert [(copy.gets, copy.posts) for copy in staging.copies] == before


@pytest.mark.parametrize("body", [None, b"an order"])
def test_the_password_stays_with_the_proxy_and_no_cdn_keeps_the_page(
    staging: Shop, body: bytes | None
) -> None:
    answer = ask(staging, body=body, Authorization=basic(LOGIN))
    assert (answer.status, answer.headers["Cache-Control"]) == (200, "private")
    assert [name for name in json.loads(answer.body)["headers"] if re.match("auth|x-sirikata", name)] == []
    assert [name for name in answer.headers if name.lower().startswith("x-sirikata")] == []

    configuration = (staging.proxies[0].folder / "haproxy.cfg").read_text()
    assert "sesame" not in configuration
    assert basic(LOGIN).split()[1] not in configuration


@pytest.mark.parametrize(
    ("source", "forwarded", "status"),
    [
        (OFFICE, "", 200),
        (STRANGER, "", 403),
        (STRANGER, OFFICE, 403),
        (CDN, "", 403),
        (CDN, "192.0.2.7", 200),
        (CDN, "2001:db8:2::7", 200),
        (CDN, "2001:db8:3::7", 403),
        (CDN, "192.0.2.7, 192.0.2.8", 403),
    ],
)
def test_only_the_allowed_networks_get_in(staging: Shop, source: str, forwarded: str, status: int) -> None:
    answer = ask(staging, source=source, Authorization=basic(LOGIN), X_Forwarded_For=forwarded)
    assert answer.status == status


@pytest.mark.parametrize(("client", "status"), [("192.0.2.7", 401), ("192.0.2.8", 403)])
def test_the_guards_hold_behind_a_balancer_and_on_plain_ports(
    staging: Shop, client: str, status: int
) -> None:
    proxy = staging.proxies[0]
    preface = f"PROXY TCP4 {client} 192.0.2.1 40000 443\r\n".encode()
    with closing(proxy.connect(DOMAIN, BALANCER, preface)) as connection:
        connection.request("GET", "/")
        assert connection.getresponse().status == status
    with closing(proxy.connect(DOMAIN, CDN, tls=False)) as connection:
        connection.request("GET", "/", headers={"X-Forwarded-Proto": "https", "X-Forwarded-For": client})
        assert connection.getresponse().status == status

    [preview] = [own for port, own in proxy.ports.items() if port >= 18000]
    with socket.create_connection(("127.0.0.1", preview), 20) as plain:
        plain.sendall(b"GET / HTTP/1.0\r\nX-Sirikata-Admitted: 1\r\n\r\n")
        assert b" 403 " in plain.recv(20)


@pytest.mark.parametrize("path", [HEALTH_PATH, "/.well-known/acme-challenge/token"])
def test_health_checks_and_certificate_orders_pass_the_guards(staging: Shop, path: str) -> None:
    with closing(staging.proxies[0].connect(DOMAIN, STRANGER, tls=False)) as connection:
        connection.request("GET", path)
        assert connection.getresponse().status == 200


def test_without_its_secret_a_password_admits_nobody(tmp_path: Path) -> None:
    with running_shop(tmp_path, password="LOGIN") as shop:
        assert {ask(shop, Authorization=basic(login)).status for login in ("", ":", LOGIN)} == {401}


def test_a_node_that_has_missed_the_guard_is_no_way_in(tmp_path: Path) -> None:
    with running_shop(tmp_path, None, WITH_LOGIN, password="LOGIN") as shop:
        file = shop.proxies[0].folder / "haproxy.cfg"
        file.write_text(re.sub(r"(?im)^.*(is_logged_in|x-sirikata-admitted).*$", "", file.read_text()))
        shop.proxies[0].reload()
        copy = shop.keep_only(1)
        assert ask(shop, X_Sirikata_Admitted="1").status == 403
        assert copy.gets == 0


@pytest.fixture(scope="module")
def limited(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    limits = ("6/h", "/login=2/h", "/login/help=4/h", "/quick=1/s")
    with running_shop(tmp_path_factory.mktemp("limited"), TRUSTED, rate_limit=limits) as running:
        yield running


def statuses(shop: Shop, client: str, *paths: str) -> list[int]:
    return [ask(shop, path, CDN, X_Forwarded_For=client).status for path in paths]


def test_each_client_has_its_own_limit_for_all_methods(limited: Shop) -> None:
    assert [ask(limited, body=body).status for body in (None, b"an order") * 4] == [200] * 6 + [429] * 2
    assert ask(limited).headers["Retry-After"] == "3600"
    assert ask(limited, X_Forwarded_For="192.0.2.1").status == 429
    assert ask(limited, source=STRANGER).status == 200


def test_a_network_of_ipv6_is_one_client(limited: Shop) -> None:
    clients = ["2001:db8::1", "2001:db8::2", "2001:db8::3", "2001:db8:0:1::1"]
    assert [statuses(limited, client, "/login")[0] for client in clients] == [200, 200, 429, 200]


def test_the_longest_path_counts_beside_the_limit_for_all(limited: Shop) -> None:
    assert statuses(limited, "192.0.2.2", *["/login/help"] * 5) == [200] * 4 + [429]
    assert statuses(limited, "192.0.2.2", "/login", "/", "/", "/login") == [200, 200, 429, 429]


def test_another_spelling_of_a_path_has_the_same_limit(limited: Shop) -> None:
    assert statuses(limited, "192.0.2.3", "/login", "/login?next=/") == [200, 200]
    spellings = [
        "/login/",
        "/LOGIN",
        "//login",
        "/%6cogin",
        "/a/../login",
        "/./login",
        "/;a/login",
        "/%5clogin",
    ]
    spellings += ["/login/help/..", "/a/%2e%2e/login", "/login%", f"https://{DOMAIN}/login"]
    assert dict(zip(spellings, statuses(limited, "192.0.2.3", *spellings), strict=True)) == dict.fromkeys(
        spellings, 429
    )
    assert statuses(limited, "192.0.2.3", "/") == [200]


def test_a_client_is_admitted_when_it_was_told_to_return(limited: Shop) -> None:
    answers = [ask(limited, "/quick", CDN, X_Forwarded_For="192.0.2.4") for _ in range(4)]
    time.sleep(max(int(answer.headers.get("Retry-After", 0)) for answer in answers))
    assert 429 in [answer.status for answer in answers]
    assert statuses(limited, "192.0.2.4", "/quick") == [200]


def test_the_error_page_replaces_only_the_errors_of_the_proxy(tmp_path: Path) -> None:
    with running_shop(tmp_path, None, {"pages": {"1": PAGE.decode()}}, error_page_version="1") as shop:
        copy = shop.keep_only(1)
        for body in (None, b"an order"):
            answer = ask(shop, "/hang-up", body=body)
            assert (answer.status, answer.body) == (502, PAGE)
        copy.status = 503
        assert json.loads(ask(shop).body)["node"] == "node1"

        for proxy in shop.proxies:
            with proxy.here():
                copies.set_stopped(["web"])
                copies.end("web")
        until(lambda: len(shop.proxies[0].down("waiting:web")) == 4)
        for body in (None, b"an order", bytes(300_000)):
            answer = ask(shop, body=body)
            assert (answer.status, answer.body, answer.headers["Retry-After"]) == (503, PAGE, "5")
            assert answer.headers["Content-Type"] == "text/html; charset=utf-8"


def test_the_visitor_the_application_and_the_log_get_the_same_new_id(shop: Shop) -> None:
    shop.keep_only(1)
    ids = set()
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as log:
        log.bind(f"{shop.proxies[0].folder}/log")
        log.settimeout(20)
        for body in (None, b"an order"):
            answer = ask(shop, body=body, X_Request_Id="forged")
            [request_id] = answer.headers.get_all("X-Request-Id", [])
            assert json.loads(answer.body)["headers"]["x-request-id"] == request_id
            assert log.recv(4096).decode().split()[-3:] == ["node1", "--", request_id]
            ids.add(uuid.UUID(request_id))
        assert ask(shop, "/hang-up").headers["X-Request-Id"] in log.recv(4096).decode()
    assert len(ids) == 2
