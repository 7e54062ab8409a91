"""The tool of an earlier release, from the history of this clone."""

from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from tests.releases.record import is_in_history, unpack

from .lab import FAB, Done, Home, call
from .stores import Stores

PREVIOUS_RELEASE = "f752bcfd"


@dataclass(frozen=True)
class Release:
    sources: Path

    def fab(self, home: Home, *words: str) -> Done:
        return call([str(FAB), *words], cwd=self.sources, env=home.env, timeout=3000)

    def ok(self, home: Home, *words: str) -> None:
        done = self.fab(home, *words)
        assert done.exit == 0, done

    def up(self, site: Stores) -> Path:
        """Write the cluster file, and apply it.  Returns the file."""
        file = site.folder / "cluster.yaml"
        file.write_text(yaml.safe_dump(site.document))
        self.ok(site.cluster.home, "up", f"--file={file}")
        return file


def unpacked(commit: str, folder: Path) -> Release:
    """Put that release into an empty folder.  Skips the test in a clone that lacks it."""
    if not is_in_history(commit):
        pytest.skip(f"the history of this clone does not have {commit}")
    folder.mkdir(exist_ok=True)
    unpack(commit, folder)
    return Release(folder)
