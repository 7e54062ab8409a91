"""The results of parts, which are kept for one exact content of a checkout."""

import hashlib
import json
import os
import subprocess
from dataclasses import asdict, dataclass, field
from pathlib import Path

from tests import parts

# No part reads them, and they are written after a run.
_UNTESTED = {"CHANGELOG.md", "CONTRIBUTING.md"}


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
    """The duration of a run without its repetition, and the tests that did not pass at once."""

    minutes: float
    failed: list[str] = field(default_factory=list)
    flaky: list[str] = field(default_factory=list)
    skipped: list[str] = field(default_factory=list)

    @property
    def verdict(self) -> str:
        if self.failed:
            return "failed"
        if self.flaky:
            return "flaky"
        return "incomplete" if self.skipped else "passed"


def digest(root: Path) -> str:
    """A name for the present content of a checkout, committed or not, without the files that Git ignores."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listed = subprocess.run(command, cwd=root, capture_output=True, check=True, text=True).stdout
    content = hashlib.sha256()
    for name in sorted(set(listed.split("\0")) - _UNTESTED):
        path = root / name
        if path.is_file():
            is_executable = os.access(path, os.X_OK)
            content.update(f"{name}\0{is_executable}\0".encode())
            content.update(hashlib.sha256(path.read_bytes()).digest())
    return content.hexdigest()[:16]


class Results:
    """The results and logs for the content that a checkout has now, in the user's cache."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.digest = digest(root)
        cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
        self.folder = Path(cache, "sirikata-cluster-proofs", self.digest)
        self.folder.mkdir(parents=True, exist_ok=True)

    def is_current(self) -> bool:
        return digest(self.root) == self.digest

    def log(self, run: Run) -> Path:
        return self.folder / f"{run}.log"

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
        return self.folder / f"{run}.json"
