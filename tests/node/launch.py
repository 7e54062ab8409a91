"""Programs of the nodes as processes on this machine."""

import atexit
import shutil
import tempfile
from pathlib import Path

from tests.paths import ROOT

# That of Debian, as on nodes.
PYTHON = "/usr/bin/python3"
# It has the package under the name that nodes know, without the rest of the tool.
FOLDER = Path(tempfile.mkdtemp(prefix="sirikata-node-"))
FOLDER.chmod(0o755)
(FOLDER / "sirikata_node").symlink_to(ROOT / "fabfile/node")
atexit.register(shutil.rmtree, FOLDER)


def command(program: str, constants: dict[str, object] | None = None) -> list[str]:
    """The command that runs a module as a launcher does: with nothing but the standard library.

    constants   other values for paths and times, as in {"sirikata.places.HOSTS": "/tmp/hosts"}
    """
    lines = ["import sys", f"sys.path.append({str(FOLDER)!r})", f"import sirikata_node.{program}"]
    for name, value in (constants or {}).items():
        lines.append(f"sirikata_node.{name}")  # fails if there is no such constant
        lines.append(f"sirikata_node.{name} = {value!r}")
    lines.append(f"sys.exit(sirikata_node.{program}.main(sys.argv[1:]))")
    return [PYTHON, "-IS", "-c", "\n".join(lines)]
