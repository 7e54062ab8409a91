"""Write a first cluster file: an example, or the conversion of a Compose project."""

import os
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from ...core.clusterfile import dotenv
from ...core.compose.convert import Conversion, convert, secrets_file
from ...core.compose.reading import NAMES, OVERRIDES
from ...core.errors import Problem, UsageError, named
from ...core.preview import Step
from ...core.spec.application import name_problem
from ...core.spec.cluster import name_problems
from ...core.templates import render
from ...effects import changes
from ...effects.files import surroundings
from ...effects.files import text as files
from .text import schema_text

SCHEMA = "cluster.schema.json"
NONE = "none"
_EXAMPLE_NAME = "demo"


@dataclass(frozen=True)
class Written:
    """The paths of the new files, the cluster file first; and sentences about a conversion, by heading."""

    paths: list[str]
    notes: Mapping[str, Sequence[str]]


def init(path: str, name: str, compose: str, app: str = "") -> Written:
    """Write a cluster file with its schema.  Raises UsageError if it exists, or cannot be made.

    `name`: empty for the name of the Compose project.
    `compose`: paths of Compose files with commas between them; empty for the one beside the file; or NONE.
    `app`: write the file of this application, for the cluster of that `name`.
    """
    file = files.path_of(path, "file", "the file")
    problems = name_problems(name) if name else []
    if file.exists():
        problems.append(Problem("", "file", f"{path} exists: delete it, or choose another {named('file')}"))
    sources = _compose_files(compose, file.parent)
    if app:
        problems += _application_problems(app, name, sources)
    if problems:
        raise UsageError(problems)

    if sources:
        texts = [(source, files.read_text(source)) for source in sources]
        conversion = convert(
            texts, surroundings.of_file(sources[0]), name, files.whole(str(file.parent)), app
        )
        content = f"# yaml-language-server: $schema={SCHEMA}\n{conversion.text}"
        step = Step(path, f"write the {'application' if app else 'cluster'} of {' and '.join(sources)}")
    else:
        name = name or _EXAMPLE_NAME
        content = render("clusterfile/cluster.yaml.j2", name=name, path=shlex.quote(path), schema=SCHEMA)
        conversion = Conversion(content, name)
        step = Step(path, "write an example of a cluster")

    private = _private_files(conversion, file.parent)
    schema = file.with_name(SCHEMA)
    changes.begin(
        step, Step(str(schema), "write its schema"), *(Step(str(other), "write it") for other in private)
    )
    if not (sources and schema.exists()):
        with files.writing(schema, UsageError):
            schema.write_text(schema_text(), encoding="utf-8")
    for other, text in private.items():
        _write_private(other, text)
    with files.writing(file, UsageError):
        file.write_text(content, encoding="utf-8")
    shown = [str(other) for other in private if other.name != ".gitignore"]
    return Written([path, str(schema), *shown], conversion.notes)


def _application_problems(app: str, cluster: str, sources: Sequence[str]) -> list[Problem]:
    predicates = list(filter(None, [name_problem(app)]))
    if not cluster:
        predicates.append(f"needs the {named('name')} of its cluster")
    if not sources:
        predicates.append(f"needs a Compose file to convert: add {named('compose')}")
    return [Problem("", "app", f"{named('app')} {predicate}") for predicate in predicates]


def _compose_files(stated: str, folder: Path) -> list[str]:
    """A single file with one of Compose's own names brings its override file."""
    if stated == NONE:
        return []
    paths = stated.split(",") if stated else _first(folder, NAMES)
    if len(paths) == 1 and Path(paths[0]).name in NAMES:
        paths += _first(Path(paths[0]).parent, OVERRIDES)
    return paths


def _first(folder: Path, names: Sequence[str]) -> list[str]:
    return [str(folder / name) for name in names if os.path.isfile(folder / name)][:1]


def _private_files(conversion: Conversion, folder: Path) -> dict[Path, str]:
    """The files that may have secrets.  Raises UsageError for those that exist with another content."""
    whole = files.whole(str(folder))
    contents = {folder / os.path.relpath(path, whole): text for path, text in conversion.files.items()}
    secrets = folder / secrets_file(conversion.name)
    if conversion.secrets:
        contents[secrets] = dotenv.write(conversion.secrets)
    if any(path.parent == secrets.parent for path in contents):
        # First, so that git never sees the others.
        contents = {secrets.with_name(".gitignore"): "*\n", **contents}
    taken = [path for path, text in contents.items() if path.exists() and files.read_text(str(path)) != text]
    if taken:
        raise UsageError([f"{path} exists: move it away, and run this again" for path in taken])
    return contents


def _write_private(path: Path, text: str) -> None:
    with files.writing(path, UsageError):
        path.parent.mkdir(mode=0o700, exist_ok=True)
        path.touch(mode=0o600)
        path.write_text(text, encoding="utf-8")
