"""MariaDB and SQLite in /srv/bank.  POST commits a row to both, and GET checks both and lists their rows."""

import json
import os
import sqlite3
import subprocess
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

import pymysql

FOLDER = "/srv/bank"
SOCKET = "/tmp/bank.sock"


def start_mariadb() -> pymysql.cursors.Cursor:
    os.makedirs(f"{FOLDER}/mariadb", exist_ok=True)
    options = [
        f"--datadir={FOLDER}/mariadb",
        f"--socket={SOCKET}",
        "--skip-networking",
        "--skip-grant-tables",
    ]
    options += ["--innodb-log-file-size=8M", "--innodb-undo-tablespaces=0"]
    if not os.listdir(f"{FOLDER}/mariadb"):
        # As mariadb-install-db does.  Version 10.11 recovers from no crash before its first shutdown.
        subprocess.run(
            ["/usr/sbin/mariadbd", "--no-defaults", "--bootstrap", *options], input=b"", check=True
        )
    server = subprocess.Popen(["/usr/sbin/mariadbd", "--no-defaults", *options])
    while server.poll() is None:
        try:
            return pymysql.connect(unix_socket=SOCKET, autocommit=True).cursor()
        except pymysql.Error:
            time.sleep(0.2)
    raise SystemExit("MariaDB does not start")


maria = start_mariadb()
maria.execute("create database if not exists bank")
maria.execute("use bank")
lite = sqlite3.connect(f"{FOLDER}/bank.db", isolation_level=None).cursor()
lite.execute("pragma journal_mode=wal")
for database in (maria, lite):
    database.execute("create table if not exists entries (name varchar(40) primary key, filler blob)")


class Handler(BaseHTTPRequestHandler):
    timeout = 5

    def do_POST(self) -> None:
        row = (self.path[1:], os.urandom(2000))
        maria.execute("insert into entries values (%s, %s)", row)
        lite.execute("insert into entries values (?, ?)", row)
        self.respond("committed")

    def do_GET(self) -> None:
        report = []
        for cursor, check in ((maria, "check table entries extended"), (lite, "pragma integrity_check")):
            cursor.execute(check)
            verdict = cursor.fetchall()[-1][-1].lower()
            cursor.execute("select name from entries")
            report.append([verdict, [name for (name,) in cursor.fetchall()]])
        self.respond(report)

    def respond(self, document: object) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())

    def log_message(self, *arguments: object) -> None:
        pass


HTTPServer(("", 8000), Handler).serve_forever()
