"""A cluster's file and the files of its applications each state a part of it.  The other parts stay."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import count

from ..errors import Problem, UsageError, named
from ..preview import Step
from ..spec.application import CLUSTER, Application, described
from ..spec.cluster import CLUSTER_OPTIONS, ClusterSpec
from ..spec.database import PORT, Database
from ..spec.software import Need, Software
from . import storage
from .read import ClusterFile

# Far from the ports that the cluster's own file is likely to choose.
_FIRST_PORT = 5500


def part(spec: ClusterSpec, owners: Collection[str]) -> ClusterSpec:
    """The specification with only the entries, packages and users of those owners."""
    applications = tuple(entry for entry in spec.applications if entry.name in owners)
    needs = {need for application in applications for need in application.needs}
    software = Software()
    if CLUSTER in owners:
        needs.update(spec.own_needs)
        software = spec.software
    return replace(
        spec,
        applications=applications,
        shared_needs=spec.shared_needs if CLUSTER in owners else (),
        services=tuple(entry for entry in spec.services if spec.owner(entry.id) in owners),
        databases=tuple(entry for entry in spec.databases if spec.owner(entry.id) in owners),
        redis=tuple(entry for entry in spec.redis if spec.owner(entry.id) in owners),
        volumes=tuple(entry for entry in spec.volumes if spec.volume_owner(entry.name) in owners),
        allowed=tuple(pair for pair in spec.allowed if spec.owner(pair[0].partition("/")[0]) in owners),
        software=replace(software, needs=tuple(need for need in spec.software.needs if need in needs)),
    )


def together(files: Sequence[ClusterFile]) -> ClusterFile:
    """Several files of one cluster as one.  Raises UsageError if they do not fit together."""
    first, *others = sorted(files, key=lambda file: not file.has_cluster)
    if problems := list(_conflicts([first, *others])):
        raise UsageError(problems)

    spec = first.spec
    for file in others:
        spec = _joined(spec, file.spec)
    return replace(
        first,
        spec=storage.with_place(spec, "", spec.backup.to),
        secrets={name: value for file in files for name, value in file.secrets.items()},
        private_paths=[path for file in files for path in file.private_paths],
        env_files=[env_files for file in files for env_files in file.env_files],
        parts=(first, *others),
    )


def needs_cluster(file: ClusterFile, flag: str) -> Problem:
    """The problem of a flag that makes a new cluster, for files of applications alone."""
    paths = ",".join(part.path for part in file.parts or [file])
    return Problem("", flag, f"{named(flag)} needs the cluster's file, too: --file=cluster.yaml,{paths}")


def _conflicts(files: Sequence[ClusterFile]) -> Iterator[str]:
    paths: dict[str, str] = {}
    for file in files:
        if file.spec.name != files[0].spec.name:
            yield f"{files[0].path} and {file.path} are for different clusters: apply one after the other"
        subjects = [*map(described, file.owners), *file.spec.ids]
        subjects += [f"the {volume.subject}" for volume in file.spec.volumes]
        for subject in subjects:
            if subject in paths:
                yield f"{subject} is in both {paths[subject]} and {file.path}: keep one of them"
        paths |= dict.fromkeys(subjects, file.path)


def _joined(base: ClusterSpec, other: ClusterSpec) -> ClusterSpec:
    """`base` with the entries, packages and users of another part."""
    applications = (*base.applications, *other.applications)
    claimed = {need for application in applications for need in application.needs}
    of_cluster = {*base.own_needs, *other.own_needs}
    needs = tuple(dict.fromkeys((*base.software.needs, *other.software.needs)))
    return replace(
        base,
        applications=tuple(sorted(applications, key=lambda application: application.name)),
        shared_needs=tuple(sorted(claimed & of_cluster)),
        services=(*base.services, *other.services),
        databases=(*base.databases, *other.databases),
        redis=(*base.redis, *other.redis),
        volumes=(*base.volumes, *other.volumes),
        allowed=tuple(sorted({*base.allowed, *other.allowed})),
        software=replace(base.software, needs=needs),
    )


def whole(existing: ClusterSpec, file: ClusterFile) -> ClusterFile:
    """The file as if it described the whole cluster, with the saved parts of the other owners.

    Their services come first, so that a conflict is reported for those of the file.  Raises UsageError with
    the entries that belong to another file.
    """
    if not (existing.applications or file.spec.applications):
        return file
    if problems := list(_taken(existing, file.spec)):
        raise file.error(problems)

    stated = replace(file.spec, databases=_with_ports(existing, file.spec))
    everyone = {CLUSTER, *(application.name for application in existing.applications)}
    others = part(_with_claims(existing, stated), everyone - file.owners)
    if file.has_cluster:
        others = storage.with_place(others, existing.backup.to, "")
        spec = replace(_joined(stated, others), services=(*others.services, *stated.services))
    else:
        spec = _joined(others, stated)
        file = replace(file, stated=frozenset(CLUSTER_OPTIONS))

    staying = tuple(application for application in spec.applications if not application.is_empty)
    spec = storage.with_place(replace(spec, applications=staying), "", spec.backup.to)
    return replace(file, spec=spec)


def _taken(existing: ClusterSpec, stated: ClusterSpec) -> Iterator[Problem]:
    """Only an application without a prefix takes entries over, and only from the cluster's file."""
    for subject, former, later in _moves(existing, stated):
        application = stated.application(later)
        if former == CLUSTER and application and not application.has_prefix:
            continue
        remedy = "Choose another name" if application else "Remove it from this file"
        yield Problem(subject, "", f"belongs to {described(former)}. {remedy}")


def _moves(before: ClusterSpec, after: ClusterSpec) -> list[tuple[str, str, str]]:
    """The subject of each existing entry that gets another owner, with both owners."""
    owners = [(name, before.owner(name), after.owner(name)) for name in after.ids if name in before.ids]
    for volume in after.volumes:
        if before.volume(volume.name):
            owners.append((volume.subject, before.volume_owner(volume.name), after.volume_owner(volume.name)))
    return [(subject, former, later) for subject, former, later in owners if former != later]


def _with_ports(existing: ClusterSpec, stated: ClusterSpec) -> tuple[Database, ...]:
    """Each server needs a port of its own, and applications cannot know which are free."""
    taken = {database.port for database in (*existing.databases, *stated.databases)}
    free = (port for port in count(_FIRST_PORT) if port not in taken)
    databases = []
    for database in stated.databases:
        if stated.owner(database.id) != CLUSTER and database.port == PORT:
            known = existing.database(database.id)
            database = replace(database, port=known.port if known else next(free))
        databases.append(database)
    return tuple(databases)


def during_change(existing: ClusterSpec, wanted: ClusterSpec) -> ClusterSpec:
    """`existing` with the wanted owners.  An application also keeps what it is going to remove."""
    return replace(_with_claims(existing, wanted), allowed=wanted.allowed)


def _with_claims(existing: ClusterSpec, stated: ClusterSpec) -> ClusterSpec:
    ids = set(stated.ids)
    volumes = {volume.name for volume in stated.volumes}
    applications = []
    for name in sorted({entry.name for entry in (*existing.applications, *stated.applications)}):
        old = existing.application(name) or Application(name=name)
        new = stated.application(name) or replace(old, ids=(), volumes=())
        applications.append(
            replace(
                new,
                ids=tuple(sorted({*new.ids, *(set(old.ids) - ids)})),
                volumes=tuple(sorted({*new.volumes, *(set(old.volumes) - volumes)})),
                needs=tuple(sorted({*new.needs, *old.needs})),
            )
        )
    of_cluster: set[Need] = {*existing.own_needs, *stated.own_needs}
    shared = of_cluster.intersection(need for application in applications for need in application.needs)
    return replace(existing, applications=tuple(applications), shared_needs=tuple(sorted(shared)))


def steps(existing: ClusterSpec, wanted: ClusterSpec) -> list[Step]:
    """The steps to new applications, to other owners, and to what they allow."""
    new = [application for application in wanted.applications if not existing.application(application.name)]
    planned = [Step(application.name, "add this application") for application in new]
    for subject, former, later in _moves(existing, wanted):
        planned.append(
            Step(subject, f"move it from {described(former)} to {described(later)}", consent="yes")
        )
    for pair in sorted({*existing.allowed} ^ {*wanted.allowed}):
        target, guest = pair
        action = "allow" if pair in wanted.allowed else "no longer allow"
        planned.append(Step(target, f"{action} {described(guest)} to use it"))
    return planned
