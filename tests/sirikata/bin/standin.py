"""What the stand-ins for Sirikata's programs have in common: options, the background, signals, server maps,
the commander.

They simulate no world, but follow Sirikata 0.0.25 (commit 3a0d54a8) wherever a cluster has to do with it:
options, ports, logs, signals, server maps, commands, and connections that are never opened again.  Comments
name the files of Sirikata that show each habit.  They contact no CDN, and report no crash.
"""

import http.client
import http.server
import json
import os
import random
import resource
import shlex
import signal
import socket
import socketserver
import sys
import threading
import time
from typing import NoReturn

VERSION = "stand-in for Sirikata's {name}, which simulates nothing (sirikata-cluster's tests)"
LOADING = 0.3  # seconds between the PID file and the network, as plugins load
SIGNALS = {signal.SIGTERM, signal.SIGINT, signal.SIGHUP}
SHUTDOWN = 5  # seconds: a shutdown lasts until its timer forces it (libcore/src/service/Context.cpp)
# What is wrong with this build, by program: `aborts` at its start, `aborts once ready`, `ignores TERM`.
FAULTS: dict[str, str] = {}

# What all programs take: {name: (kind, default)}.
COMMON = {
    "daemon": ("bool", "false"),
    "pid-file": ("text", ""),
    "log-file": ("text", ""),
    "loglevel": ("text", "info"),
    "moduleloglevel": ("text", ""),
    "region": ("text", "<<-100,-100,-100>,<100,100,100>>"),
    "layout": ("text", "<1,1,1>"),
    "servermap": ("text", "local"),
    "servermap-options": ("text", ""),
    "crashreport": ("text", "Sirikata's default"),
    "cdn.host": ("text", "Sirikata's default"),
    "cdn.service": ("text", "http"),
}
COMMANDER = {"command.commander": ("text", ""), "command.commander-options": ("text", "")}


def give_up(text) -> NoReturn:
    """End as a C++ program does after an exception or a failed assertion: its last words bypass the log."""
    print(text, file=sys.stderr, flush=True)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    os.abort()


def parse(words, known):
    """--NAME=VALUE or --NAME VALUE as {NAME: VALUE}, by the rules of Boost.Program_options."""
    values = {}
    words = list(words)
    while words:
        option, equals, value = words.pop(0).partition("=")
        name = option.removeprefix("--")
        if name == option or name not in known:
            give_up(f"unknown option {option}")
        if name in values:
            give_up(f"option '{option}' cannot be specified more than once")
        if (equals and not value) or not (equals or words):
            give_up(f"the required argument for option '{option}' is missing")
        if not equals:
            value = words.pop(0)

        kind = known[name][0]
        if (kind == "bool" and value not in ("true", "false")) or (
            kind == "number" and not value.isdecimal()
        ):
            give_up(f"the argument ('{value}') for option '{option}' is invalid")
        values[name] = value
    return {name: default for name, (_, default) in known.items()} | values


def nested(text, **defaults):
    """Options within an option: `--host=H --port=P`."""
    return parse(
        shlex.split(text), {name.replace("_", "-"): ("text", value) for name, value in defaults.items()}
    )


class Program:
    """One of the programs, from its command line to its end."""

    def __init__(self, options, *, commander=True):
        name = os.path.basename(sys.argv[0])
        known = {**COMMON, **(COMMANDER if commander else {}), **options}
        if {"--help", "--version"} & set(sys.argv[1:]):
            print(VERSION.format(name=name))
            print(
                "".join(
                    f"  --{one} ({kind}, default {default!r})\n"
                    for one, (kind, default) in sorted(known.items())
                )
            )
            sys.exit(0)
        self.name = name
        self.options = parse(sys.argv[1:], known)
        self.commands = {"context.shutdown": self.shut_down, "stand-in.options": lambda: self.options}
        self.commands["meta.commands"] = lambda: {"commands": sorted(self.commands)}
        self.ending = threading.Event()
        self._log = sys.stderr
        self._background()
        # A thread takes signals: a handler could come while the main thread holds the lock that it needs.
        signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
        self.thread(self._signals)
        self.log(VERSION.format(name=name), *sys.argv[1:])
        time.sleep(LOADING)
        if FAULTS.get(name) == "aborts":
            self._abort()
        if commander and self.options["command.commander"]:
            self._command()

    def __getitem__(self, name):
        return self.options[name]

    def log(self, *words):
        print(f"{time.time():.3f}", self.name, *words, file=self._log, flush=True)

    def fail(self, text):
        """End with an error."""
        self.log("error:", text)
        os._exit(1)

    def thread(self, function, *arguments):
        threading.Thread(target=function, args=arguments, daemon=True).start()

    def every(self, seconds, function):
        """Call it again and again, until the end."""

        def loop():
            while not self.ending.wait(seconds):
                function()

        self.thread(loop)

    def serve(self, port, answer, closed=lambda connection: None):
        """Answer each line of each connection to a port with `answer(line, connection)`."""

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                try:
                    for line in self.rfile:
                        self.wfile.write(answer(line.decode().strip(), self).encode() + b"\n")
                finally:
                    closed(self)

        class Server(socketserver.ThreadingTCPServer):
            allow_reuse_address = daemon_threads = True

        try:
            server = Server(("0.0.0.0", int(port)), Handler)
        except OSError as error:
            self.fail(f"port {port}: {error}")
        server.handle_error = lambda *_: None
        self.thread(server.serve_forever)
        self.log("listens on", port)

    def shut_down(self):
        self.ending.set()
        return {}

    def wait(self, *, hangs=False):
        """Run until a signal or a command ends it.  If it `hangs`, only a further signal does."""
        if FAULTS.get(self.name) == "aborts once ready":
            time.sleep(1)
            self._abort()
        self.ending.wait()
        self.log("shuts down")
        time.sleep(SHUTDOWN)
        if hangs:
            threading.Event().wait()
        if self["pid-file"] and os.path.exists(self["pid-file"]):
            os.unlink(self["pid-file"])
        os._exit(0)

    def _abort(self):
        """The cause comes last, after more than a status line holds."""
        for plugin in ("weight-exp", "weight-sqr", "weight-const"):
            self.log(f"warning: failed to load the plugin {plugin}, which is not part of this build")
        give_up(f"{self.name}: Assertion `px != 0' failed.")

    def _background(self):
        """Standard error never reaches the log file (libcore/src/util/Logging.cpp)."""
        if self["daemon"] == "true":
            if os.fork():
                os._exit(0)
            os.setsid()
            nothing = os.open(os.devnull, os.O_RDWR)
            for stream in (0, 1, 2):
                os.dup2(nothing, stream)
        if self["log-file"]:
            self._log = open(self["log-file"], "w")  # noqa: SIM115
        if self["pid-file"]:
            with open(self["pid-file"], "w") as file:
                file.write(f"{os.getpid()}\n")

    def _signals(self):
        """The first asks it to end; the second ends it."""
        while FAULTS.get(self.name) == "ignores TERM":
            signal.sigwait(SIGNALS)
        signal.sigwait(SIGNALS)
        self.shut_down()
        os._exit(128 + signal.sigwait(SIGNALS))

    def _command(self):
        if self["command.commander"] != "http":
            self.fail(f"no commander {self['command.commander']}")
        program, port = self, nested(self["command.commander-options"], host="127.0.0.1", port="8088")["port"]

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                command = program.commands.get(self.path[1:])
                text = json.dumps(
                    command() if command else {"error": f"Handler not found for {self.path[1:]}"}
                ).encode()
                self.send_response(200 if command else 404)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            do_POST = do_GET  # noqa: N815

            def log_message(self, *_):
                pass

        try:
            # Whatever its host option says, it listens on every address.
            server = http.server.ThreadingHTTPServer(("0.0.0.0", int(port)), Handler)
        except OSError as error:
            self.fail(f"commander on {port}: {error}")
        self.thread(server.serve_forever)


class ServerMap:
    """Where servers are: from a file that is read once, or asked of an HTTP server each time."""

    def __init__(self, program):
        self.kind = program["servermap"]
        if self.kind == "tabular":
            path = nested(program["servermap-options"], filename="serverip.txt")["filename"]
            with open(path) as file:
                self._lines = [line.split(":") for line in file.read().splitlines()]
        elif self.kind == "http":
            asked = nested(
                program["servermap-options"],
                host="",
                service="http",
                internal_host="",
                internal_service="",
                external_host="",
                external_service="",
                internal_path="/internal",
                external_path="/external",
                retries="5",
            )
            self._ends = {
                side: (
                    asked[f"{side}-host"] or asked["host"],
                    int((asked[f"{side}-service"] or asked["service"]).replace("http", "80")),
                    asked[f"{side}-path"],
                )
                for side in ("internal", "external")
            }
            self.retries = int(asked["retries"])
        elif self.kind != "local":
            program.fail(f"no server map {self.kind}")

    def lookup(self, number, side):
        """(number, host, port) of a server, of any one for None; None if there is none.

        Raises OSError.
        """
        if self.kind == "local":
            return (1, "127.0.0.1", 7777 + (side == "external")) if number in (None, 1) else None
        if self.kind == "tabular":
            known = {n: line for n, line in enumerate(self._lines, 1) if line[0]}
            number = number or random.choice(list(known) or [0])
            line = known.get(number)
            return (number, line[0], int(line[1 if side == "internal" else 2])) if line else None
        host, port, path = self._ends[side]
        connection = http.client.HTTPConnection(host, port, timeout=10)
        try:
            connection.request("GET", path + (f"?server={number}" if number else ""))
            answer = connection.getresponse()
            text = answer.read()
        except http.client.HTTPException as error:
            raise OSError(str(error)) from error
        finally:
            connection.close()
        if answer.status >= 400:
            return None
        if answer.getheader("Content-Type") != "application/json":
            raise OSError(f"unknown content type {answer.getheader('Content-Type')}")
        found = json.loads(text)
        if not isinstance(found["server"], int) or not isinstance(found["port"], str):
            raise OSError(f"unexpected answer: {found}")
        return found["server"], found["host"], int(found["port"])

    def insist(self, number, side):
        """Look up as the real programs do: again after 1, 2, 4, 8 and 16 s, then nothing."""
        for attempt in range(1 + (self.retries if self.kind == "http" else 0)):
            if attempt:
                time.sleep(2 ** (attempt - 1))
            try:
                if found := self.lookup(number, side):
                    return found
            except OSError:
                continue
        return None


class Connection:
    """A connection that is opened once.  Raises OSError."""

    def __init__(self, host, port):
        self._file = socket.create_connection((host, int(port))).makefile("rw", newline="")
        self._lock = threading.Lock()

    def ask(self, line):
        """Say a line, hear a line.  Raises OSError."""
        with self._lock:
            self._file.write(f"{line}\r\n")
            self._file.flush()
            answer = self._file.readline()
        if not answer:
            raise ConnectionResetError("the other side closed the connection")
        return answer.strip()
