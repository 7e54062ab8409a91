"""A web application that shows what reaches it.  Arguments: its port, its name."""

import base64
import hashlib
import json
import os
import signal
import socket
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

VERSION = 1
# RFC 6455
_WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
_GOING_AWAY = b"\x88\x02\x03\xe9"
_websockets: set[socket.socket] = set()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_: object) -> None:
        pass

    def do_GET(self) -> None:
        if self.path == "/ready":
            self._respond({}, 500 if os.path.exists("/run/unready") else 200)
        elif self.path == "/crash":
            self._crash()
        elif self.path == "/socket":
            self._echo_frames()
        elif self.path == "/events":
            self._stream_events()
        else:
            time.sleep(5 if self.path == "/slow" else 0)
            self._respond({"path": self.path, "headers": [list(pair) for pair in self.headers.items()]})

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/crash":
            self._crash()
        self._respond({"sha256": hashlib.sha256(body).hexdigest()}, 503 if self.path == "/busy" else 200)

    def _crash(self) -> None:
        print("about to crash", flush=True)
        os._exit(1)

    def _respond(self, document: dict[str, Any], status: int = 200) -> None:
        origin = {"node": socket.gethostname(), "service": sys.argv[2], "version": VERSION}
        body = json.dumps(document | origin).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def _stream_events(self) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Node", socket.gethostname())
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(b"data: first\n\n")
        self.rfile.read(1)  # until the client leaves

    def _echo_frames(self) -> None:
        digest = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + _WEBSOCKET_GUID).encode()).digest()
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(digest).decode())
        self.end_headers()
        self.close_connection = True
        _websockets.add(self.connection)
        # Empty pings, each with its mask.
        while len(self.rfile.read(6)) == 6:
            self.wfile.write(b"\x8a\x00")
        _websockets.discard(self.connection)


def stop(*_: object) -> None:
    """Say goodbye on WebSockets, but wait for no request: that is left to the cluster."""
    for connection in list(_websockets):
        connection.sendall(_GOING_AWAY)
    os._exit(0)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, stop)
    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer((os.environ.get("LISTEN", "127.0.0.1"), int(sys.argv[1])), Handler).serve_forever()
