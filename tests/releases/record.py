"""Records what a release offers: `python -m tests.releases.record COMMIT`, once for each release.

Its interface replaces that of the release before.  Its cluster files join those of the earlier releases.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.paths import ROOT

HERE = Path(__file__).parent
INTERFACE = HERE / "interface.json"
_SHOW = """
import json, sys, fabfile
sys.path.append(sys.argv[1])
from surface import surface
json.dump(surface(fabfile), sys.stdout, indent=1)
"""
_SHOW_FILES = """
import json, pathlib, sys
sys.path.append(sys.argv[1])
from cluster_files import record
json.dump(record(pathlib.Path.cwd()), sys.stdout)
"""


def offered(folder: Path) -> str:
    """What the release whose sources are in that folder offers, as JSON; see surface.py."""
    return _run(_SHOW, folder)


def _run(program: str, folder: Path) -> str:
    command = [sys.executable, "-c", program, str(HERE)]
    return subprocess.run(command, cwd=folder, capture_output=True, check=True, text=True).stdout


def is_in_history(commit: str) -> bool:
    """A shallow clone lacks earlier releases."""
    command = ["git", "cat-file", "-e", f"{commit}^{{commit}}"]
    return subprocess.run(command, cwd=ROOT, capture_output=True, check=False).returncode == 0


def unpack(commit: str, folder: Path) -> None:
    """Put the sources of a release into an empty folder, from the history of this clone."""
    packed = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=True)
    subprocess.run(["tar", "-x"], cwd=folder, input=packed.stdout, check=True)


def record_cluster_files(commit: str, folder: Path) -> None:
    """Write files/COMMIT.schema.json, and a line for each cluster file into files/COMMIT.jsonl."""
    record = json.loads(_run(_SHOW_FILES, folder))
    (HERE / f"files/{commit}.schema.json").write_text(json.dumps(record["schema"]) + "\n")
    (HERE / f"files/{commit}.jsonl").write_text("".join(json.dumps(file) + "\n" for file in record["files"]))


def main(commit: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        unpack(commit, Path(folder))
        INTERFACE.write_text(offered(Path(folder)) + "\n")
        record_cluster_files(commit, Path(folder))


if __name__ == "__main__":
    main(*sys.argv[1:])
