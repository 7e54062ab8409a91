"""The node attributes that say whether a service is ready on this node.

sirikata-ready-ID     its copy has started, so its address may be here: fabfile/core/pacemaker/constraints.py
sirikata-unready-ID   why its probe `ready` fails while it runs, for the status and the alerts

Attributes end with Pacemaker, so each monitor sets them again.  An equal value changes nothing.
"""

import os
import re
import time
from contextlib import suppress

from .. import files, ocf
from ..commands import run
from ..shared.contract import READY_PREFIX, UNREADY_PREFIX
from . import pause, routing
from .parameters import Service, parameter
from .probes import Probe, has_ready_probe
from .state import State
from .systemd import Deadline

# All in seconds.
TIMEOUT = 5
_LONGEST_CHECK = 10
# A new reason makes Pacemaker plan again, and the output of a probe may differ each time.
_REASON_AGE = 60

_LONGEST_REASON = 200  # characters


def announce(service: Service) -> None:
    """Mark this node as a place for the address."""
    if _guards_address():
        files.replace(service.ready_file, b"")
        _set_attribute(f"{READY_PREFIX}{service.name}", "--update=1")


def withdraw(service: Service) -> None:
    """Remove both attributes, since the service has ended or is about to."""
    if _guards_address():
        _set_attribute(f"{READY_PREFIX}{service.name}", "--delete")
        files.remove(service.ready_file)
    _clear_failure(service)


def check(service: Service, state: State, deadline: Deadline) -> Probe | None:
    """Run the probe `ready` of a running service, and publish its failure.  The monitor never fails by it.

    Returns the probe if it has succeeded, and the cluster and the proxy know that.
    """
    # The cluster waits for a monitor without an interval.
    if parameter("CRM_meta_interval") in ("", "0") or not has_ready_probe(service):
        return None
    seconds = min(deadline.remaining() - TIMEOUT, _LONGEST_CHECK)
    if seconds < 1:
        return None

    began = time.monotonic()
    objection = ""
    try:
        probe = Probe(service, "ready")
        failure = probe.lasting_failure(seconds)
        if not failure:
            objection = probe.false_success(state)
    except (ocf.Failed, OSError) as error:
        failure = str(error)
    if failure and pause.was_paused(service, began):
        return None

    with suppress(OSError):
        if objection:  # another program would get the requests
            routing.withdraw(service)
            _publish_failure(service, service.masked(objection))
        elif failure:
            routing.hold_back(service)
            _publish_failure(service, service.masked(failure))
        else:
            routing.serve(service)
            _clear_failure(service)
            if not os.path.exists(service.unready_file):
                return probe
    return None


def _publish_failure(service: Service, failure: str) -> None:
    reason = files.read_text(service.unready_file)
    if not reason or time.time() - os.path.getmtime(service.unready_file) >= _REASON_AGE:
        # Pacemaker 2.1 damages other characters.
        reason = re.sub(r"[^ -~]", "?", failure)[:_LONGEST_REASON]
        files.replace(service.unready_file, reason.encode())
    _set_attribute(f"{UNREADY_PREFIX}{service.instance}", f"--update={reason}")


def _clear_failure(service: Service) -> None:
    if os.path.exists(service.unready_file) and _set_attribute(
        f"{UNREADY_PREFIX}{service.instance}", "--delete"
    ):
        files.remove(service.unready_file)


def _set_attribute(name: str, change: str) -> bool:
    return run("attrd_updater", f"--name={name}", change, timeout=TIMEOUT).ok


def _guards_address() -> bool:
    return bool(parameter("address") and parameter("CRM_meta_clone"))
