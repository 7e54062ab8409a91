"""A read-only web server for the user of this computer alone: on loopback, behind a token.

The token is the first part of each path.  A cookie would also be sent to every other port of this host.
"""

import hmac
import socket
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import flask
from werkzeug.serving import WSGIRequestHandler, make_server

from ..core.errors import Problem, UsageError, named
from . import keys

LOOPBACK = "127.0.0.1"

# Returns the body of a response for the parameters of a request: HTML, or a value for JSON.
View = Callable[[Mapping[str, str]], str | dict[str, object]]

_HEADERS = {
    # Even if markup got into a page, it could neither run nor load anything.
    "Content-Security-Policy": (
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
        " base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    ),
    "Referrer-Policy": "no-referrer",
    "Cache-Control": "no-store",
    "X-Content-Type-Options": "nosniff",
}
_FORBIDDEN = "This page needs its token. Open the URL that its command has printed.\n"
_SHUTDOWN_POLL = 0.1  # seconds


@dataclass(frozen=True, repr=False)
class Site:
    """A server that runs.

    url             its first page, with the token
    single_use_url  leads there once; for the command line of a browser, which other users can read
    """

    url: str
    single_use_url: str


class _Handler(WSGIRequestHandler):
    def log(self, *_: object) -> None:
        """Log nothing: each request has the token."""


@contextmanager
def serve(views: Mapping[str, View], static: Path, port: int) -> Iterator[Site]:
    """Serve views by their names, the first page by an empty one, and the files of a folder as `static/`.

    `port`: 0 for any free one.  Raises UsageError if it cannot be used.
    """
    token = keys.password()
    ticket = keys.password()
    app = _application(views, static, token, ticket)

    # Werkzeug would print and exit if it could not bind a socket itself.
    with _listen(port) as listener:
        port = listener.getsockname()[1]
        server = make_server(
            LOOPBACK, port, app, threaded=True, request_handler=_Handler, fd=listener.fileno()
        )
    thread = threading.Thread(target=server.serve_forever, args=(_SHUTDOWN_POLL,), daemon=True)
    thread.start()
    try:
        yield Site(f"http://{LOOPBACK}:{port}/{token}/", f"http://{LOOPBACK}:{port}/{ticket}/")
    finally:
        server.shutdown()
        thread.join()


def _listen(port: int) -> socket.socket:
    if not 0 <= port <= 65535:
        raise UsageError([Problem("", "port", f"{named('port')} must be from 1 to 65535, got {port}")])
    try:
        return socket.create_server((LOOPBACK, port))
    except OSError as error:
        reason = str(error.strerror).partition(" (")[0]
        text = f"{named('port')} {port} cannot be used ({reason}): choose another port, or leave it out"
        raise UsageError([Problem("", "port", text)]) from error


def _application(views: Mapping[str, View], static: Path, token: str, ticket: str) -> flask.Flask:
    app = flask.Flask(__name__, static_folder=static, static_url_path=f"/{token}/static")
    # Another name would be that of a foreign site, which has pointed it here (DNS rebinding).
    app.config["TRUSTED_HOSTS"] = [LOOPBACK, "localhost"]
    unused_ticket = threading.Lock()

    @app.before_request
    def require_token() -> flask.Response | None:
        given = flask.request.path.split("/")[1].encode()
        if hmac.compare_digest(given, token.encode()):
            return None
        if hmac.compare_digest(given, ticket.encode()) and unused_ticket.acquire(blocking=False):
            return flask.Response(status=303, headers={"Location": f"/{token}/"})
        return flask.Response(_FORBIDDEN, 403, mimetype="text/plain")

    @app.after_request
    def add_headers(response: flask.Response) -> flask.Response:
        response.headers.update(_HEADERS)
        return response

    @app.get(f"/{token}/")
    @app.get(f"/{token}/<name>")
    def show(name: str = "") -> str | dict[str, object]:
        if name not in views:
            flask.abort(404)
        return views[name](flask.request.args)

    return app
