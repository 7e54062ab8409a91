"""Programs of the nodes as processes on this machine."""

import sys
from pathlib import Path

import sirikata_node

FOLDER = Path(sirikata_node.__file__).parents[1]


def command(program: str, constants: dict[str, object] | None = None) -> list[str]:
    """The command that runs a module as a launcher does: with nothing but the standard library.

    constants   other values for paths and times, as in {"sirikata.places.HOSTS": "/tmp/hosts"}
    """
    lines = ["import sys", f"sys.path.append({str(FOLDER)!r})", f"import sirikata_node.{program}"]
    for name, value in (constants or {}).items():
        lines.append(f"sirikata_node.{name}")  # fails if there is no such constant
        lines.append(f"sirikata_node.{name} = {value!r}")
    lines.append(f"sys.exit(sirikata_node.{program}.main(sys.argv[1:]))")
    return [sys.executable, "-IS", "-c", "\n".join(lines)]
