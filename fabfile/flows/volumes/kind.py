"""Volumes as a kind of state."""

from dataclasses import replace
from typing import Any

from ...core.backups.places import Entry
from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem
from ...core.look import Question
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.volume import users
from ...core.volumes import state
from ..facts import volumes as facts
from ..loop import Loop
from ..phase import Phase
from ..replicas.archives import Archive
from ..replicas.kind import Added, Condition, Kind, unprotected
from ..session import Session
from . import backups, disks, edits, keeping, phase, remount, replicas, storage


class Volumes(Kind):
    def before_services(self, wanted: Wanted, added: Added) -> list[Phase[Any]]:
        return [
            storage.check(wanted.volumes),
            edits.changes(wanted.volumes),
            phase.PHASE,
            phase.LOCKS,
            remount.PHASE,
            disks.changes(wanted.volumes),
        ]

    def after_services(self, wanted: Wanted) -> list[Phase[Any]]:
        return [edits.removals(wanted.volumes)]

    def status_questions(self, spec: ClusterSpec) -> list[Question[Any]]:
        return [state.question()] if spec.volumes else []

    def condition(self, session: Session) -> Condition:
        spec = session.spec
        if not spec.volumes:
            return Condition()
        states = facts.states(session)
        problems = [text for of_node in states.values() for text in of_node.problems]
        problems += state.misnumbered(spec.name, states)
        problems += state.full_disks(states)
        problems += state.settling_files(states) + state.settling_disks(states)
        warnings = unprotected(spec, [f"the {volume.subject}" for volume in spec.volumes])
        warnings += state.warnings(spec, states)
        return Condition(state.views(spec, states), problems, warnings)

    def loss(self, session: Session, node: Node, *, for_good: bool) -> str:
        if for_good and (problems := state.remount_problems(facts.states(session))):
            return problems[0]
        return replicas.loss(session, node) if len(session.spec.holders) > 1 else ""

    def only_replica(self, session: Session, node: Node) -> str:
        return "the volumes" if session.spec.volumes and session.spec.holders == (node.index,) else ""

    def restart(self, session: Session, node: Node) -> None:
        replicas.restart(session, node)

    def wait(self, session: Session) -> None:
        replicas.wait(session)

    def before_joining(self, session: Session) -> list[Phase[Any]]:
        has_files = any(volume.created for volume in session.spec.volumes)
        return list(phase.BEFORE_JOINING) if has_files else []

    def replace_replicas(self, session: Session) -> None:
        Loop(session, [phase.PHASE]).take_once()

    def saving_problems(self, session: Session) -> list[Problem]:
        return keeping.problems(session)

    def saving_steps(self, session: Session) -> list[Step]:
        return [keeping.step(session, volume) for volume in keeping.present(session)]

    def writers(self, session: Session) -> set[str]:
        services = session.spec.services
        return {user.id for volume in keeping.present(session) for user in users(volume.name, services)}

    def save(self, session: Session) -> None:
        for volume in keeping.present(session):
            keeping.save(session, volume)

    def give_up(self, session: Session) -> None:
        for volume in session.spec.volumes:
            if not (volume.backup or Archive("volume", volume.name).exists(session)):
                backups.save(session, replace(volume, created=False))

    def entries(self, spec: ClusterSpec) -> list[Entry]:
        return [backups.entry(volume) for volume in spec.volumes]
