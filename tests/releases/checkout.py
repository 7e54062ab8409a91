"""`fab` of other sources than this clone's, on a home of the tests."""

from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.integration.lab import FAB, Done, Home, call
from tests.paths import ROOT

from .record import unpack


@dataclass
class Checkout(Home):
    """A home on which the sources in a folder act, in a new process for each command."""

    sources: Path = ROOT

    @property
    def folder(self) -> Path:
        return self.sources

    def fab(self, *arguments: str, timeout: float = 900) -> Done:
        environment = self.env
        environment.pop("PYTHONDONTWRITEBYTECODE", None)  # else only one of two checkouts may have bytecode
        return call([str(FAB), *arguments], cwd=self.sources, env=environment, timeout=timeout)


def check_out(commit: str, home: Home, folder: Path) -> Checkout:
    """Unpack a commit into a new folder.  Skips the test if the history lacks it."""
    if call(["git", "cat-file", "-e", f"{commit}^{{commit}}"], cwd=ROOT).exit:
        pytest.skip(f"the history of this clone does not have {commit}")
    folder.mkdir()
    unpack(commit, folder)
    return Checkout(home.path, sources=folder)
