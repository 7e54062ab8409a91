"""The limits of a folder or an archive, which are checked while it is read."""

from dataclasses import dataclass
from typing import Final, NoReturn

from ..errors import Problem, UsageError

MOST_ENTRIES: Final = 1_000_000
DEEPEST: Final = 100  # folders above an entry
MOST_BYTES: Final = 100 << 30


@dataclass
class Tally:
    """What has been read so far.  `name`, `field` and `remedy` are for the refusal."""

    name: str
    field: str
    remedy: str
    entries: int = 0
    bytes: int = 0

    def add(self, path: str, size: int = 0) -> None:
        """Count a file, a folder or a link, by its path from the top.  Raises UsageError at a limit."""
        self.entries += 1
        if self.entries > MOST_ENTRIES:
            self._refuse(f"{MOST_ENTRIES:,} files and folders", path)
        if is_too_deep(path):
            self._refuse(f"{DEEPEST} nested folders", path)
        self.add_bytes(path, size)

    def add_bytes(self, path: str, size: int) -> None:
        self.bytes += size
        if self.bytes > MOST_BYTES:
            self._refuse(f"{MOST_BYTES >> 30} GiB", path)

    def _refuse(self, limit: str, path: str) -> NoReturn:
        place = f", in {path.partition('/')[0]}" if path else ""
        text = f"{self.name} exceeds the limit of {limit}{place}. {self.remedy}"
        raise UsageError(Problem("", self.field, text))


def is_too_deep(path: str) -> bool:
    return path.count("/") > DEEPEST
