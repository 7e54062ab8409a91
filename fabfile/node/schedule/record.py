"""What the cluster knows of a job's runs.  It is an option in the CIB, so it outlives any node.

fabfile/core/services/jobs.py reads it, too.
"""

import json
from dataclasses import asdict, dataclass

from .. import ocf
from ..commands import run
from ..shared.contract import JOBS_SET

_TIMEOUT = 20  # seconds
_NO_SUCH_VALUE = 105  # crm_error(8)


@dataclass(frozen=True)
class Record:
    """Times are in seconds since 1970.

    calendar  identifies the schedule that `next` belongs to
    next      the first time for which no run has begun
    result    of the last run: running, succeeded or failed
    """

    calendar: str = ""
    next: int = 0
    started: int = 0
    node: str = ""
    result: str = ""
    reason: str = ""


def _attribute(job: str) -> list[str]:
    return ["crm_attribute", "--type=crm_config", f"--set-name={JOBS_SET}", f"--name=sirikata-job-{job}"]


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
