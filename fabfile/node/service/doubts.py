"""The node attribute that says why the success of a service's probe proves nothing: sirikata-doubt-ID.

The service counts as ready all the same, since it may wait for another program's port on purpose.
"""

import os
import re
from contextlib import suppress

from .. import files, ocf
from ..commands import run
from ..shared.contract import DOUBT_PREFIX
from .parameters import Service
from .probes import start_probe
from .state import State

_TIMEOUT = 2  # seconds


def review(service: Service, state: State) -> None:
    """Publish the doubt about a running service, or remove it.  No operation fails by this."""
    with suppress(ocf.Failed, OSError):
        # Pacemaker 2.1 damages other characters.
        doubt = re.sub(r"[^ -~]", "?", start_probe(service).doubt(state))
        if not doubt:
            clear(service)
            return
        files.replace(service.doubt_file, b"")
        _set_attribute(service, f"--update={doubt}")


def clear(service: Service) -> None:
    if os.path.exists(service.doubt_file) and _set_attribute(service, "--delete"):
        files.remove(service.doubt_file)


def _set_attribute(service: Service, change: str) -> bool:
    return run("attrd_updater", f"--name={DOUBT_PREFIX}{service.instance}", change, timeout=_TIMEOUT).ok
