"""Restores the attributes that Pacemaker loses when a frozen coordinator returns without having been fenced.

Its CIB replaces that of the others, and lacks their transient attributes: promotion scores, readiness, and
versions.  pacemaker-attrd still has the values, but writes one only when it changes.
"""

import logging
import math

from ..commands import run
from .status import Status

_PAUSE = 10  # seconds between two attempts, since versions also differ during an upgrade


class Attributes:
    def __init__(self) -> None:
        self._restored = -math.inf

    def restore(self, status: Status, now: float) -> None:
        """Let pacemaker-attrd write all attributes again, if the status shows that some are missing."""
        if not (status.mixed and status.coordinator) or now < self._restored + _PAUSE:
            return
        self._restored = now
        logging.info("the CIB may lack attributes of nodes: writing them again")
        run("attrd_updater", "--refresh", timeout=5)
