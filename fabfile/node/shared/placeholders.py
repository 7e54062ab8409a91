"""The words that a node replaces when it starts a service.  docs/reference/services.md explains them."""

import re

NAMES = ("PIDFILE", "FQDN", "NODE", "ADDRESS", "WORKDIR")
# A whole word that is not a shell's variable.
PLACEHOLDER = re.compile(r"(?<![A-Za-z0-9_$])(?<!\$\{)(" + "|".join(NAMES) + r")(?![A-Za-z0-9_])")


def pid_folder(service: str) -> str:
    """The folder of PIDFILE, for a service that names no PID file."""
    return f"/run/sirikata/{service}"
