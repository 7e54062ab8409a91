"""A walk through all replicas from the top, while services change them.

It heals each folder before it enters it.  The healer takes its index in no order, and would need a pass over
all waiting files for each level of new folders.
"""

import os
import stat
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import permutations

from . import views
from .differences import Difference
from .repairs import Repairs
from .views import Entry

# Seconds for which a difference must stay the same.  A change on its way to the replicas looks like one, too.
_STEADY = 5
# The most looks at a path that keeps changing, at a folder that heals, or at a repair that does not help.
_LOOKS = 4


@dataclass
class Walk:
    """One comparison.

    replicas    those that are reached
    reads       whether the content of a file is compared, although its sizes are equal
    chosen      the replica that the operator has declared right, by path
    is_nightly  it rests as long as it has read, and heals the marked files that no index may list
    incomplete  the new replicas, from which the healer may have left out files without a mark
    disputed    the differences that could not be repaired, by path
    unhealed    the folders that were left out, since they still heal
    has_gaps    whether it has given up a path that kept changing, or was still being copied
    moved       the paths to which folders have moved while it ran
    folders     the first path of each folder that it has seen, by identity
    missed      the paths of the files and folders that it has seen but could not compare, by identity
    """

    replicas: Sequence[int]
    repairs: Repairs
    reads: Callable[[str, Entry], bool]
    chosen: Mapping[str, int] = field(default_factory=dict)
    is_nightly: bool = False
    incomplete: Collection[int] = ()
    disputed: dict[str, Difference] = field(default_factory=dict)
    unhealed: set[str] = field(default_factory=set)
    has_gaps: bool = False
    moved: set[str] = field(default_factory=set)
    folders: dict[int, str] = field(default_factory=dict)
    missed: dict[int, str] = field(default_factory=dict)
    _listed: set[int] = field(default_factory=set)
    _to_enter: list[tuple[str, int]] = field(default_factory=list)
    _entered: set[str] = field(default_factory=set)
    _later: set[str] = field(default_factory=set)
    _looks: Counter[str] = field(default_factory=Counter)
    _suspects: dict[str, tuple[Difference, float]] = field(default_factory=dict)
    _confirmed: set[str] = field(default_factory=set)
    _steady: list[Difference] = field(default_factory=list)

    def run(self, top: str) -> None:
        """Compare and repair all below a folder.  Raises OSError if a replica fails, and Failure."""
        self._later.add(top)
        while True:
            paths = sorted(self._later)
            self._later.clear()
            for path in paths:
                with self._following_renames(path, top):
                    self._examine_again(path)
            while self._to_enter:
                folder, identity = self._to_enter.pop()
                with self._following_renames(folder, top):
                    self._enter(folder, identity)
            with self._following_renames(top, top):
                self._repair()
            if not self._later:
                return
            self._forget_unconfirmed()
            time.sleep(views.CACHED)

    def _forget_unconfirmed(self) -> None:
        """A difference must show in every round.  Two changes that are met on their way can look the same."""
        self._suspects = {path: self._suspects[path] for path in self._confirmed}
        self._confirmed.clear()

    @contextmanager
    def _following_renames(self, path: str, top: str) -> Iterator[None]:
        """If a path is gone, list the folders above it again, where it may have its new name."""
        try:
            yield
        except OSError as error:
            if error.errno not in views.GONE:
                raise
            while path != top:
                self._entered.discard(path)
                path = os.path.dirname(path)
                self._entered.discard(path)
                self._look_later(path)

    def _look_later(self, path: str) -> bool:
        """Returns False if the path has had all its looks."""
        if path not in self._later and self._looks[path] < _LOOKS:
            self._looks[path] += 1
            self._later.add(path)
        if path not in self._later:
            self.has_gaps = True
        return path in self._later

    def _enter(self, folder: str, identity: int) -> None:
        if self._lacks_entries(folder):
            views.heal(folder)
            if self._lacks_entries(folder):
                self._entered.discard(folder)
                if not self._look_later(folder):
                    self.unhealed.add(folder)
                return

        listings = {}
        for replica in self.replicas:
            listings[replica], vanished = views.listing(replica, folder)
            self.missed |= vanished
        self._listed.add(identity)
        self.missed.pop(identity, None)

        for path in set().union(*listings.values()):
            try:
                self._examine(path, {replica: listing.get(path) for replica, listing in listings.items()})
            except OSError as error:
                if error.errno not in views.GONE:
                    raise
                # That look tells a deleted file from one whose folder has moved.
                self._look_later(path)

    def _examine_again(self, path: str) -> None:
        entries = {replica: views.entry(replica, path) for replica in self.replicas}
        if any(entries.values()):
            self._examine(path, entries)
        else:
            os.lstat(views.place(self.replicas[0], os.path.dirname(path)))

    def _examine(self, path: str, entries: Mapping[int, Entry | None]) -> None:
        """A folder counts as missed until it is listed, and a file until it needs no further look."""
        present = [entry for entry in entries.values() if entry]
        for entry in present:
            if entry.identity not in self._listed:
                self.missed[entry.identity] = path
            if stat.S_ISDIR(entry.mode) and self.folders.setdefault(entry.identity, path) != path:
                self.moved.add(path)

        self._compare(path, entries)

        is_one_file = Difference(path, entries).aspect != "identity"
        if is_one_file and not stat.S_ISDIR(present[0].mode) and path not in self._later:
            self.missed.pop(present[0].identity, None)

    def _compare(self, path: str, entries: Mapping[int, Entry | None]) -> None:
        first = entries[self.replicas[0]]
        outline = Difference(path, entries)
        is_one_file = outline.aspect != "identity"
        if first and is_one_file and stat.S_ISDIR(first.mode) and path not in self._entered:
            self._entered.add(path)
            self._to_enter.append((path, first.identity))

        looks_equal = len(set(entries.values())) == 1
        if looks_equal and not (first and stat.S_ISREG(first.mode) and self.reads(path, first)):
            return
        if not looks_equal and self._is_left_to_healer(outline):
            # The healer copies only the names that are marked, and this one may not be among them.
            if not is_one_file and not self._look_later(path):
                self.unhealed.add(os.path.dirname(path))
            return
        if self._is_too_early(path, entries):
            self._confirmed.add(path)
            self._later.add(path)
            return
        difference = Difference(path, entries, self._checksums(path, entries))
        if looks_equal and difference.aspect != "content":
            return
        if not self._is_left_to_healer(difference):
            self._suspect(difference)

    def _is_too_early(self, path: str, entries: Mapping[int, Entry | None]) -> bool:
        if path not in self._suspects:
            return False
        before, since = self._suspects[path]
        return before.entries == entries and time.monotonic() - since < _STEADY

    def _suspect(self, difference: Difference) -> None:
        path = difference.path
        before, _ = self._suspects.get(path, (None, 0))
        self._suspects[path] = (difference, time.monotonic())
        self._confirmed.add(path)
        if difference == before:
            self._steady.append(difference)
        else:
            self._look_later(path)

    def _checksums(self, path: str, entries: Mapping[int, Entry | None]) -> dict[int, str]:
        began = time.monotonic()
        regular = [replica for replica, entry in entries.items() if entry and stat.S_ISREG(entry.mode)]
        checksums = {replica: views.checksum(replica, path) for replica in regular}
        if self.is_nightly:
            time.sleep(time.monotonic() - began)
        return checksums

    def _blames(self, path: str) -> Iterator[views.Changes]:
        for replica, other in permutations(self.replicas, 2):
            yield views.marks(replica, path, f"replica-{other}")

    def _lacks_entries(self, folder: str) -> bool:
        return any(changes.entries for changes in self._blames(folder))

    def _is_left_to_healer(self, difference: Difference) -> bool:
        """Marks count for more than a majority: two new replicas agree that they are empty."""
        path = difference.path
        if difference.aspect == "identity":
            return self._lacks_entries(os.path.dirname(path))
        if any(map(any, self._blames(path))):
            # The healer drops a file from its index if a rename hides that file for a moment.
            if self.is_nightly or self.incomplete:
                views.heal(path)
            if self.incomplete and any(map(any, self._blames(path))):
                self._look_later(path)
            return True
        return any(any(views.marks(replica, path, "dirty")) for replica in self.replicas)

    def _repair(self) -> None:
        """Each repaired path gets another look, which checks the result."""
        differences = []
        for difference in self._steady:
            if self._winners(difference) and self._look_later(difference.path):
                differences.append(difference)
            else:
                self.disputed[difference.path] = difference
        self._steady.clear()

        moved = self.repairs.finish_renames(differences, self.incomplete)
        for difference in differences:
            if difference.path not in moved and self._is_unchanged(difference):
                self.repairs.repair(difference, self._winners(difference), self._aliases(difference))

    def _aliases(self, difference: Difference) -> set[str]:
        """The other paths at which a folder of that difference may have been seen."""
        identities = {entry.identity for entry in difference.entries.values() if entry}
        first = {self.folders[identity] for identity in identities & self.folders.keys()}
        return (first | self.moved) - {difference.path} if first else set()

    def _winners(self, difference: Difference) -> list[int]:
        if difference.path in self.chosen:
            return difference.agreeing(self.chosen[difference.path])
        return difference.winners(self.incomplete)

    def _is_unchanged(self, difference: Difference) -> bool:
        """The repairs before this one may have taken long."""
        entries = {replica: views.entry(replica, difference.path) for replica in self.replicas}
        return entries == difference.entries and not self._is_left_to_healer(difference)
