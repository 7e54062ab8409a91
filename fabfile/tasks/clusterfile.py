"""The cluster file: write one, and compare it with its cluster.  `up --file` applies it."""

import shlex
import sys
from collections.abc import Mapping, Sequence
from typing import Any

from invoke.exceptions import Exit

from .. import library
from ..console import streams
from ..core.errors import ClusterError
from ..core.preview import Preview, Step
from ..core.printable import plural
from . import cluster_named, show, task
from .show.output import document, line, text
lazy from ..core.postgresql.status import DatabaseView

FILE = "cluster.yaml"
# The exit code of `plan --check` for a cluster that differs from its file.
DIFFERS = 4


@task(
    changes=True,
    help={
        "name": "the cluster's name (default: that of the Compose project, or else demo)",
        "file": f"the file (default: {FILE})",
        "compose": "the Compose files to convert, with commas between them, or 'none' (default: the"
        " Compose file beside the cluster file)",
        "app": "write the file of this application, which shares the cluster of --name with others",
    },
)
def init(c: Any, name: str = "", file: str = FILE, compose: str = "", app: str = "") -> None:
    """Write a first cluster file, or convert a Compose file."""
    written = library.clusterfile.convert(file, name, compose, app)
    for heading, sentences in written.notes.items():
        if sentences:
            line(f"{heading}:")
        for sentence in sentences:
            line(f"  {sentence}")
    line(f"wrote {' and '.join(written.paths)}. Next: fab up --file={shlex.quote(file)}")


@task(
    help={
        "file": f"the cluster file, or several with commas between them (default: {FILE})",
        "check": f"exit with {DIFFERS} if anything differs",
    }
)
def plan(c: Any, file: str = FILE, json: bool = False, check: bool = False) -> None:
    """Show what 'up --file' would change in the live cluster."""
    described = library.read_cluster_file(file)
    found = cluster_named(c, described.spec.name).plan(described)
    if json:
        document(
            {
                "name": found.name,
                "differs": not found.empty,
                "steps": found.steps,
                "unmanaged": found.unmanaged,
                "unchecked": found.unchecked,
                "survival": found.survival,
            }
        )
    else:
        for step_line in found.lines(effects=True):
            line(step_line)
        for phrase in found.unmanaged:
            line(f"created by other tools, and left as it is: {phrase}")
        for survival_line in found.survival.lines("as described, it "):
            line(survival_line)
        caveat = ", as far as it was checked" if found.unchecked else ""
        line(f"{found.name}: {_summary(found.steps)}{caveat}")
    if check and not found.empty:
        raise Exit(code=DIFFERS)
    if check and found.unchecked:
        raise ClusterError(f"{file} could not be compared in full: {'; '.join(found.unchecked)}")


def _summary(steps: Sequence[Step]) -> str:
    if not steps:
        return "no changes"
    effects = [step.effect for step in steps]
    counts = f"{plural(effects.count('restart'), 'restart')}, {plural(effects.count('delete'), 'deletion')}"
    return f"{plural(len(steps), 'step')}, with {counts}"


@task
def schema(c: Any) -> None:
    """Print the JSON Schema of cluster files, for editors."""
    text(library.clusterfile.schema())


def has_terminal() -> bool:
    """Whether a person can answer a question."""
    return bool(sys.stdin and sys.stdin.isatty() and sys.stderr.isatty())


def confirm(steps: Sequence[Step]) -> bool:
    """Ask the user at a terminal whether these steps may be taken."""
    for step_line in Preview(tuple(steps)).lines(effects=True):
        streams.err(step_line)
    streams.err("Type yes to go on:")
    return sys.stdin.readline().strip().lower() in ("y", "yes")


def show_database(view: DatabaseView, passwords: Mapping[str, str]) -> None:
    """Show a new database; its passwords only on a terminal, since the output of CI is kept."""
    show.postgresql.added(view, passwords if sys.stdout.isatty() else {})
