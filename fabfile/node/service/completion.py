"""Whether a container that runs once has done so.  That is an option in the CIB, so it outlives any node.

Its value is a checksum of the parameters, so a new release or new settings make the container run again.
"""

import hashlib
import os

from .. import ocf
from ..commands import run
from ..shared.contract import COMPLETED_PREFIX, JOBS_SET

_TIMEOUT = 10  # seconds
_NO_SUCH_VALUE = 105  # crm_error(8)


def is_recorded(service: str) -> bool:
    """Whether the container has succeeded with its present parameters.  Raises Failed."""
    return _read(service) == _checksum()


def record(service: str) -> None:
    """Note that the container has succeeded.  Raises Failed."""
    result = run(*_attribute(service), f"--update={_checksum()}", timeout=_TIMEOUT)
    if not result.ok:
        raise ocf.Failed(f"its run cannot be recorded: {result.reason}")


def record_if_unknown(service: str) -> None:
    """Like record(), for a monitor, which may have newer parameters than the completed run had."""
    if not _read(service):
        record(service)


def _attribute(service: str) -> list[str]:
    return [
        "crm_attribute",
        "--type=crm_config",
        f"--set-name={JOBS_SET}",
        f"--name={COMPLETED_PREFIX}{service}",
    ]


def _read(service: str) -> str:
    result = run(*_attribute(service), "--query", "--quiet", timeout=_TIMEOUT)
    if not result.ok and result.code != _NO_SUCH_VALUE:
        raise ocf.Failed(f"the record of its run cannot be read: {result.reason}")
    return result.out.strip() if result.ok else ""


def _checksum() -> str:
    """That of the resource's own parameters.  Pacemaker adds others, whose names start with `crm`."""
    parameters = [
        (name, value)
        for name, value in sorted(os.environ.items())
        if name.startswith("OCF_RESKEY_") and not name.lower().startswith("ocf_reskey_crm")
    ]
    return hashlib.sha256(ascii(parameters).encode()).hexdigest()[:16]
