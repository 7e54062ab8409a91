"""patroni.monitor ID: runs beside the Patroni of a database, as sirikata-patroni-monitor@ID.service."""

import logging
import threading
from collections.abc import Callable

from . import health, leases, role
from .server import Server


def main(arguments: list[str]) -> int:
    """Returns only if a job fails; systemd then starts all of them again."""
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    server = Server.load(arguments[0])
    failed = threading.Event()

    def run(job: Callable[[Server], None]) -> None:
        try:
            job(server)
        except Exception:
            logging.exception("%s has failed", job.__module__)
            failed.set()

    # Each has a thread, since each may wait for a server that hangs.
    for job in (role.follow, leases.follow, health.follow):
        threading.Thread(target=run, args=(job,), daemon=True).start()
    failed.wait()
    return 1
