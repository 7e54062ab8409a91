"""The runs of scheduled jobs, as the nodes record them in the CIB: node/schedule/record.py."""

import xml.etree.ElementTree as ET
from collections.abc import Collection
from dataclasses import dataclass
from datetime import UTC, datetime

import msgspec

from ...node.shared.contract import COMPLETED_PREFIX, JOBS_SET
from ..pacemaker import edit

_PREFIX = "sirikata-job-"


@dataclass(frozen=True, kw_only=True)
class Runs:
    """The last run of a job and its next one.  Times are in seconds since 1970.

    started  0 if it has never run
    result   running, succeeded or failed; empty if it has never run
    reason   why it has failed
    """

    next: int = 0
    started: int = 0
    node: str = ""
    result: str = ""
    reason: str = ""

    def sentence(self) -> str:
        """For example: its last run, at 2026-01-31 03:00 UTC on node1, succeeded; the next is due at …"""
        upcoming = f"the next is due at {_time(self.next)}"
        if not self.result:
            return f"it has had no run yet; {upcoming}"
        outcome = {"running": "is in progress", "failed": f"failed ({self.reason})"}.get(self.result)
        return f"its last run, at {_time(self.started)} on {self.node}, {outcome or self.result}; {upcoming}"


def _time(seconds: int) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%d %H:%M} UTC"


def runs(cib: str) -> dict[str, Runs]:
    """The runs of each job that has been scheduled, by its id."""
    found = {}
    for pair in edit.parse(cib).iterfind(f".//cluster_property_set[@id='{JOBS_SET}']/nvpair"):
        try:
            found[pair.get("name", "").removeprefix(_PREFIX)] = msgspec.json.decode(
                pair.get("value", ""), type=Runs
            )
        except msgspec.DecodeError:  # the next start of the job replaces it
            continue
    return found


def allow_another_run(cib: ET.Element, service_id: str) -> None:
    """Let a container that runs once do so at its next start: node/service/completion.py."""
    for pair in cib.iterfind(f".//nvpair[@name='{COMPLETED_PREFIX}{service_id}']"):
        pair.set("value", "again")


def forget(cib: ET.Element, ids: Collection[str]) -> None:
    """Remove the records of those jobs, and of those containers that run once."""
    names = {prefix + job_id for job_id in ids for prefix in (_PREFIX, COMPLETED_PREFIX)}
    edit.erase(cib, lambda element: element.tag == "nvpair" and element.get("name") in names)
    edit.erase(cib, lambda element: element.get("id") == JOBS_SET and not len(element))
