"""How the replicas differ at one path, and which of them are right.  No side effects.

A change is acknowledged once a majority has it.  So a majority that agrees lacks no such change.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from .views import Entry

Aspect = Literal["identity", "content", "permissions"]


@dataclass(frozen=True)
class Difference:
    """The `entries` and `checksums` of a path, by replica.  None: that replica lacks the path."""

    path: str
    entries: Mapping[int, Entry | None]
    checksums: Mapping[int, str] = field(default_factory=dict)

    @property
    def aspect(self) -> Aspect:
        """What has to be repaired first."""
        if len({entry and entry.identity for entry in self.entries.values()}) > 1:
            return "identity"
        return "content" if len(set(self.checksums.values())) > 1 else "permissions"

    def agreeing(self, replica: int) -> list[int]:
        """The replicas that have the version of that one."""
        return [other for other in self.entries if self._version(other) == self._version(replica)]

    def majority(self) -> list[int]:
        """Empty if no two replicas agree."""
        largest = max(map(self.agreeing, self.entries), key=len)
        return largest if len(largest) > 1 else []

    def _version(self, replica: int) -> object:
        entry = self.entries[replica]
        if entry is None:
            return None
        if self.aspect == "permissions":
            return entry.mode, entry.uid, entry.gid
        return entry.identity, self.checksums.get(replica)
