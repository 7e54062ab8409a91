"""The monitors that hear each other, and the one of them that sends.

Corosync delivers their messages and the changes of their group in the same order everywhere.  So they all
find the same sender, without an election.
"""

from collections.abc import Collection
from typing import Any

from ...shared.messages import Danger
from ..review import Report
from ..state import instance


class Peers:
    """The members of the group, by Corosync's node ids."""

    def __init__(self) -> None:
        self.members: set[int] = set()
        self._greeted: set[int] = set()
        self._reports: dict[int, Report] = {}

    def change(self, members: Collection[int], *, has_joiners: bool) -> None:
        """After a join, every member has to greet, since any of them may have the state that counts."""
        self.members = set(members)
        self._reports = {member: report for member, report in self._reports.items() if member in members}
        if has_joiners:
            self._greeted = set()

    def hear(self, member: int, report: Report, *, is_greeting: bool) -> None:
        self._reports[member] = report
        if is_greeting:
            self._greeted.add(member)

    @property
    def reports(self) -> dict[str, Report]:
        """By the name of a node."""
        return {report.node: report for report in self._reports.values()}

    def sender(self, previous: str) -> str:
        """The node that reviews the cluster and sends the messages; empty while there is none."""
        if not self.members <= self._greeted:
            return ""
        ready = [self._reports[member].node for member in sorted(self.members) if self._reports[member].ready]
        if previous in ready:
            return previous
        return ready[0] if ready else ""

    def supplier(self, member: int) -> int | None:
        """The member that sends another one the events that it lacks."""
        return min(self.members - {member}, default=None)


def report_from_json(values: dict[str, Any]) -> Report:
    dangers = values["dangers"]
    if dangers is not None:
        dangers = tuple(instance(Danger, danger) for danger in dangers)
    return instance(Report, {**values, "dangers": dangers})
