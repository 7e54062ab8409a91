"""The runs of scheduled jobs, as the nodes record them in the CIB."""

import xml.etree.ElementTree as ET
from collections.abc import Collection
from datetime import UTC, datetime

import msgspec

from ...node.shared.contract import COMPLETED_PREFIX, JOBS_SET
from ...node.shared.jobs import RECORD_PREFIX, Record
from ..pacemaker import edit


def sentence(record: Record) -> str:
    """For example: its last run, at 2026-01-31 03:00 UTC on node1, succeeded; the next is due at …"""
    upcoming = f"the next is due at {_time(record.next)}"
    if not record.result:
        return f"it has had no run yet; {upcoming}"
    outcomes = {"running": "is in progress", "failed": f"failed ({record.reason})"}
    outcome = outcomes.get(record.result, record.result)
    return f"its last run, at {_time(record.started)} on {record.node}, {outcome}; {upcoming}"


def _time(seconds: int) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%d %H:%M} UTC"


def runs(cib: str) -> dict[str, Record]:
    """The runs of each job that has been scheduled, by its id."""
    found = {}
    for pair in edit.parse(cib).iterfind(f".//cluster_property_set[@id='{JOBS_SET}']/nvpair"):
        try:
            found[pair.get("name", "").removeprefix(RECORD_PREFIX)] = msgspec.json.decode(
                pair.get("value", ""), type=Record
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
    names = {prefix + job_id for job_id in ids for prefix in (RECORD_PREFIX, COMPLETED_PREFIX)}
    edit.erase(cib, lambda element: element.tag == "nvpair" and element.get("name") in names)
    edit.erase(cib, lambda element: element.get("id") == JOBS_SET and not len(element))
