"""How the replicas differ at one path, and which of them are right.  No side effects.

A change is acknowledged once a majority has it.  So a majority that agrees lacks no such change.  That does
not hold for a new replica, which has acknowledged nothing of what it is still to be filled with.
"""

import stat
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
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

    def winners(self, incomplete: Collection[int]) -> list[int]:
        """The right replicas; empty if unknown.  `incomplete` replicas outvote no file of a complete one."""
        complete = self.entries.keys() - incomplete
        owners = sorted(replica for replica in complete if self.entries[replica])
        majority = self.majority()
        if not owners or len(complete.intersection(majority)) > 1:
            return majority
        if not incomplete or len(self.entries) < 3:
            return majority
        agreeing = self.agreeing(owners[0])
        return agreeing if set(owners).issubset(agreeing) else []

    def _version(self, replica: int) -> object:
        entry = self.entries[replica]
        if entry is None:
            return None
        if self.aspect == "permissions":
            return entry.mode, entry.uid, entry.gid
        return entry.identity, self.checksums.get(replica)


def unfinished_renames(
    differences: Sequence[Difference], incomplete: Collection[int]
) -> Iterator[tuple[int, str, str]]:
    """For the folders whose paths differ between replicas: a replica, its path, and the right path."""
    by_path = {difference.path: difference for difference in differences}
    folders: dict[int, dict[int, str]] = defaultdict(dict)
    for difference in differences:
        for replica, entry in difference.entries.items():
            if entry and stat.S_ISDIR(entry.mode):
                folders[entry.identity][replica] = difference.path

    for paths in folders.values():
        votes = Counter(path for replica, path in paths.items() if replica not in incomplete)
        # Incomplete replicas only break a tie.
        right = max(sorted(paths.values()), key=lambda path: (votes[path], list(paths.values()).count(path)))
        for replica, path in paths.items():
            if by_path[right].entries[replica] is None:
                yield replica, path, right
