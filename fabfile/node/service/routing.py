"""What the agent does for a service behind the proxy: a container, or one that names a port.

A node's proxy knows one copy of a service.  Of several containers, that is the last one that became ready.

The modules of the proxy are loaded only for those: each operation of each service would pay for them.
"""

from .. import files
from ..commands import run
from ..containers.layout import SLOT
from ..polling import wait_until
from ..proxy import layout
from ..shared.contract import DRAIN_COPY, DRAIN_SINGLE
from .neighbours import neighbours
from .parameters import Service, parameter

_POLL_INTERVAL = 0.05  # seconds


def prepare(service: Service) -> None:
    """Note the name for the probes of this run, whose settings may not know a name that is added later."""
    if not service.port:
        return
    from ..proxy import loaded

    record = loaded.read()
    name = record["hosts"].get(service.name, "") if record else ""
    if not name:  # this node was off when the service got its domain
        run("systemctl", "start", "--no-block", layout.SYNC_UNIT, timeout=5)
    files.replace(service.host_file, name.encode())


def serve(service: Service) -> None:
    """Let the service get requests."""
    if service.is_proxied:
        from ..proxy import copies

        copies.serve(service.name, service.port or "0", service.container_value(SLOT))


def admit(service: Service) -> None:
    """After a start, let the service get requests, and wait until containers are no longer refused."""
    if not service.is_proxied:
        return
    from ..proxy import copies

    copies.set_tls(service.name, is_expected=parameter("tls") == "true")
    serve(service)

    def is_settled() -> bool:
        return service.name not in files.read_text(layout.CLOSED).split() or copies.is_closed(service.name)

    wait_until(is_settled, timeout=2 * copies.NOTICE_TIME, poll=_POLL_INTERVAL)


def hold_back(service: Service) -> None:
    """Let the service get requests only while it is ready on no node."""
    if service.is_proxied and not _is_neighbour_served(service):
        from ..proxy import copies

        copies.hold_back(service.name, service.port or "0", service.container_value(SLOT))


def withdraw(service: Service) -> None:
    """Let the service get no further requests."""
    if service.is_proxied and not _is_neighbour_served(service):
        from ..proxy import copies

        copies.withdraw(service.name)


def drain(service: Service, at_most: float) -> None:
    """Wait until the service has answered its requests, or their time is over."""
    if not service.is_proxied or _is_neighbour_served(service):
        return
    from ..proxy import copies

    default = DRAIN_SINGLE if service.is_single else DRAIN_COPY
    stated = parameter("drain_timeout")
    seconds = int(stated) if stated.isdecimal() else 0
    copies.drain(service.name, min(seconds or default, at_most))
    if others := neighbours(service):
        serve(others[0])


def _is_neighbour_served(service: Service) -> bool:
    from ..proxy import copies

    slots = [neighbour.container_value(SLOT) for neighbour in neighbours(service)]
    return bool(slots) and copies.slot_of(service.name) in slots
