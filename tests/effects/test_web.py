"""The web server admits only its token, on loopback, and only to read."""

import socket
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from fabfile.effects import web


@pytest.fixture
def site(tmp_path: Path) -> Iterator[web.Site]:
    (tmp_path / "static").mkdir()
    (tmp_path / "static/style.css").write_text("p {}")
    (tmp_path / "private").write_text("private")
    views: dict[str, web.View] = {"": lambda parameters: "page", "echo": lambda parameters: dict(parameters)}
    with web.serve(views, tmp_path / "static", 0) as running:
        yield running


def request(site: web.Site, path: str, method: str = "GET", **headers: str) -> tuple[HTTPResponse, str]:
    """The response and its body.  `TOKEN` in the path stands for the token."""
    url = urlsplit(site.url)
    with closing(HTTPConnection(url.netloc, timeout=30)) as connection:
        connection.request(method, path.replace("TOKEN", url.path.strip("/")), headers=headers)
        response = connection.getresponse()
        return response, response.read().decode()


@pytest.mark.parametrize(
    ("path", "body"),
    [("/TOKEN/", "page"), ("/TOKEN/echo?a=b", '{"a":"b"}\n'), ("/TOKEN/static/style.css", "p {}")],
)
def test_the_token_admits_to_views_and_files(site: web.Site, path: str, body: str) -> None:
    response, text = request(site, path)
    assert (response.status, text) == (200, body)
    assert response.headers["Content-Security-Policy"].startswith("default-src 'none'")
    assert response.headers["Referrer-Policy"] == "no-referrer"
    assert response.headers["Cache-Control"] == "no-store"


@pytest.mark.parametrize(
    "path", ["/", "/echo", "/static/style.css", "/TOKENx/", "/x/TOKEN/", "/%C3%A4/", "*"]
)
def test_nothing_is_served_without_the_token(site: web.Site, path: str) -> None:
    response, text = request(site, path)
    assert response.status == 403
    assert urlsplit(site.url).path.strip("/") not in f"{response.headers}{text}"


@pytest.mark.parametrize("path", ["/TOKEN/other", "/TOKEN/static/../private"])
def test_nothing_else_is_served_with_it(site: web.Site, path: str) -> None:
    assert request(site, path)[0].status == 404


@pytest.mark.parametrize("method", ["POST", "PUT", "DELETE"])
def test_it_only_reads(site: web.Site, method: str) -> None:
    assert request(site, "/TOKEN/echo", method)[0].status == 405


@pytest.mark.parametrize(("host", "status"), [("localhost:8080", 200), ("example.invalid", 400)])
def test_it_answers_to_the_names_of_loopback_on_any_port(site: web.Site, host: str, status: int) -> None:
    assert request(site, "/TOKEN/", Host=host)[0].status == status


def test_the_url_for_the_browser_works_once(site: web.Site) -> None:
    path = urlsplit(site.single_use_url).path
    assert request(site, path)[0].headers["Location"] == urlsplit(site.url).path
    assert request(site, path)[0].status == 403


def test_no_request_is_logged(site: web.Site, capfd: pytest.CaptureFixture[str]) -> None:
    request(site, "/TOKEN/")
    assert capfd.readouterr() == ("", "")


def test_it_listens_on_one_address_and_only_within_its_context(tmp_path: Path) -> None:
    with web.serve({}, tmp_path, 0) as first:
        port = urlsplit(first.url).port or 0
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.2", port))
    with web.serve({}, tmp_path, port) as second:
        assert second.url != first.url
