"""Read a cluster file into a specification."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from ..errors import Problem, UsageError, named
from ..files.yaml import Document, Path, load
from ..postgresql import file as database_file
from ..postgresql import settings
from ..services import file as service_file
from ..services.capacity import wish_problems
from ..spec import service as services
from ..spec.cluster import MAX_INDEX, ClusterSpec, validate
from ..spec.database import problems as database_problems
from ..spec.service_options import WORDS
from ..spec.software import Software
from . import keys, variables
from .sections import Reader, Surroundings

# The paths of the fields that problems name, where these differ from their keys.
_PATHS: Mapping[str, Path] = {
    **{option.name: ("ec2", key) for key, option in keys.EC2_OPTIONS.items()},
    **{kind: (key,) for key, kind in keys.NEEDS.items()},
    "host": ("hosts",),
}
_FLAGS = ("yes", "force", "delete_data")


@dataclass(frozen=True, kw_only=True)
class ClusterFile:
    """The contents of a cluster file.

    path    what messages call it
    spec    the cluster that it describes; sources and kept files are named, but not read yet
    stated  the keys of the options that it sets
    lines   by the paths of its keys
    """

    path: str
    spec: ClusterSpec
    stated: frozenset[str] = frozenset()
    lines: Mapping[Path, int] = field(default_factory=dict, repr=False, compare=False)

    def error(self, problems: Iterable[Problem]) -> UsageError:
        """An error with these problems of the specification, each with its line and in the file's words."""
        located = []
        for problem in problems:
            path, _, line = problem.subject.rpartition(":")
            has_line = path == self.path and line.isdecimal()
            located.append((int(line), problem.text) if has_line else self.locate(problem))
        return _error(self.path, located)

    def locate(self, problem: Problem) -> tuple[int, str]:
        """The line of a problem, and its sentence."""
        name, *inner = problem.field.split("/", 1)
        subject = problem.subject
        path: Path = _PATHS.get(name, (keys.word(name), *inner))
        words: Mapping[str, str] = {}
        if self.spec.service(subject):
            words = WORDS
            path = ("services", subject, words.get(name, name), *inner)
        elif subject in self.spec.database_ids:
            words = database_file.WORDS
            path = ("services", subject, service_file.DATABASE, words.get(name, name), *inner)
        elif ("alerts", subject) in self.lines:
            path = ("alerts", subject, name)

        def spell(field_name: str) -> str:
            key = words.get(field_name, keys.word(field_name))
            return f"--{key}" if field_name in _FLAGS else key

        return Document(lines=dict(self.lines)).line(path), problem.spelled(spell)


def read(path: str, text: str, surroundings: Surroundings) -> ClusterFile:
    """The cluster that a text describes; `path` is what messages call it.

    Raises UsageError with every problem that does not depend on an existing cluster, each with its line.
    """
    document = load(text)
    if document.value is None and document.problems:
        raise _error(path, document.problems)
    if not isinstance(document.value, dict) or not document.value:
        example = "'name: demo' and 'services:'. To write an example: fab init"
        raise _error(path, [*document.problems, (1, f"expected the keys of a cluster, such as {example}")])

    unset_lines = {document.line(place) for place in variables.substitute(document, surroundings.environment)}
    earlier = list(document.problems)
    reader = Reader(document, surroundings)
    request = reader.options()
    spec = replace(
        request,
        types=reader.types(),
        software=reader.software(),
        operators=reader.operators(),
        alerts=reader.alerts(),
        heartbeat=reader.values.text(("heartbeat",), reader.top.get("heartbeat")),
    )
    spec = reader.with_services(spec)
    file = ClusterFile(path=path, spec=spec, stated=frozenset(reader.stated), lines=document.lines)

    found = [*document.problems, *map(file.locate, [*reader.problems, *_problems(spec)])]
    # A value that lacks its variable has no other problem yet.
    found = [*earlier, *(problem for problem in found if problem[0] not in unset_lines)]
    if found:
        raise _error(path, found)
    return file


def _error(path: str, found: Iterable[tuple[int, str]]) -> UsageError:
    ordered = sorted(found, key=lambda problem: problem[0])
    return UsageError(Problem(f"{path}:{line}", "", text) for line, text in ordered)


def _problems(spec: ClusterSpec) -> list[Problem]:
    """The problems that remain whichever indexes the nodes have."""
    options = replace(spec, types=(), services=(), databases=(), software=Software())
    problems = validate(options)
    if spec.sirikata_sha256 and not spec.sirikata_url:
        problems.append(Problem("", "sirikata_sha256", f"a checksum needs its {named('sirikata_url')}"))

    indexes = range(MAX_INDEX + 1)
    for service in spec.services:
        problems += services.validate(service, indexes)
        problems += services.shell_problems(service)
    problems += wish_problems(spec.services, indexes, None, spec.database_ids)
    problems += database_problems(spec.databases, {service.id for service in spec.services})
    for database in spec.databases:
        problems += settings.problems(database)
    return problems
