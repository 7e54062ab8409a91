"""A container that insists on ending TLS itself gets HTTPS, with the name of the site."""

import ssl
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from fabfile.core.spec.service import Service
from fabfile.effects import certificates
from fabfile.node.proxy import copies
from tests.builders import spec

from .rig import proxies, until

DOMAIN = "shop.example.org"


class Page(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(204)
        self.end_headers()

    def do_POST(self) -> None:
        self.do_GET()


@pytest.mark.parametrize("method", ["GET", "POST"])
def test_the_proxy_accepts_any_certificate_and_names_the_site(tmp_path: Path, method: str) -> None:
    pem = tmp_path / "own.pem"
    pem.write_bytes(certificates.issue(certificates.authority("a stranger"), ["other.example"], client=False))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)
    names: list[str | None] = []
    context.sni_callback = lambda connection, name, context: names.append(name)
    door = Service("door", "", image="nginx", domains=DOMAIN, port=443, tls=True)

    with (
        ThreadingHTTPServer(("127.0.0.1", 0), Page) as server,
        proxies(tmp_path, spec(services=(door,))) as started,
    ):
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        with started[1].here():
            copies.set_tls("door", is_expected=True)
            copies.serve("door", str(server.server_port))
        until(lambda: started[0].down("waiting:door") == {"node0", "node0.fallback"})
        with closing(started[0].connect(DOMAIN)) as connection:
            connection.request(method, "/")
            assert connection.getresponse().status == 204
        server.shutdown()
    assert names == [DOMAIN]
