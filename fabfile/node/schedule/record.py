"""Reads and writes the record of a job's runs in the CIB."""

import json
from dataclasses import asdict

from .. import ocf
from ..commands import run
from ..shared.contract import JOBS_SET
from ..shared.jobs import RECORD_PREFIX, Record

_TIMEOUT = 20  # seconds
_NO_SUCH_VALUE = 105  # crm_error(8)


def _attribute(job: str) -> list[str]:
    return ["crm_attribute", "--type=crm_config", f"--set-name={JOBS_SET}", f"--name={RECORD_PREFIX}{job}"]


def read(job: str) -> Record:
    """Raises Failed if Pacemaker does not respond."""
    result = run(*_attribute(job), "--query", "--quiet", timeout=_TIMEOUT)
    if not result.ok and result.code != _NO_SUCH_VALUE:
        raise ocf.Failed(f"the record of its runs cannot be read: {result.reason}")
    try:
        return Record(**json.loads(result.out))
    except (TypeError, ValueError):
        return Record()


def write(job: str, record: Record) -> None:
    """Raises Failed."""
    result = run(*_attribute(job), f"--update={json.dumps(asdict(record))}", timeout=_TIMEOUT)
    if not result.ok:
        raise ocf.Failed(f"the record of its runs cannot be written: {result.reason}")
