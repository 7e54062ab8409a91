"""The package, installed as users install it."""

import shutil
import subprocess
import sys
from pathlib import Path

from tests.paths import ROOT


def install(folder: Path, *options: str) -> Path:
    """Run `pip install` with these options for a new environment in a folder, and return the environment."""
    # A copy, so that the build leaves nothing in the clone.
    sources = folder / "sources"
    for name in ("fabfile", "data", "templates"):
        shutil.copytree(ROOT / name, sources / name, ignore=shutil.ignore_patterns("__pycache__"))
    for name in ("LICENSE", "README.md", "pyproject.toml", "requirements.txt"):
        shutil.copy(ROOT / name, sources)

    venv = folder / "venv"
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", venv], check=True)
    pip = [sys.executable, "-m", "pip", "-q", "--disable-pip-version-check", "--python", venv / "bin/python"]
    subprocess.run([*pip, "install", *options, sources], check=True, timeout=600)
    return venv
