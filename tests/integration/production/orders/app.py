"""app.py STORE...: keeps orders in those stores, and asks the service `archive` for the others.

GET /              the version
POST /STORE/ORDER  answers once the store has promised to keep the order
GET /STORE         all orders, one a line
"""

import os
import signal
import socket
import sqlite3
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.request import Request, urlopen

import psycopg2

PATIENCE = 5  # seconds


class Postgresql:
    def add(self, order):
        self.query("insert into orders values (%s)", order)

    def orders(self):
        return self.query("select id from orders")

    def prepare(self):
        # The copies start at the same time.
        self.query("select pg_advisory_xact_lock(1); create table if not exists orders (id text)")

    def query(self, sql, *values):
        connection = psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=PATIENCE)
        with closing(connection), connection, connection.cursor() as cursor:
            cursor.execute(sql, values)
            return [value for (value,) in cursor] if cursor.description else []


class Redis:
    def add(self, order):
        """Redis answers before it replicates, so only WAIT is a promise."""
        added, replicas, _ = self.send(f"SADD orders {order}", "WAIT 1 2000")
        if added != ":1" or replicas not in (":1", ":2"):
            raise OSError(f"Redis says {added} and {replicas}")

    def orders(self):
        count, *lines, _ = self.send("SMEMBERS orders")
        if not count.startswith("*"):
            raise OSError(f"Redis says {count}")
        return lines[1::2]

    def send(self, *commands):
        """The lines of the responses, and of the response to a PING that marks their end."""
        connection = socket.create_connection((os.environ["REDIS_HOST"], 6379), PATIENCE)
        with connection, connection.makefile() as responses:
            connection.sendall("".join(f"{command}\r\n" for command in (*commands, "PING")).encode())
            lines = []
            for line in responses:
                lines.append(line.strip())
                if lines[-1] == "+PONG":
                    return lines
        raise OSError(f"Redis has closed the connection after {lines[-3:]}")


class Volume:
    folder = Path("/uploads")
    # Each copy has its own file.  A file for each order would make their list too slow for a visitor.
    name = os.urandom(8).hex()

    def add(self, order):
        with (self.folder / self.name).open("a") as file:
            print(order, file=file, flush=True)
            os.fsync(file.fileno())

    def orders(self):
        return [order for path in self.folder.iterdir() for order in path.read_text().split()]


class Disk:
    def add(self, order):
        self.query("insert into orders values (?)", order)

    def orders(self):
        return self.query("select id from orders")

    def prepare(self):
        self.query("create table if not exists orders (id text)")

    def query(self, sql, *values):
        with closing(sqlite3.connect(os.environ["SQLITE_FILE"], PATIENCE)) as connection, connection:
            # By default, a power cut may bring back the journal of the last commit, which undoes it.
            connection.execute("pragma synchronous = extra")
            return [value for (value,) in connection.execute(sql, values)]


KINDS = {"postgresql": Postgresql, "redis": Redis, "volume": Volume, "disk": Disk}
STORES = {name: KINDS[name]() for name in sys.argv[1:]}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            status, text = 200, self.page()
        except (OSError, psycopg2.Error, sqlite3.Error) as error:
            status, text = 500, repr(error)
            self.log_error("%s: %s", self.path, text)
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_POST(self):
        self.do_GET()

    def page(self):
        name, _, order = self.path.removeprefix("/").partition("/")
        if name not in KINDS:
            return Path("/VERSION").read_text()
        if name not in STORES:
            with urlopen(
                Request(f"http://archive:8000{self.path}", method=self.command), timeout=PATIENCE
            ) as page:
                return page.read().decode()
        if self.command == "POST":
            STORES[name].add(order)
            return order
        return "\n".join(STORES[name].orders())

    def log_request(self, *arguments):
        """Only errors are worth a line."""


# The first process of a container ignores a signal that it does not handle.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
for store in STORES.values():
    if hasattr(store, "prepare"):
        store.prepare()
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
