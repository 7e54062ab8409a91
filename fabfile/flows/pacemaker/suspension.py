"""Stop services for a part of a command."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

from ...core.services import suspension
from ...core.team import lock
from ...effects import keys
from ..session import Session
from . import configuration, member, settling


@contextmanager
def suspended(session: Session, ids: Sequence[str]) -> Iterator[None]:
    """Stop services for a block, and let those run again that were supposed to.

    If this process is killed or cut off, a node starts them.  So the block must be safe to abandon.
    """
    if not ids:
        yield
        return
    mark = keys.mark()
    seconds = settling.seconds_for(session.spec.services)
    try:
        with session.report.step(f"stop {', '.join(ids)}"):
            member.run(session, session.running(), suspension.guard_script(mark, lock.FOLDER))
            suspend = partial(suspension.suspend, ids=ids, mark=mark)
            configuration.change(session, suspend, stopped=ids, seconds=seconds)
        yield
    finally:
        with session.report.step(f"start {', '.join(ids)}"):
            configuration.change(session, partial(suspension.resume, ids=ids), seconds=seconds)
