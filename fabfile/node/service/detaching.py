"""Start, stop and monitor as Pacemaker gets them: the agent's actions, in the background if they are slow."""

import os
from collections.abc import Callable
from functools import partial

from .. import files, ocf
from ..quorum import returns, takeover
from . import failures, place, waiting
from .background import Operation
from .parameters import Service, parameter

Action = Callable[[Service], None]


def is_run_by_pacemaker() -> bool:
    """A person who runs the agent, as `crm_resource --force-start` does, waits for the result."""
    return files.read_text(f"/proc/{os.getppid()}/comm").strip() == "pacemaker-execd"


def start(service: Service, action: Action) -> None:
    """A start for Pacemaker, which goes to the background if it is slow or has to wait."""
    stopping = Operation(service, "stopping")

    def wait() -> None:
        stopping.await_worker()
        if stopping.is_unfinished:
            raise ocf.Failed("its last stop has failed")
        with returns.minded(service):
            waiting.before_start(service)
            takeover.await_turn(service)

    files.remove(service.failing_file)
    place.forget(service)
    Operation(service, "starting").run(
        wait, partial(action, service), lambda: waiting.may_detach(service, is_stop=False)
    )


def stop(service: Service, action: Action) -> None:
    """A stop for Pacemaker, which goes to the background if it is slow or has to wait."""
    starting = Operation(service, "starting")
    stopping = Operation(service, "stopping")
    has_failed_before = stopping.is_unfinished and not stopping.has_worker
    place.remember(service)
    starting.end_worker()
    starting.unmark()
    # Without that file, the service has ended, and is of no use to those that start after it.
    is_serving = os.path.exists(service.running_file)
    files.remove(service.running_file)

    def wait() -> None:
        if is_serving:
            waiting.before_stop(service)

    def may_detach() -> bool:
        return not has_failed_before and waiting.may_detach(service, is_stop=True)

    stopping.run(wait, partial(action, service), may_detach)


def monitor(service: Service, action: Action) -> None:
    """A monitor for Pacemaker, which must agree with what the last start or stop has told it."""
    starting = Operation(service, "starting")
    stopping = Operation(service, "stopping")
    if starting.is_unfinished and starting.has_worker:
        return
    if stopping.is_unfinished and stopping.has_worker:
        raise ocf.Failed("", ocf.NOT_RUNNING)
    try:
        if starting.is_unfinished:
            raise ocf.Failed("its start has not been completed")
        action(service)
    except ocf.Failed:
        if parameter("CRM_meta_interval") not in ("", "0"):
            failures.repeat_if_forgotten(service)
        raise
    files.remove(service.failing_file)


OPERATIONS = {"start": start, "stop": stop, "monitor": monitor}
