"""The tests that run only on request can still start."""

import subprocess
import sys

from . import lanes
from .paths import ROOT


def test_every_long_test_finds_its_imports_and_fixtures() -> None:
    folders = [f"tests/{name}" for name in lanes.NAMED]
    command = [sys.executable, "-m", "pytest", "-n0", "--setup-plan", "-p", "no:cacheprovider", *folders]
    planned = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert planned.returncode == 0, planned.stdout[-4000:] + planned.stderr
