"""An application for an image.  POST /pages adds a row and a file, and GET /pages lists both."""

import json
import os
import signal
import socket
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import psycopg2

DATA = Path("/data")


def query(statement: str, *values: str) -> list[str]:
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as connection, connection:
        cursor = connection.cursor()
        cursor.execute(statement, values)
        return [row[0] for row in cursor] if cursor.description else []


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/pages":
            self.respond({"rows": query("select name from pages"), "files": os.listdir(DATA)})
            return
        process = {"host": socket.gethostname(), "pid": os.getpid(), "uid": os.getuid(), "cwd": os.getcwd()}
        self.respond({"version": os.environ["VERSION"], **process})

    def do_POST(self) -> None:
        name = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.path == "/pages":
            (DATA / name).write_text(name)
            query("insert into pages values (%s)", name)
        self.do_GET()

    def respond(self, document: object) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())

    def log_message(self, *arguments: object) -> None:
        pass


if sys.argv[1] == "migrate":
    query("create table if not exists pages (name text)")
elif os.environ["VERSION"] == "broken":
    sys.exit("this version is broken")
else:
    signal.signal(signal.SIGQUIT, lambda *_: sys.exit("stopped by SIGQUIT"))
    ThreadingHTTPServer(("", 80), Handler).serve_forever()
