"""Up to version 1.3, a node mounted the volumes with a cache, which allowed SQLite and shared memory.

The phase of volumes replaces those mounts.  This phase comes before it, and moves each volume that needs the
cache to the replicated disk that its file asks for.  If the file asks for none, `up` changes nothing.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from ...core.clusterfile.wanted import Wanted
from ...core.errors import ClusterError, Problem, UsageError, shown
from ...core.files import answers
from ...core.look import Question
from ...core.preview import Step
from ...core.report import listed
from ...core.result import Result
from ...core.services.plan import Goal
from ...core.spec.cluster import ClusterSpec
from ...core.spec.service import Service
from ...core.spec.volume import Volume, users
from ...core.templates import script, text
from ...core.volumes import state
from ...core.volumes.state import States
from ...node.shared.contract import MOUNT_UNIT
from ...node.shared.messages import VolumeState
from ...node.shared.volumes import layout
from .. import loop
from ..facts import volumes as facts
from ..phase import Operation, Phase
from ..replicas.actions import VOLUMES
from ..services import phase as services
from ..session import Session
from ..volumes import disks
from ..volumes import phase as volumes


@dataclass(frozen=True, kw_only=True)
class Mount:
    """What templates/upgrades/cached_mount.sh finds on a node.  The paths are by volume."""

    databases: Mapping[str, str] = field(default_factory=dict)
    mapped: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The mounts and the states of the nodes that answer, by name."""

    mounts: Mapping[str, Mount] = field(default_factory=dict)
    states: States = field(default_factory=dict)


def parse(done: Result) -> Mount:
    lines = [line.split(" ", 2) for line in done.out.splitlines()]
    return Mount(
        databases={words[1]: words[2] for words in lines if words[0] == "sqlite"},
        mapped={words[1]: words[2] for words in lines if words[0] == "mapped"},
    )


def _gather(session: Session) -> Facts:
    states = facts.states(session)
    unit = {layout.MOUNT_UNIT_FILE: (text("volumes/mount.service"), 0o644)}
    if not any(found.files and answers.outdated(found.files, unit) for found in states.values()):
        return Facts()
    question = Question(script("upgrades/cached_mount.sh"), parse)
    nodes = [node for node in session.running() if node.name in states]
    mounts = session.patient().answers(nodes, question)
    if silent := [name for name in states if name not in mounts]:
        raise ClusterError(f"cannot search the volumes on {listed(silent)} for databases. Try again")
    return Facts(mounts=mounts, states=states)


def plan(spec: ClusterSpec, found: Facts, final: ClusterSpec | None) -> list[Operation]:
    """`final`: what the files lead to.  Raises UsageError if a volume needs a disk that they do not state."""
    problems = _problems(spec, found)
    plain = [name for name, own in (state.present(found.states) or {}).items() if not own.disk]
    wanted = [entry for entry in (final or spec).volumes if entry.disk]
    entries = [entry for entry in wanted if entry.name in plain or entry.name in problems]
    # The files of several applications take their turns.  The phase of volumes waits for the last.
    owners = {spec.volume_owner(entry.name) for entry in entries}
    remaining = set(problems).difference(entry.name for entry in entries)
    if remaining and (not owners or owners & {spec.volume_owner(name) for name in remaining}):
        raise UsageError(problems[name] for name in sorted(remaining))

    if final is None or not (entries and plain):
        return []
    return _plan_disks(spec, found.states, final, entries)


def _problems(spec: ClusterSpec, found: Facts) -> dict[str, Problem]:
    """Why each volume needs a disk, by name."""
    present = state.present(found.states) or {}
    databases = {name: path for mount in found.mounts.values() for name, path in mount.databases.items()}
    mapped = {name: path for mount in found.mounts.values() for name, path in mount.mapped.items()}
    problems = {}
    for volume in spec.volumes:
        own = present.get(volume.name, VolumeState())
        if own.disk:
            continue
        if path := databases.get(volume.name):
            problems[volume.name] = Problem(volume.subject, "disk", own.sqlite_problem(path))
        elif path := mapped.get(volume.name):
            cause = f"a program has {shown(path)} as shared memory, which needs a replicated disk"
            problems[volume.name] = Problem(volume.subject, "disk", f"{cause}. {own.disk_advice()}")
    return problems


def _plan_disks(
    spec: ClusterSpec, states: States, final: ClusterSpec, entries: Sequence[Volume]
) -> list[Operation]:
    """The services of a disk must be on one node before it exists.  Their other changes come later."""
    moved = {}
    for entry in entries:
        for service in users(entry.name, spec.services):
            placed = _placed(service, final.service(service.id) or service, spec)
            if placed != service:
                moved[service.id] = placed

    def predict(before: ClusterSpec) -> ClusterSpec:
        return replace(before, services=tuple(moved.get(service.id, service) for service in before.services))

    def move(session: Session) -> None:
        loop.take(session, services.phase(Goal(services=list(moved.values()))))

    moves = [Step(name, "run it only on the node of its disk", effect="restart") for name in moved]
    # Version 1.1 had no disks.
    lacking = [
        name for name, found in states.items() if found.files and layout.DISK_UNIT_FILE not in found.files
    ]
    units = [Step(name, "prepare it for replicated disks") for name in lacking]
    return [
        Operation(units, partial(_install_disk_unit, nodes=lacking)),
        Operation(moves, move, predict=predict),
        *disks.plan(predict(spec), states, entries),
    ]


def _placed(saved: Service, wanted: Service, spec: ClusterSpec) -> Service:
    beside = tuple(name for name in wanted.beside if spec.service(name))
    return replace(saved, copies=wanted.copies, beside=beside)


def _install_disk_unit(session: Session, nodes: Sequence[str]) -> None:
    wanted = {layout.DISK_UNIT_FILE: (text("volumes/disk.service"), 0o644)}
    VOLUMES.call_on(session, nodes, "configure", wanted=wanted, stop=[], start=[MOUNT_UNIT])


def phase(wanted: Wanted) -> Phase[Facts]:
    converting = Phase(questions=volumes.questions, gather=_gather, plan=partial(plan, final=wanted.final))
    return replace(converting, forecast=converting.operations)
