"""The package server of local clusters, between this host's real apt and a mirror on the loopback."""

import base64
import hashlib
import importlib
import shutil
import socket
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from socketserver import TCPServer
from typing import NamedTuple
from urllib.parse import unquote, urlsplit

import pytest

from tests.paths import DATA

pytestmark = pytest.mark.skipif(not shutil.which("apt-get"), reason="local machines need Debian")

PACKAGE = b"!<arch>\n".ljust(1000, b"x")
DEBIAN = "http://deb.debian.org/debian"


class Answer(NamedTuple):
    status: int
    reason: str
    body: bytes


class Mirror(ThreadingHTTPServer):
    """Has three packages, and also answers as a proxy."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), MirrorHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.files = {f"/pool/{name}.deb": PACKAGE for name in "abc"}
        self.downloads: list[str] = []
        self.authorization: str | None = None


class MirrorHandler(BaseHTTPRequestHandler):
    server: Mirror

    def do_GET(self) -> None:
        path = unquote(urlsplit(self.path).path)
        if self.headers["Authorization"] != self.server.authorization:
            self.send_error(401)
        elif path not in self.server.files:
            self.send_error(404)
        else:
            self.server.downloads.append(path)
            self.send_response(200)
            self.send_header("Content-Length", str(len(self.server.files[path])))
            self.end_headers()
            self.wfile.write(self.server.files[path])


def run(server: TCPServer, stack: ExitStack) -> None:
    stack.enter_context(server)
    threading.Thread(target=server.serve_forever, args=(0.01,)).start()
    stack.callback(server.shutdown)


@pytest.fixture
def mirror() -> Iterator[Mirror]:
    with ExitStack() as stack:
        server = Mirror()
        run(server, stack)
        yield server


Serve = Callable[..., int]


@pytest.fixture
def serve(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Serve]:
    """Starts the server of one more cluster, on a host with that mirror.  Returns its port."""
    monkeypatch.syspath_prepend(DATA / "local")
    archive = importlib.import_module("archive")
    monkeypatch.delenv("http_proxy", raising=False)
    monkeypatch.delenv("no_proxy", raising=False)
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "config"))
    for name in ("apt.conf.d", "sources.list.d"):
        (tmp_path / name).mkdir()

    def start(url: str, settings: str = "") -> int:
        (tmp_path / "config").write_text(f'Dir::Etc "{tmp_path}";\n{settings}\n')
        (tmp_path / "sources.list").write_text(f"deb {url} trixie main\n")
        monkeypatch.setattr("archive_mirrors._host_urls", lambda: {"debian": url, "debian-security": url})
        server = archive.Server("127.0.0.1", 0, archive.Cache(tmp_path / "cache", limit=2500))
        run(server, stack)
        return server.server_address[1]

    with ExitStack() as stack:
        yield start


def ask(port: int, url: str, method: str = "GET", source: str = "127.0.0.10") -> Answer:
    with closing(HTTPConnection("127.0.0.1", port, 60, (source, 0))) as connection:
        connection.request(method, url)
        response = connection.getresponse()
        return Answer(response.status, response.reason, response.read())


def test_the_nodes_of_two_clusters_share_one_download(serve: Serve, mirror: Mirror) -> None:
    mirror.files["/pool/g++_1~2.deb"] = PACKAGE
    ports = [serve(mirror.url), serve(mirror.url)] * 3
    with ThreadPoolExecutor(6) as pool:
        answers = pool.map(lambda port: ask(port, f"{DEBIAN}/pool/g%2b%2b_1%7e2.deb"), ports)
    assert set(answers) == {(200, "OK", PACKAGE)}
    assert mirror.downloads == ["/pool/g++_1~2.deb"]


def test_downloads_at_once_do_not_disturb_each_others_list_of_mirrors(
    serve: Serve, mirror: Mirror, tmp_path: Path
) -> None:
    (tmp_path / "list").write_text(f"{mirror.url}\n")
    mirror.files = {f"/pool/{number}.deb": PACKAGE for number in range(60)}
    port = serve(f"mirror+file:{tmp_path}/list", 'APT::Sandbox::User "root";')
    with ThreadPoolExecutor(6) as pool:
        reasons = pool.map(lambda path: ask(port, f"{DEBIAN}{path}").reason, mirror.files)
    assert set(reasons) == {"OK"}


def test_a_full_cache_drops_the_least_recently_used(serve: Serve, mirror: Mirror, tmp_path: Path) -> None:
    port = serve(mirror.url)
    for name in "abacab":
        assert ask(port, f"{DEBIAN}/pool/{name}.deb").body == PACKAGE
        time.sleep(0.02)  # the resolution of file times
    assert mirror.downloads == [f"/pool/{name}.deb" for name in "abcb"]
    assert sum(path.stat().st_size for path in (tmp_path / "cache").rglob("*") if path.is_file()) == 2000


def test_a_file_larger_than_the_cache_is_served(serve: Serve, mirror: Mirror) -> None:
    mirror.files["/pool/a.deb"] = PACKAGE * 3
    assert ask(serve(mirror.url), f"{DEBIAN}/pool/a.deb").body == PACKAGE * 3


def test_the_cache_may_be_deleted(serve: Serve, mirror: Mirror, tmp_path: Path) -> None:
    port = serve(mirror.url)
    ask(port, f"{DEBIAN}/pool/a.deb")
    shutil.rmtree(tmp_path / "cache")
    assert ask(port, f"{DEBIAN}/pool/a.deb").body == PACKAGE


def test_an_index_follows_the_mirror(serve: Serve, mirror: Mirror, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("archive_cache._INDEX_LIFETIME", 0)
    port = serve(mirror.url)
    for content in (b"old", b"new"):
        mirror.files["/dists/trixie/InRelease"] = content
        assert ask(port, f"{DEBIAN}/dists/trixie/InRelease").body == content
    mirror.files.clear()
    assert ask(port, f"{DEBIAN}/dists/trixie/InRelease").status == 404


@pytest.mark.parametrize(
    "path", ["/pool/a.deb", f"/dists/trixie/by-hash/SHA256/{hashlib.sha256(PACKAGE).hexdigest()}"]
)
def test_a_login_page_is_not_cached(serve: Serve, mirror: Mirror, path: str) -> None:
    port = serve(mirror.url)
    mirror.files[path] = b"<html>"
    assert ask(port, DEBIAN + path).status == 502
    mirror.files[path] = PACKAGE
    assert ask(port, DEBIAN + path).body == PACKAGE


def test_it_is_not_an_open_proxy(serve: Serve, mirror: Mirror) -> None:
    mirror.files["/private"] = mirror.files["/debian/pool/a.deb"] = PACKAGE
    port = serve(mirror.url)
    for url in (
        f"{mirror.url}/debian/pool/a.deb",
        f"http://deb.debian.org@127.0.0.1:{mirror.server_port}/debian/pool/a.deb",
        f"{DEBIAN}/private",
        f"{DEBIAN}/pool/../private",
        f"{DEBIAN}/pool/%2e%2e/private",
        f"{DEBIAN}/pool/%252e%252e/private",
        f"{DEBIAN}/pool/a.deb?query",
        f"{DEBIAN}/pool/a.deb%0a",
    ):
        assert ask(port, url).status == 403, url
    assert ask(port, f"127.0.0.1:{mirror.server_port}", "CONNECT").status == 501
    assert ask(port, f"{DEBIAN}/pool/a.deb", "POST").status == 501
    assert not mirror.downloads


@pytest.mark.parametrize("source", ["127.0.0.1", "127.0.1.10"], ids=["the host", "another cluster"])
def test_only_the_machines_of_the_cluster_are_served(serve: Serve, mirror: Mirror, source: str) -> None:
    with pytest.raises(ConnectionError):
        ask(serve(mirror.url), f"{DEBIAN}/pool/a.deb", source=source)


def test_the_proxy_of_the_host_is_used(serve: Serve, mirror: Mirror) -> None:
    port = serve("http://mirror.invalid", f'Acquire::http::Proxy "{mirror.url}";')
    assert ask(port, f"{DEBIAN}/pool/a.deb").body == PACKAGE


def test_a_mirror_may_need_a_password(serve: Serve, mirror: Mirror) -> None:
    mirror.authorization = "Basic " + base64.b64encode(b"me:se@cret").decode()
    port = serve(mirror.url.replace("//", "//me:se%40cret@"))
    assert ask(port, f"{DEBIAN}/pool/a.deb").body == PACKAGE


@pytest.mark.parametrize("form", ["mirror+file:{}/list", "file:{}"])
def test_a_mirror_may_be_a_list_or_a_folder(serve: Serve, mirror: Mirror, tmp_path: Path, form: str) -> None:
    (tmp_path / "list").write_text(f"{mirror.url}\n")
    (tmp_path / "pool").mkdir()
    (tmp_path / "pool/a.deb").write_bytes(PACKAGE)
    # apt's own account cannot read the folders of tests.
    port = serve(form.format(tmp_path), 'APT::Sandbox::User "root";')
    assert ask(port, f"{DEBIAN}/pool/a.deb") == (200, "OK", PACKAGE)
    assert ask(port, f"{DEBIAN}/pool/missing.deb").status == 404


@pytest.mark.parametrize("silent", [False, True], ids=["refused", "no answer"])
def test_an_offline_host_says_so_within_ten_seconds(serve: Serve, silent: bool) -> None:
    with socket.socket() as unreachable:
        unreachable.bind(("127.0.0.1", 0))
        if silent:
            unreachable.listen()
        port = serve(f"http://127.0.0.1:{unreachable.getsockname()[1]}")

        started = time.monotonic()
        for archive in (DEBIAN, f"{DEBIAN}-security") * 4:
            answer = ask(port, f"{archive}/dists/trixie/InRelease")
            assert answer.status == 503
            assert answer.reason.startswith("The host cannot reach its Debian mirror")
        assert time.monotonic() - started < 10
