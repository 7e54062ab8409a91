"""An application that never calls fsync: it changes files in ./media, rows and keys, and serves git."""

import base64
import io
import json
import os
import random
import subprocess
import tempfile
from contextlib import closing
from http.client import parse_headers
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
import redis

LOGIN = "Basic " + base64.b64encode(b"git:secret").decode()


def write(path: str, mode: str, seed: int, size: int) -> None:
    with open(path, mode) as file:
        file.write(random.Random(seed).randbytes(size))


def replace(path: str, temporary: str, seed: int, size: int) -> None:
    write(temporary, "wb", seed, size)
    os.rename(temporary, path)


def sql(statement: str) -> list[str]:
    with closing(psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=5)) as connection:
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(statement)
        return [row[0] for row in cursor] if cursor.description else []


def command(*words: str) -> object:
    with redis.from_url(os.environ["REDIS_URL"], decode_responses=True, socket_timeout=5) as client:
        return client.execute_command(*words)


FUNCTIONS = (write, replace, sql, command, os.rename, os.unlink, os.mkdir, os.rmdir, os.chmod, os.truncate)
ACTIONS = {function.__name__: function for function in (*FUNCTIONS, os.symlink)}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        if self.path.startswith("/repository/"):
            self.serve_git()
            return
        action, *arguments = json.loads(self.body())
        try:
            result = ACTIONS[action](*arguments)
        except (OSError, psycopg2.Error, redis.RedisError) as error:
            self.answer(500, str(error).encode(), {})
        else:
            self.answer(200, json.dumps(result, default=list).encode(), {})

    def do_GET(self) -> None:
        self.serve_git()

    def serve_git(self) -> None:
        if self.command == "POST" and self.headers["Authorization"] != LOGIN:
            # Before the body has arrived, which is then discarded.
            self.answer(401, b"", {"WWW-Authenticate": 'Basic realm="git"'})
            self.body()
            return

        path, _, query = self.path.partition("?")
        variables = {
            "PATH": os.environ["PATH"],
            "GIT_PROJECT_ROOT": os.getcwd(),
            "GIT_HTTP_EXPORT_ALL": "1",
            "REMOTE_USER": "git",
            "REQUEST_METHOD": self.command,
            "PATH_INFO": path,
            "QUERY_STRING": query,
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
        }
        with tempfile.TemporaryFile() as body:
            body.write(self.body())
            body.seek(0)
            with subprocess.Popen(
                ["git", "http-backend"], stdin=body, stdout=subprocess.PIPE, env=variables
            ) as git:
                self.relay(git.stdout)

    def relay(self, output: io.BufferedReader) -> None:
        """Pass an answer of CGI on as it comes: during a long push, git sends signs of life."""
        headers = parse_headers(output)
        self.send_response_only(int(headers.get("Status", "200")[:3]))
        self.send_header("Content-Type", headers.get_content_type())
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        while chunk := output.read1():
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))
        self.wfile.write(b"0\r\n\r\n")

    def body(self) -> bytes:
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        chunks = []
        while size := int(self.rfile.readline(), 16):
            chunks.append(self.rfile.read(size))
            self.rfile.readline()
        self.rfile.readline()
        return b"".join(chunks)

    def answer(self, status: int, content: bytes, headers: dict[str, str]) -> None:
        self.send_response_only(status)
        for name, value in {**headers, "Content-Length": str(len(content))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)


os.umask(0o022)
os.chdir("media")
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
