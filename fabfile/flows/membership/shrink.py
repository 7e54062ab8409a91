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


def plan(spec: ClusterSpec, leaving: Sequence[int], *, rehearses: bool = False) -> list[Operation]:
    """`rehearses`: whether a dry run checks the first removal, and ends there."""
    operations = []
    for index in leaving:
        if index in spec.indexes:
            end = f"release {spec.hosts[index]}" if spec.hosts else "terminate its machine"
            step = Step(node_name(index), f"move its services away, and {end}", effect="delete")
            operation = Operation([step], partial(_remove, index=index))
            if rehearses:
                operation = replace(operation, rehearse=partial(_rehearse, index=index))
            operations.append(operation)
    return operations


def before_repairs(wanted: Wanted) -> Phase[None]:
    """Unless services have to leave them first, nodes go before anything is spent on their repair."""
    if wanted.services is not None:
        return UNSTATED
    return edit(partial(plan, leaving=wanted.leaving, rehearses=True))


def after_services(wanted: Wanted) -> Phase[None]:
    return UNSTATED if wanted.services is None else edit(partial(plan, leaving=wanted.leaving))


def _remove(session: Session, index: int) -> None:
    remove.require_dispensable(session, index)
    remove.take_out(session, index)


def _rehearse(session: Session, index: int) -> None:
    remove.require_dispensable(session, index)
    changes.begin()  # the repairs depend on the nodes that remain
