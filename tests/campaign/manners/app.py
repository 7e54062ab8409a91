"""A web server with bad manners: app.py MANNER PORT.  The file `version` says which release it is."""

import os
import signal
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

MANNER = sys.argv[1]
VERSION = Path("version").read_text()
# All in seconds.  The start outlasts Pacemaker's `failure-timeout`.
START = 75
ANSWER = 6
STOP = 30
LIFE = 45


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if MANNER == "slow-answer":
            time.sleep(ANSWER)
        self.send_response(200)
        self.send_header("Content-Length", str(len(VERSION)))
        self.end_headers()
        self.wfile.write(VERSION.encode())

    def log_message(self, *_: object) -> None:
        pass


def linger(*_: object) -> None:
    server.socket.close()
    time.sleep(STOP)
    os._exit(0)


if VERSION.startswith("bad"):
    time.sleep(2)
    sys.exit("this release is broken")
if MANNER == "slow-start":
    time.sleep(START)
if MANNER == "crashing":
    threading.Timer(LIFE, os._exit, [1]).start()
server = ThreadingHTTPServer(("", int(sys.argv[2])), Handler)
if MANNER == "slow-stop":
    signal.signal(signal.SIGTERM, linger)
server.serve_forever()
