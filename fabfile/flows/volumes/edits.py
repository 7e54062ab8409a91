"""The phases for the volumes of a file: other backups before its services, removals after them."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from rich.filesize import decimal

from ...core.errors import ClusterError
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.volume import Volume
from ...core.volumes import state
from ...core.volumes.state import States
from ..facts import places
from ..facts import volumes as facts
from ..phase import UNSTATED, Operation, Phase, edit
from ..replicas.actions import VOLUMES
from ..replicas.archives import Archive
from ..session import Session
from . import backups, replicas


def changes(entries: Sequence[Volume] | None) -> Phase[None]:
    return UNSTATED if entries is None else edit(partial(plan_changes, entries=entries))


def plan_changes(spec: ClusterSpec, entries: Sequence[Volume]) -> list[Operation]:
    operations = []
    for entry in entries:
        entry = replace(entry, backup=spec.writable(entry.backup))
        known = spec.volume(entry.name)
        if known is None or known.backup == entry.backup:
            continue
        step = Step(entry.subject, f"back it up regularly to {entry.backup}")
        if not entry.backup:
            step = Step(entry.subject, f"no longer back it up to {known.backup}", consent="yes")
        operations.append(Operation([step], partial(backups.move, name=entry.name, place=entry.backup)))
    return operations


def removals(entries: Sequence[Volume] | None) -> Phase[Any]:
    if entries is None:
        return UNSTATED
    staying = {entry.name for entry in entries}

    def gather(session: Session) -> States:
        has_leaving = any(volume.name not in staying for volume in session.spec.volumes)
        return facts.states(session) if has_leaving and not session.unused else {}

    phase = Phase(gather=gather, plan=partial(plan_removals, entries=entries))
    return replace(phase, forecast=phase.operations)


def plan_removals(spec: ClusterSpec, states: States, entries: Sequence[Volume]) -> list[Operation]:
    staying = {entry.name for entry in entries}
    advice = _renaming_advice(spec, entries)
    return [_removal(volume, states, advice) for volume in spec.volumes if volume.name not in staying]


def _renaming_advice(spec: ClusterSpec, entries: Sequence[Volume]) -> list[str]:
    """How to keep the files of a volume that leaves, if a new one may be meant as its new name."""
    new = [entry.name for entry in entries if not entry.created]
    if not new:
        return []
    return [
        f"{listed(new)} will start without them. To keep the files, first apply the file with both volumes"
        f" mounted in one service, and copy them: fab service.run {spec.name} ID 'cp -a OLD_PATH/. NEW_PATH'"
    ]


def _removal(volume: Volume, states: States, advice: Sequence[str]) -> Operation:
    present = (state.present(states) or {}).get(volume.name)
    size = decimal(present.size) if present and present.size is not None else "size unknown"
    step = Step(
        volume.subject,
        "delete its files on all nodes",
        (size, *advice),
        effect="delete",
        consent="delete_data",
    )
    return Operation([step], partial(_remove, volume=volume))


def _remove(session: Session, volume: Volume) -> None:
    """Its backups stay."""
    spec = session.spec
    rest = tuple(other for other in spec.volumes if other.name != volume.name)
    states = facts.states(session)
    if not rest and (silent := [name for name in spec.node_names if name not in states]):
        raise ClusterError(f"the last volume cannot be deleted without {listed(silent)}: fab up {spec.name}")

    with session.report.step(f"delete the {volume.subject}"):
        if rest:
            VOLUMES.call(session, replicas.working_node(session), "delete", volume=volume.name)
        else:
            VOLUMES.call_on(session, spec.node_names, "uninstall")
    Archive("volume", volume.name).delete(session)
    session.save_spec(replace(spec, volumes=rest))
    session.store.forget_secret(places.key_file(volume.repository))
