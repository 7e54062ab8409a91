"""What the cluster knows of a job's runs.  It is an option in the CIB, so it outlives any node."""

from dataclasses import dataclass

# With the id of a job, the name of that option.
RECORD_PREFIX = "sirikata-job-"


@dataclass(frozen=True)
class Record:
    """The last run of a job and its next one.  Times are in seconds since 1970.

    calendar  identifies the schedule that `next` belongs to
    next      the first time for which no run has begun
    started   when the last run began; 0 if there was none
    result    of that run: running, succeeded or failed, with its `reason`; empty if there was none
    """

    calendar: str = ""
    next: int = 0
    started: int = 0
    node: str = ""
    result: str = ""
    reason: str = ""
