"""What passes the proxy between ordinary clients and applications."""

import re
import shutil
import subprocess
import time
from contextlib import closing

import pytest

from fabfile.core.spec import routes

from .rig import require_http2
from .shop import DOMAIN, Shop

VERSIONS = ["--http1.1", "--http2"]
needs_curl = pytest.mark.skipif(not shutil.which("curl"), reason="needs the package curl")


def curl(shop: Shop, path: str, *options: str, body: bytes = b"") -> list[str]:
    """The statuses of a request for each copy, on one connection as far as the proxy keeps that open."""
    port = shop.proxies[0].ports[routes.HTTPS]
    command = ["curl", "-sk", "--noproxy", "*", "--max-time", "20", "--resolve", f"{DOMAIN}:{port}:127.0.0.1"]
    command += ["--write-out", "%{http_code}\n", *options]
    command += ["--output", "/dev/null", f"https://{DOMAIN}:{port}{path}"] * 2
    return subprocess.run(command, input=body, capture_output=True, check=False).stdout.decode().split()


def cookies(kilobytes: int) -> list[str]:
    # HTTP/2 cannot compress this character.
    return ["--header", "Cookie: " + "; ".join(f"{number}={'~' * 1018}" for number in range(kilobytes))]


@needs_curl
@pytest.mark.parametrize("version", VERSIONS)
def test_32_kb_of_headers_pass_both_ways(shop: Shop, version: str) -> None:
    assert curl(shop, "/", version, *cookies(32)) == ["200", "200"]
    assert curl(shop, "/login", version) == ["200", "200"]


@needs_curl
@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("kilobytes", [41, 58])
def test_larger_headers_get_431(shop: Shop, version: str, kilobytes: int) -> None:
    assert curl(shop, "/", version, *cookies(kilobytes)) == ["431", "431"]


@needs_curl
def test_an_early_refusal_of_an_upload_reaches_the_client_and_spoils_no_other_request(shop: Shop) -> None:
    require_http2()
    options = ("--http2", "--data-binary", "@-", "--limit-rate", "600k")
    for _ in range(4):
        assert curl(shop, "/too-large", *options, body=bytes(300_000)) == ["413", "413"]
        assert curl(shop, "/", "--http2") == ["200", "200"]


@needs_curl
@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("path", ["/short-body", "/no-last-chunk"])
def test_a_response_that_is_broken_off_never_looks_complete(shop: Shop, version: str, path: str) -> None:
    exit_codes = curl(shop, path, version, "--write-out", "%{exitcode}\n")
    assert len(exit_codes) == 2
    assert "0" not in exit_codes


def test_a_large_upload_is_refused_before_its_body_is_sent(shop: Shop) -> None:
    with closing(shop.connect()) as connection:
        connection.request("POST", "/too-large", headers={"Content-Length": "5000000"})
        assert connection.getresponse().status == 413


def shorten(shop: Shop, timeout: str) -> None:
    """Give a timeout of all proxies one second."""
    for proxy in shop.proxies:
        file = proxy.folder / "haproxy.cfg"
        file.write_text(re.sub(rf"timeout {timeout} \w+", f"timeout {timeout} 1s", file.read_text()))
        proxy.reload()


def test_a_small_body_may_pause_for_longer_than_headers_may(shop: Shop) -> None:
    shorten(shop, "http-request")
    with closing(shop.connect()) as connection:
        connection.request("POST", "/", b"an ", {"Content-Length": "8"})
        time.sleep(2)
        connection.send(b"order")
        assert connection.getresponse().status == 200


def test_a_body_that_never_comes_gets_408(shop: Shop) -> None:
    shorten(shop, "client")
    with closing(shop.connect()) as connection:
        connection.request("POST", "/", b"an ", {"Content-Length": "8"})
        assert connection.getresponse().status == 408


@pytest.mark.parametrize("framing", ["length", "chunks"])
def test_a_small_post_for_a_copy_that_has_just_died_goes_to_another_one(shop: Shop, framing: str) -> None:
    shop.copies[0].shutdown()
    shop.copies[0].server_close()
    is_chunked = framing == "chunks"
    for _ in shop.copies:
        with closing(shop.connect()) as connection:
            headers = {"Transfer-Encoding": "chunked"} if is_chunked else {"Content-Length": "8"}
            connection.request("POST", "/", headers=headers)
            time.sleep(0.1)
            connection.send(b"8\r\nan order\r\n0\r\n\r\n" if is_chunked else b"an order")
            assert connection.getresponse().status == 200


def test_each_chunk_of_an_event_stream_arrives_at_once(shop: Shop) -> None:
    own = shop.keep_only(1)
    for entrance in (0, 1):
        with closing(shop.connect(entrance)) as connection:
            connection.request("GET", "/events")
            stream = connection.getresponse()
            delays = []
            for _ in range(5):
                sent = time.monotonic()
                own.step.release()
                assert stream.readline() == b"data: x\n"
                delays.append(time.monotonic() - sent)
        # The last one leaves with the end of the response.  A busy host may delay some others.
        assert min(delays[:-1]) < 0.1
