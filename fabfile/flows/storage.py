"""All kinds of state together, for the status and the commands that take nodes away or bring them back."""

from collections.abc import Sequence
from typing import Final

from ..core.backups.places import Entry
from ..core.errors import UsageError
from ..core.pacemaker.views import ServiceView
from ..core.preview import Step
from ..core.services import image_volumes
from ..core.spec.cluster import ClusterSpec
from ..core.spec.node import Node
from ..effects import changes
from .data.kind import DataFolders
from .facts import pacemaker
from .pacemaker import configuration, standby
from .postgresql.kind import Databases
from .redis.kind import RedisServers
from .replicas.kind import Condition, Kind
from .session import Session
from .volumes.kind import Volumes

# In the order in which they start.
KINDS: Final[Sequence[Kind]] = (Databases(), Volumes(), RedisServers(), DataFolders())


def entries(spec: ClusterSpec) -> list[Entry]:
    """All databases, volumes, Redis and data folders of a specification."""
    return [entry for kind in KINDS for entry in kind.entries(spec)]


def condition(session: Session) -> Condition:
    """That of all kinds; empty for a cluster without running nodes."""
    if session.key_problem() or not any(node.running for node in session.members()):
        return Condition()
    questions = [question for kind in KINDS for question in kind.status_questions(session.spec)]
    if questions:
        session.patient().ask(pacemaker.responsive(session), *questions)

    parts = [kind.condition(session) for kind in KINDS]
    problems = [text for part in parts for text in part.problems]
    return Condition(
        views=[view for part in parts for view in part.views],
        # Several nodes may report the same one.
        problems=list(dict.fromkeys(problems)),
        warnings=[text for part in parts for text in part.warnings],
    )


def loss(session: Session, node: Node, *, for_good: bool = False, keeps_disk: bool = False) -> str:
    """Why data would be lost, or could not be written to, without that node; empty: none would.

    `for_good`: the cluster then has a node less.  `keeps_disk`: the node returns with its files.
    """
    name = session.spec.name
    for kind in KINDS:
        if problem := kind.loss(session, node, for_good=for_good):
            return problem
        data = kind.only_replica(session, node)
        if data and not keeps_disk:
            return (
                f"{node.name} has the only replica of {data}. To keep the data, replace all machines:"
                f" fab down {name} up {name}"
            )
    return ""


def wait(session: Session) -> None:
    """Wait until the replicas that also run in standby are current; not in a dry run."""
    if not changes.active():
        for kind in KINDS:
            kind.wait(session)


def hand_over(session: Session, node: Node) -> None:
    """Move the remaining primaries off a node whose services have left."""
    for kind in KINDS:
        kind.hand_over(session, node)


def switch_standby(session: Session, index: int, *, on: bool) -> list[ServiceView]:
    """Like standby.switch().  A node goes into standby once no replica is behind, and keeps no primary."""
    node = session.node(index)
    if on:
        wait(session)
    views = standby.switch(session, index, on=on)
    if on:
        hand_over(session, node)
    return views


def saving_steps(session: Session, kinds: Sequence[Kind]) -> list[Step]:
    """The steps of save().  Raises UsageError with all data that cannot be saved."""
    problems = [problem for kind in kinds for problem in kind.saving_problems(session)]
    problems += image_volumes.saving_problems(session.spec)
    if problems:
        raise UsageError(problems)
    return [step for kind in kinds for step in kind.saving_steps(session)]


def save(session: Session, kinds: Sequence[Kind]) -> None:
    """Stop the services that write, and save all data for `up`, which also starts the services again."""
    writers = {service_id for kind in kinds for service_id in kind.writers(session)}
    if writers:
        writers.intersection_update(pacemaker.services(session, session.running()))
    if writers:
        with session.report.step(f"stop {', '.join(sorted(writers))}"):
            configuration.remove(session, sorted(writers))

    for kind in reversed(kinds):
        # A node may have failed meanwhile, and save() leaves out what no node can deliver.
        if problems := kind.saving_problems(session):
            raise UsageError(problems)
        kind.save(session)
