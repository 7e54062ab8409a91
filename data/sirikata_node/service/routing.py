"""What the agent does for a service behind the proxy: a container, or one that names a port.

The modules of the proxy are loaded only for those: each operation of each service would pay for them.
"""

from .. import files
from ..commands import run
from ..containers.layout import SLOT
from ..proxy import layout
from .parameters import Service, parameter

# Seconds.  A single instance answers no new request meanwhile.  As in fabfile/core/spec/service.py.
_DRAIN_COPY = 30
_DRAIN_SINGLE = 5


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


def hold_back(service: Service) -> None:
    """Let the service get requests only while it is ready on no node."""
    if service.is_proxied:
        from ..proxy import copies

        copies.hold_back(service.name, service.port or "0", service.container_value(SLOT))


def withdraw(service: Service) -> None:
    """Let the service get no further requests."""
    if service.is_proxied:
        from ..proxy import copies

        copies.withdraw(service.name)


def drain(service: Service, at_most: float) -> None:
    """Wait until the service has answered its requests, or their time is over."""
    if not service.is_proxied:
        return
    from ..proxy import copies

    default = _DRAIN_COPY if parameter("CRM_meta_clone") else _DRAIN_SINGLE
    stated = parameter("drain_timeout")
    seconds = int(stated) if stated.isdecimal() else 0
    copies.drain(service.name, min(seconds or default, at_most))
