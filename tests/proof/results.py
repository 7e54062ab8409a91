"""The results of parts, which are kept for one exact content of the product and of their tests."""

import json
import os
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

from tests import parts

from . import content


@dataclass(frozen=True)
class Run:
    """A part on a release of Debian."""

    part: str
    release: str

    @property
    def options(self) -> list[str]:
        if self.part in parts.ON_EACH_RELEASE:
            return [f"--part={self.part}", f"--debian={self.release}"]
        return [f"--part={self.part}"]

    def __str__(self) -> str:
        return f"{self.part}-{self.release}" if self.part in parts.ON_EACH_RELEASE else self.part


@dataclass(frozen=True)
class Result:
    """The duration of a run without its repetition, and the tests that did not pass at once.

    `seconds` has the duration of each test, with the fixtures that it was the first or the last to use.
    """

    minutes: float
    failed: list[str] = field(default_factory=list)
    flaky: list[str] = field(default_factory=list)
    skipped: list[str] = field(default_factory=list)
    seconds: dict[str, float] = field(default_factory=dict)

    @property
    def verdict(self) -> str:
        if self.failed:
            return "failed"
        if self.flaky:
            return "flaky"
        return "incomplete" if self.skipped else "passed"


class Results:
    """The results and logs of runs, in the user's cache, for the content that their parts have now."""

    def __init__(self, root: Path, runs: Sequence[Run]) -> None:
        self.root = root
        self.digest = self._digest_of_checkout()
        self._digests = {run: content.digest(content.files_of(run.part, root), root) for run in runs}
        cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
        self.folder = Path(cache, "sirikata-cluster-proofs")
        self.folder.mkdir(parents=True, exist_ok=True)

    def is_current(self) -> bool:
        return self._digest_of_checkout() == self.digest

    def log(self, run: Run) -> Path:
        return self._file(run).with_suffix(".log")

    def get(self, run: Run) -> Result | None:
        path = self._file(run)
        return Result(**json.loads(path.read_text())) if path.exists() else None

    def has_passed(self, run: Run) -> bool:
        result = self.get(run)
        return result is not None and result.verdict == "passed"

    def save(self, run: Run, result: Result) -> None:
        new = self._file(run).with_suffix(".new")
        new.write_text(json.dumps(asdict(result), indent=1))
        new.replace(self._file(run))

    def forget(self, run: Run) -> None:
        self._file(run).unlink(missing_ok=True)

    def _file(self, run: Run) -> Path:
        return self.folder / f"{run}-{self._digests[run]}.json"

    def _digest_of_checkout(self) -> str:
        return content.digest(content.all_files(self.root), self.root)
