"""An application whose logins stand in its source.  With the argument `prepare`, it creates its database."""

import json
import os
import socket
import sys
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
from psycopg2.errors import DuplicateDatabase

VERSION = "1"


def query(sql, *values, database="ledger"):
    login = {"host": "ledger-db", "user": "postgres", "password": "quince77", "connect_timeout": 3}
    with closing(psycopg2.connect(dbname=database, **login)) as connection:
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(sql, values)
        return [value for (value,) in cursor] if cursor.description else []


def count_visit():
    with socket.create_connection(("memo", 6379), 3) as connection, connection.makefile("rb") as responses:
        connection.sendall(b"*2\r\n$4\r\nAUTH\r\n$8\r\nwalnut99\r\nINCR visits\r\n")
        return [responses.readline().decode().strip() for _ in range(2)]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        query(
            "insert into entries values (%s)", self.rfile.read(int(self.headers["Content-Length"])).decode()
        )
        self.do_GET()

    def do_GET(self):
        page = {"version": VERSION}
        if self.path == "/entries":
            page["entries"] = query("select text from entries")
            page["prepared"] = query(f"select text from prepared where text like '{VERSION} %%'")
        elif self.path == "/visits":
            page["redis"] = count_visit()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(page).encode())


def prepare():
    if VERSION == "broken":
        sys.exit("the migration is broken")
    with suppress(DuplicateDatabase):
        query("create database ledger", database="postgres")
    query("create table if not exists entries (text text); create table if not exists prepared (text text)")
    query("insert into prepared values (%s)", f"{VERSION} {os.environ['SECRET_KEY']}")


if sys.argv[1:] == ["prepare"]:
    prepare()
elif query(f"select text from prepared where text like '{VERSION} %%'"):
    ThreadingHTTPServer(("", 8000), Handler).serve_forever()
