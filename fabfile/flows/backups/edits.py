"""The phase for the places of a file: the nodes can use each, and it has no backups of another cluster.

It comes before any data are created, since those may have to come from the backups.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ...core.backups.places import SECRETS, Access, in_use
from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem, UsageError, named
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.backup import Backup
from ...core.spec.cluster import ClusterSpec
from ...effects import changes
from ..data.backups import forget_others
from ..facts import pacemaker
from ..facts import places as facts
from ..phase import UNSTATED, Operation, Phase
from ..replicas import places, snapshots
from ..replicas.actions import BACKUPS
from ..session import Session
from ..storage import entries
from . import restore, secrets, survey

_LONGEST_DEFAULT = 35  # days for which a backup is kept without `keep`


def phase(wanted: Wanted) -> Phase[Any]:
    """The facts are the stored access to each place."""
    if wanted.final is None:
        return UNSTATED

    def gather(session: Session) -> dict[str, Access]:
        return {place: facts.access(session, place) for place in wanted.access}

    made = Phase(gather=gather, plan=partial(plan, wanted=wanted), runs_once=True)
    return replace(made, forecast=made.operations)


def plan(spec: ClusterSpec, stored: Mapping[str, Access], wanted: Wanted) -> list[Operation]:
    final = wanted.final
    assert final
    new = [place for place in wanted.access if place not in in_use(spec)]
    operations = []
    for place, access in wanted.access.items():
        if place not in new and access != stored[place]:
            part = "access key" if access.key != stored[place].key else "certificate authority"
            details = (f"from {_key_source(final.backup)}",) if part == "access key" else ()
            step = Step(place, f"try the new {part}, and then use it", details, consent="terminal")
            operations.append(Operation([step], partial(_replace_access, wanted=wanted, place=place)))

    steps = [Step(place, "check this backup repository") for place in new]
    operations.append(Operation(steps, partial(_check, wanted=wanted, new=new)))
    if wanted.restore:
        begin = partial(restore.begin, wanted=wanted)
        predict = partial(restore.predicted, wanted=wanted)
        steps = restore.steps(final, wanted.restore)
        # The later repairs depend on the secrets in the backups.
        operations.append(Operation(steps, begin, rehearse=lambda _: changes.begin(), predict=predict))

    backup = final.backup
    if replace(spec.backup, access_key=backup.access_key, secret_key=backup.secret_key) != backup:
        step = _step(spec, final)
        if wanted.restore and wanted.restore.drill:
            step = Step(spec.name, "make no backups of its own")
        operations.append(Operation([step], partial(_save, backup=backup)))
    elif backup != spec.backup:
        step = Step(spec.name, f"take the access key for its backups from {_key_source(backup)}")
        operations.append(Operation([step], partial(_save_names, backup=backup)))
    return operations


def _key_source(backup: Backup) -> str:
    return " and ".join(backup.key_variables.values() or ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"])


def _save_names(session: Session, backup: Backup) -> None:
    session.save_spec(replace(session.spec, backup=backup))


def _step(spec: ClusterSpec, final: ClusterSpec) -> Step:
    backup = final.backup
    if not backup.to:
        return Step(
            spec.name,
            f"no longer back up its secrets, Redis and data folders to {spec.backup.to}",
            consent="yes",
        )
    details = [f"encrypted with {backup.key}, with its secrets and certificates"]
    if not backup.key:
        details = ["without a key: not encrypted, and secrets and certificates are left out"]
    for entry in entries(final):
        if entry.place != backup.to:
            details.append(f"{entry.subject} keeps its own repository")
    if backup.every:
        details.append(f"volumes, data folders and Redis are backed up every {backup.every}")
    if backup.keep:
        details.append(f"backups are deleted after {backup.keep}")
    expires = backup.to == spec.backup.to and _may_expire_sooner(spec.backup, backup)
    return Step(spec.name, f"keep its backups in {backup.to}", tuple(details), "delete" if expires else "")


def _may_expire_sooner(before: Backup, after: Backup) -> bool:
    """Whether a change of `keep` deletes backups.  Without it, some last a day and some five weeks."""
    if after.days == before.days:
        return False
    return after.days < (before.days or _LONGEST_DEFAULT)


def _connect(session: Session, wanted: Wanted, place: str) -> None:
    assert wanted.final
    # An access key may be limited to the folders of the repositories.
    names = [entry.repository for entry in entries(wanted.final) if entry.place == place]
    writes = not wanted.restore and bool(session.spec.writable(place))
    with session.report.step(f"try {place}"):
        if place == wanted.final.backup.to:
            places.connect(session, place, wanted.access[place], min(names, default=SECRETS), writes=writes)
        else:
            places.connect_entries(session, place, wanted.access[place], names, writes=writes)


def _replace_access(session: Session, wanted: Wanted, place: str) -> None:
    try:
        _connect(session, wanted, place)
    except UsageError as error:
        if place == session.spec.backup.to:
            raise
        # Entries may have places with different keys, and the environment has only one.
        session.report.warn(f"{error}. The repository keeps its former access key")


def _check(session: Session, wanted: Wanted, new: Sequence[str]) -> None:
    """Raise UsageError unless the nodes can use these places, and this cluster may."""
    final = wanted.final
    assert final
    for place in new:
        _connect(session, wanted, place)
    if final.backup.to:
        BACKUPS.call_on(session, _nodes(session), "install_restic")
    if wanted.restore:
        return

    remedy = (
        f"To restore this cluster from them, add {named('restore')}. To start empty, choose another"
        " repository"
    )
    if survey.has_data(session.spec):
        # A database or a volume checks its own place, and names the command that restores it alone.
        new = [place for place in new if place == final.backup.to]
        remedy = "Choose another repository"
    problems = []
    for entry, writer in survey.writers(session, final, new).items():
        if writer != session.spec.id:
            whose = f"the cluster {writer}" if writer else "an unknown cluster"
            text = f"{entry.place} has the backups of {whose}. {remedy}"
            if entry.place == final.backup.to:
                problems.append(Problem("", "backup", text))
            else:
                alone = f"{entry.command.format(name=final.name)} --source={entry.place}"
                problems.append(Problem(entry.subject, "backup", f"{text}. To restore only this: {alone}"))
    if problems:
        raise UsageError(problems)


def _save(session: Session, backup: Backup) -> None:
    """Save the key `backup`, once its place works."""
    if session.spec.writable(backup.to):
        with session.report.step(f"prepare {backup.to}"):
            _create_repository(session, backup.to)
    else:
        BACKUPS.call_on(session, _nodes(session), "uninstall")
    forget_others(session)
    session.save_spec(replace(session.spec, backup=backup))
    if secrets.is_due(session):
        secrets.back_up(session)


def _create_repository(session: Session, place: str) -> None:
    """Create the repository of the secrets, and make sure that all nodes see the same one."""
    nodes = _nodes(session)
    BACKUPS.call_on(session, nodes, "install_restic")
    writer = snapshots.writer(session, secrets.entry(place))
    if writer not in (None, session.spec.id):
        text = f"{place} has the backups of the cluster {writer}. Choose another repository"
        raise UsageError(Problem("", "backup", text))

    repository = facts.repository(session, place, SECRETS)
    snapshots.call(session, "create", repository)
    seen = BACKUPS.call_on(session, nodes, "identity", repository=repository)
    if differing := [node for node in nodes if seen[node] != seen[nodes[0]]]:
        text = (
            f"{place} on {listed(differing)} is not the same folder as on {nodes[0]}. Mount a folder of a"
            " file server on all nodes, or use s3://BUCKET/FOLDER"
        )
        raise UsageError(Problem("", "backup", text))


def _nodes(session: Session) -> list[str]:
    return [node.name for node in pacemaker.responsive(session)]
