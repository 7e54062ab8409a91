"""The node attribute by which an address finds a ready copy: fabfile/core/pacemaker/constraints.py."""

from .. import files
from ..commands import run
from .parameters import Service, parameter

TIMEOUT = 5  # seconds


def announce(service: Service) -> None:
    """Mark this node.  Each monitor repeats that, since the attribute ends with Pacemaker."""
    if _guards_address():
        files.replace(service.ready_file, b"")
        run("attrd_updater", f"--name=sirikata-ready-{service.name}", "--update=1", timeout=TIMEOUT)


def withdraw(service: Service) -> None:
    if _guards_address():
        run("attrd_updater", f"--name=sirikata-ready-{service.name}", "--delete", timeout=TIMEOUT)
        files.remove(service.ready_file)


def _guards_address() -> bool:
    return bool(parameter("address") and parameter("CRM_meta_clone"))
