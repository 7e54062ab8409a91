"""The phase that removes the nodes which a file or `--size` lacks."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from ...core.clusterfile.plan import RemoveNode, node_removals
from ...core.preview import Step, of_kind
from ...effects import changes
from ..phase import Phase, edit
from ..session import Session
from . import remove


def apply(session: Session, steps: Sequence[Step]) -> None:
    for step in of_kind(steps, RemoveNode):
        remove.remove(session, step.index)


def rehearse(session: Session, steps: Sequence[Step]) -> None:
    """Raise the refusals of the first removal, and end the dry run."""
    with changes.unannounced():
        apply(session, steps)


def phase(leaving: Sequence[int], *, is_first: bool) -> Phase[None]:
    """`is_first`: no phase before it changes services or machines, so a dry run can check the removal."""
    removal = edit(partial(node_removals, leaving=leaving), apply)
    return replace(removal, rehearse=rehearse) if is_first else removal
