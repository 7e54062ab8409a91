"""The phases that remove the nodes which a file or `--size` lacks."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from ...core.clusterfile.wanted import Wanted
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import node_name
from ...effects import changes
from ..phase import UNSTATED, Operation, Phase, edit
from ..session import Session
from . import remove


def plan(spec: ClusterSpec, leaving: Sequence[int]) -> list[Operation]:
    operations = []
    for index in leaving:
        if index in spec.indexes:
            end = f"release {spec.hosts[index]}" if spec.hosts else "terminate its machine"
            step = Step(node_name(index), f"move its services away, and {end}", effect="delete")
            operations.append(Operation([step], partial(remove.remove, index=index)))
    return operations


def before_repairs(wanted: Wanted) -> Phase[None]:
    """Unless services have to leave them first, nodes go before anything is spent on their repair."""
    if wanted.services is not None:
        return UNSTATED
    return edit(lambda spec: [_checked(removal) for removal in plan(spec, wanted.leaving)])


def after_services(wanted: Wanted) -> Phase[None]:
    return UNSTATED if wanted.services is None else edit(partial(plan, leaving=wanted.leaving))


def _checked(removal: Operation) -> Operation:
    """A removal that raises its refusals in a dry run, and ends that."""

    def rehearse(session: Session) -> None:
        with changes.unannounced():
            removal.run(session)

    return replace(removal, rehearse=rehearse)
