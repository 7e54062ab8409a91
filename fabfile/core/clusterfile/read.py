"""Read a cluster file, or a services file, into a specification."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from ..errors import Problem, UsageError, named
from ..files.yaml import Path, line_of, load
from ..postgresql import settings
from ..postgresql.file import DATABASE
from ..services.capacity import wish_problems
from ..spec import backup, family
from ..spec import service as services
from ..spec.application import CLUSTER, Application
from ..spec.application import problems as application_problems
from ..spec.capabilities import holders
from ..spec.cluster import MAX_INDEX, ClusterSpec, name_problems, storage_problems, validate
from ..spec.database import problems as database_problems
from ..spec.env_files import EnvFiles
from ..spec.redis import without_orders
from ..spec.service import Service
from ..spec.service_options import WORDS
from ..spec.software import Software
from ..spec.volume import disk_problems, owner_problems
from . import dotenv, keys, renaming, secrets, storage, variables
from .sections import Reader
from .services_file import as_cluster_file
from .surroundings import Surroundings

# The paths of the fields that problems name, where these differ from their keys.
_PATHS: Mapping[str, Path] = {
    **{option.name: ("ec2", key) for key, option in keys.EC2_OPTIONS.items()},
    **{kind: (key,) for key, kind in keys.NEEDS.items()},
    "host": ("hosts",),
}
_DATABASE_WORDS = {option.flag or option.name: key for key, option in keys.DATABASE_OPTIONS.items()}
_FLAGS = ("yes", "force", "delete_data", "restore", "time", "drill")


@dataclass(frozen=True, kw_only=True)
class ClusterFile:
    """The contents of a cluster file.

    path       what messages call it; empty if a command stands for it
    spec       the cluster that it describes; sources and kept files are named, but not read yet
    stated     the keys of the options that it sets
    lines      by the paths of its keys
    spellings  its keys as they are written, by their documented paths, where the two differ
    secrets    the values in its `secrets-file`
    private_paths  the absolute paths of that file, each `env-file`, `pem` and fencing password
    env_files  what the keys `env-file` have given to its services
    declines_key  whether it says that its backups are not to be encrypted
    is_drill   whether it is the drill of the file at that path: drill.py
    has_cluster  whether it describes the cluster itself, and not only the `applications` of its `spec`
    parts      the files that it combines, if there are several: ownership.py
    """

    path: str
    spec: ClusterSpec
    stated: frozenset[str] = frozenset()
    lines: Mapping[Path, int] = field(default_factory=dict, repr=False, compare=False)
    spellings: Mapping[Path, str] = field(default_factory=dict, repr=False, compare=False)
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False, compare=False)
    private_paths: Sequence[str] = field(default=(), repr=False, compare=False)
    env_files: Sequence[EnvFiles] = field(default=(), repr=False, compare=False)
    declines_key: bool = False
    is_drill: bool = False
    has_cluster: bool = True
    parts: Sequence[ClusterFile] = field(default=(), repr=False, compare=False)

    @property
    def owners(self) -> set[str]:
        """The owners whose entries it states."""
        names = {application.name for application in self.spec.applications}
        return names | {CLUSTER} if self.has_cluster else names

    def error(self, problems: Iterable[Problem]) -> UsageError:
        """An error with these problems of the specification, each with its line and in the file's words."""
        if self.parts:
            errors = [self._part_with(problem.subject).error([problem]) for problem in problems]
            return UsageError(problem for error in errors for problem in error.problems)
        if not self.path:
            return UsageError(problems)

        located = []
        for problem in problems:
            path, _, line = problem.subject.rpartition(":")
            has_line = path == self.path and line.isdecimal()
            located.append((int(line), problem.text) if has_line else self.locate(problem))
        return _error(self.path, located)

    def _part_with(self, subject: str) -> ClusterFile:
        for part in self.parts:
            subjects = [*part.spec.ids, *(volume.subject for volume in part.spec.volumes)]
            if subject in subjects or subject.rpartition(":")[0] == part.path:
                return part
        return self.parts[0]

    def locate(self, problem: Problem) -> tuple[int, str]:
        """The line of a problem, and its sentence."""
        name, *inner = problem.field.split("/", 1)
        subject = problem.subject
        path: Path = _PATHS.get(name, (keys.word(name), *inner))
        words = WORDS
        if ("services", subject, DATABASE) in self.lines:
            words = _DATABASE_WORDS
            path = ("services", subject, DATABASE, words.get(name, name), *inner)
        elif self.spec.redis_server(subject):
            words = {}
            path = ("services", subject, keys.REDIS, name, *inner)
        elif subject.startswith("volume ") and ("volumes", subject.removeprefix("volume ")) in self.lines:
            path = ("volumes", subject.removeprefix("volume "), name)
        elif ("services", subject) in self.lines:
            items = [int(item) if item.isdecimal() else item for item in inner]
            path = ("services", subject, words.get(name, name), *items)
        elif ("alerts", subject) in self.lines:
            words = {}
            path = ("alerts", subject, name)

        parent = path[: -1 - len(inner)]

        def spell(field_name: str) -> str:
            key = words.get(field_name, keys.word(field_name))
            return f"--{key}" if field_name in _FLAGS else self.spellings.get((*parent, key), key)

        return line_of(self.lines, path), problem.spelled(spell)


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

    inserted = variables.inserted(document)
    unset = variables.substitute(document, surroundings.variable)
    reader = Reader(document, surroundings)
    application = reader.application()
    request = reader.options()
    entries = reader.services()
    reader.problems += family.source_problems(entries.services)
    described = without_orders(family.resolved(entries.services), entries.redis)
    stated_backup = reader.backup()
    declines_key = stated_backup.key == backup.NO_KEY
    spec = replace(
        request,
        types=reader.types(),
        software=reader.software(),
        operators=reader.operators(),
        alerts=reader.alerts(),
        heartbeat=reader.values.text(("heartbeat",), reader.top.get("heartbeat")),
        services=tuple(sorted(described, key=lambda service: service.id)),
        databases=tuple(sorted(entries.databases, key=lambda database: database.id)),
        volumes=reader.volumes(),
        redis=tuple(sorted(entries.redis, key=lambda redis: redis.id)),
        backup=replace(stated_backup, key="") if declines_key else stated_backup,
        dns=reader.dns(),
    )
    spec = replace(spec, allowed=reader.allowed(spec))
    if not backup.problems(spec.backup):
        spec = storage.with_place(spec, "", spec.backup.to)
    unset = secrets.with_refusals(unset, inserted, spec)
    secrets_path = reader.values.text(("secrets-file",), reader.top.get("secrets-file"))
    fence_paths = [path for host in spec.adhoc.hosts if host.fence for path in host.fence.files.values()]
    secrets_paths = [surroundings.absolute(one) for one in (secrets_path, spec.ec2.pem, *fence_paths) if one]
    file = ClusterFile(
        path=path,
        spec=spec,
        stated=frozenset(reader.stated),
        lines=document.lines,
        spellings=document.spellings,
        secrets=_secrets(reader, surroundings, secrets_path),
        private_paths=[*secrets_paths, *entries.env_paths],
        env_files=entries.env_files,
        declines_key=declines_key,
    )
    if application:
        file = _of_application(file, application)
        _require_valid(file, reader, unset, [*name_problems(spec.name), *_own_problems(file.spec)])
    else:
        _require_valid(file, reader, unset, [*_cluster_problems(spec), *_entry_problems(spec)])
    return file


def _of_application(file: ClusterFile, application: Application) -> ClusterFile:
    """The file with the names that its entries and secrets have in the cluster."""

    def renamed[T](by_path: Mapping[Path, T]) -> dict[Path, T]:
        entries = {}
        for path, value in by_path.items():
            if len(path) > 1 and path[0] in ("services", "volumes"):
                entries[path[0], f"{application.prefix}{path[1]}", *path[2:]] = value
        return {**by_path, **entries}

    return replace(
        file,
        spec=renaming.to_cluster(file.spec, application),
        lines=renamed(file.lines),
        spellings=renamed(file.spellings),
        secrets={application.secret_prefix + name: value for name, value in file.secrets.items()},
        env_files=[replace(files, service=application.prefix + files.service) for files in file.env_files],
        has_cluster=False,
    )


def _own_problems(spec: ClusterSpec) -> list[Problem]:
    """The problems of an application's entries in any cluster.  They may name the entries of other files."""
    problems = list(application_problems(spec.applications, spec.allowed))
    for service in spec.services:
        problems += services.validate(service, range(MAX_INDEX + 1))
        problems += services.shell_problems(service)
    for database in spec.databases:
        problems += database_problems([database], ())
        problems += settings.problems(database)
    problems += storage_problems(replace(spec, services=()))
    problems += owner_problems(spec.services)
    problems += disk_problems(spec.services, spec.volumes)
    return problems


def _secrets(reader: Reader, surroundings: Surroundings, path: str) -> dict[str, str]:
    """The file may be missing, as on the computer of a colleague."""
    if not path or not surroundings.exists(surroundings.absolute(path)):
        return {}
    parsed = dotenv.parse(path, surroundings.read(surroundings.absolute(path)), {}, has_secrets=True)
    for problem in dict.fromkeys(parsed.problems.values()):
        reader.values.refuse(("secrets-file",), f"secrets-file: {problem}")
    return parsed.values


def read_services(
    path: str, text: str, surroundings: Surroundings, cluster: ClusterSpec, *, keep: bool = False
) -> ClusterFile:
    """Like read(), for a services file: the saved `cluster` with the file's services and databases, in order.

    They may refer to the databases of the cluster, and with `keep` to its services.
    """
    document = as_cluster_file(load(text))
    inserted = variables.inserted(document)
    unset = variables.substitute(document, surroundings.variable)
    reader = Reader(document, surroundings)
    entries = reader.services()
    for redis in entries.redis:
        text = f"{redis.id}: a Redis belongs in a cluster file. To apply one: fab up --file=FILE"
        reader.values.refuse(("services", redis.id), text)
    described = entries.services
    ids = {service.id for service in described}
    for entry_id in [*ids, *(database.id for database in entries.databases)]:
        if cluster.owner(entry_id) != CLUSTER:
            text = (
                f"{entry_id}: belongs to the application {cluster.owner(entry_id)}. Remove it from this file"
            )
            reader.values.refuse(("services", entry_id), text)
    kept = [service for service in cluster.services if keep and service.id not in ids]
    reader.problems += family.source_problems(described, kept)
    described = without_orders(family.resolved(described, kept), cluster.redis)
    spec = replace(cluster, services=tuple(described), databases=tuple(entries.databases))
    file = ClusterFile(
        path=path,
        spec=spec,
        lines=document.lines,
        spellings=document.spellings,
        private_paths=entries.env_paths,
        env_files=entries.env_files,
    )
    unset = secrets.with_refusals(unset, inserted, spec)
    _require_valid(file, reader, unset, [*_entry_problems(spec, cluster, kept), *_unapplied_options(spec)])
    return file


def _require_valid(
    file: ClusterFile, reader: Reader, unset: Sequence[tuple[int, str]], problems: Iterable[Problem]
) -> None:
    """Raise UsageError with the errors of variables, the problems that the reader found, and these."""
    located = [*reader.values.document.problems, *map(file.locate, [*reader.problems, *problems])]
    # A value that lacks its variable has no other problem yet.
    unset_lines = {line for line, _ in unset}
    located = [*unset, *(problem for problem in located if problem[0] not in unset_lines)]
    if located:
        raise _error(file.path, located)


def _error(path: str, found: Iterable[tuple[int, str]]) -> UsageError:
    ordered = sorted(found, key=lambda problem: problem[0])
    return UsageError(Problem(f"{path}:{line}", "", text) for line, text in ordered)


def _cluster_problems(spec: ClusterSpec) -> list[Problem]:
    options = replace(spec, types=(), services=(), databases=(), volumes=(), redis=(), software=Software())
    problems = validate(options)
    if spec.sirikata_sha256 and not spec.sirikata_url:
        problems.append(Problem("", "sirikata_sha256", f"a checksum needs its {named('sirikata_url')}"))
    return problems


def _entry_problems(
    spec: ClusterSpec, cluster: ClusterSpec | None = None, kept: Sequence[Service] = ()
) -> list[Problem]:
    """The problems of services and databases in a saved `cluster`; without one, those in any cluster."""
    indexes: Collection[int] = cluster.indexes if cluster else range(MAX_INDEX + 1)
    capable_nodes = holders(cluster) if cluster else None
    saved = {service.id: service for service in cluster.services} if cluster else {}
    database_ids = [*spec.database_ids, *(cluster.database_ids if cluster else ())]

    problems: list[Problem] = []
    for service in spec.services:
        problems += services.validate(service, indexes, capable_nodes)
        problems += services.shell_problems(service, saved.get(service.id))
    problems += wish_problems(
        [*kept, *spec.services], indexes, capable_nodes, database_ids, spec.redis_ids, spec.size
    )
    problems += database_problems(spec.databases, {service.id for service in spec.services})
    problems += storage_problems(spec)
    problems += owner_problems([*kept, *spec.services])
    problems += disk_problems([*kept, *spec.services], spec.volumes)
    for database in spec.databases:
        problems += settings.problems(database)
    return problems


def _unapplied_options(spec: ClusterSpec) -> list[Problem]:
    """The options of databases that have a command of their own, which `service.apply` does not run."""
    problems = []
    for database in spec.databases:
        for key, option in keys.DATABASE_OPTIONS.items():
            if option.command and option.value_in(database):
                command = option.command.format(name=spec.name)
                text = f"a services file cannot set {key}. Use a cluster file, or: {command}"
                problems.append(Problem(database.id, key, text))
    return problems
