"""Repairs of differences that the healer does not know of.  Each changes one path, in the losing replicas.

Blaming a replica for a whole folder would also delete the files that the healer's source happens to lack.
"""

import os
import shutil
import stat
import time
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from ..actions import must
from ..shared.volumes import layout
from . import views
from .differences import Difference, unfinished_renames


@dataclass
class Repairs:
    """The repairs of one comparison.

    holders  the node of each replica
    paths    what has been repaired, by the node of the losing replica
    """

    holders: Sequence[str]
    paths: dict[str, list[str]] = field(default_factory=dict)
    _began: str = field(default_factory=lambda: time.strftime("%Y-%m-%dT%H%M%SZ", time.gmtime()))

    def aside(self, node: str) -> str:
        """The folder for the losing versions of a node's replica."""
        return f"{layout.ASIDE}/{self._began}-{node}"

    def repair(self, difference: Difference, winners: Sequence[int], aliases: Collection[str]) -> None:
        """`aliases` are other paths at which the winners may have the folder that a loser has here."""
        path = difference.path
        wanted = difference.entries[winners[0]]
        for loser, entry in difference.entries.items():
            if loser in winners:
                continue
            if wanted and difference.aspect == "permissions":
                _set_permissions(views.place(loser, path), wanted)
            elif difference.aspect == "content":
                self._keep(loser, path)
                for winner in winners:
                    views.blame(winner, path, loser)
            elif entry:
                if not any(_adds_nothing(loser, path, winners[0], alias) for alias in aliases):
                    self._keep(loser, path)
                _remove(loser, path, entry)
            self._note(loser, path)
        if wanted:
            views.heal(path)

    def finish_renames(self, differences: Sequence[Difference], incomplete: Collection[int]) -> set[str]:
        """Give each folder the same name in all replicas.  Returns the old and the new paths."""
        moved = set()
        for replica, old, new in unfinished_renames(differences, incomplete):
            os.rename(views.place(replica, old), views.place(replica, new))
            self._note(replica, new)
            moved |= {old, new}
        return moved

    def _keep(self, replica: int, path: str) -> None:
        target = f"{self.aside(self.holders[replica])}/{path.removeprefix('volumes/')}"
        os.makedirs(os.path.dirname(target), exist_ok=True)
        options = ["-RPT", "--backup=numbered", "--preserve=mode,ownership,timestamps"]
        must("cp", *options, "--", views.place(replica, path), target)

    def _note(self, replica: int, path: str) -> None:
        self.paths.setdefault(self.holders[replica], []).append(path)


def _set_permissions(place: str, wanted: views.Entry) -> None:
    os.lchown(place, wanted.uid, wanted.gid)
    if not stat.S_ISLNK(wanted.mode):
        os.chmod(place, stat.S_IMODE(wanted.mode))


def _adds_nothing(loser: int, twin: str, winner: int, original: str) -> bool:
    """Whether a folder has only files of the original, empty or equal.

    The healer leaves such a twin in a replica if a service renames the folder that it is filling.
    """
    pairs = [(twin, original)]
    while pairs:
        own, other = pairs.pop()
        entry, wanted = views.entry(loser, own), views.entry(winner, other)
        if not entry or not wanted or entry.identity != wanted.identity:
            return False
        if stat.S_ISDIR(entry.mode):
            children = views.listing(loser, own).entries
            pairs += [(child, other + child.removeprefix(own)) for child in children]
        has_content = stat.S_ISREG(entry.mode) and entry.size
        if has_content and views.checksum(loser, own) != views.checksum(winner, other):
            return False
    return True


def _remove(replica: int, path: str, entry: views.Entry) -> None:
    """Unless a service has replaced it while it was copied."""
    if views.entry(replica, path) != entry:
        return
    if stat.S_ISDIR(entry.mode):
        shutil.rmtree(views.place(replica, path))
    else:
        os.unlink(views.place(replica, path))
