"""The words that a node replaces when it starts a service.  docs/reference/services.md explains them."""

import re

NAMES = ("PIDFILE", "FQDN", "NODE", "ADDRESS", "WORKDIR")
# The variable and the placeholder with the port of a service that has `port: auto`.
PORT = "PORT"
# A whole word that is not a shell's variable.
_WORD = r"(?<![A-Za-z0-9_$])(?<!\$\{)(%s)(?![A-Za-z0-9_])"
PLACEHOLDER = re.compile(_WORD % "|".join(NAMES))


def with_port(text: str, port: str) -> str:
    """The text with that number for each word PORT."""
    return re.sub(_WORD % PORT, port, text)


def pid_folder(service: str) -> str:
    """The folder of PIDFILE, for a service that names no PID file."""
    return f"/run/sirikata/{service}"
