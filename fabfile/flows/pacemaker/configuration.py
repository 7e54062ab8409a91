"""Changes of the cluster's configuration: edited here, applied as one patch on a member."""

import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Collection, Sequence
from functools import partial

from ...core.errors import ClusterError
from ...core.pacemaker.edit import Edit
from ...core.pacemaker.formation import REACHED, TIMEOUT, WAITING, configure_script, until_script
from ...core.pacemaker.status import ClusterStatus, parse_status
from ...core.services import change as services
from ...core.services import suspension
from ...core.services.attempts import is_inactive, is_starting
from ...effects import keys
from ..facts import pacemaker
from ..session import Session
from . import member

# Seconds in which everything stops.
_STOP_TIMEOUT = 300
# The number of attempts if others change the same part.
_TRIES = 10
# Seconds after which a member counts as lost.  Each script waits for two seconds at most.
_SILENCE = 60


def change(
    session: Session,
    edit: Edit,
    *,
    running: Collection[str] = (),
    stopped: Collection[str] = (),
    seconds: float = TIMEOUT,
    watch: Callable[[ClusterStatus], bool] = lambda status: False,
) -> ClusterStatus:
    """Edit the cluster's configuration, and wait until the cluster has applied it.

    The wait is that of wait_for_services(); `seconds=0`: do not wait.  The change is applied completely or
    not at all.  Raises ClusterError.
    """
    script_for = partial(configure_script, running=running, stopped=stopped, seconds=seconds)
    output = _patch(session, edit, script_for)
    return wait_for_services(
        session, running=running, stopped=stopped, seconds=seconds, watch=watch, output=output
    )


def drop_services(session: Session, ids: Collection[str], *, seconds: float = TIMEOUT) -> ClusterStatus:
    """Remove stopped services with all that refers to them, and wait like settle()."""
    script_for = partial(configure_script, about=ids, seconds=seconds)
    output = _patch(session, partial(services.drop, ids=ids), script_for)
    return settle(session, ids, seconds=seconds, output=output)


def _patch(session: Session, edit: Edit, script_for: Callable[[str], str]) -> str:
    """Apply an edit with the script for a mark.  Returns the output of the script's wait."""
    nodes = session.running()
    for _ in range(_TRIES):
        before = pacemaker.cib(session, nodes).strip()
        after = ET.fromstring(before)
        edit(after)

        mark = keys.mark()
        versions = f"{before}\n{mark}\n{ET.tostring(after, encoding='unicode')}\n"
        answer = member.run(session, nodes, script_for(mark), stdin=versions.encode(), silence=_SILENCE)
        outcome, _, output = answer.partition("\n")
        if outcome == "changed":
            return output
    raise ClusterError(
        f"other commands keep changing the configuration of {session.spec.name!r}. Run the same command again"
    )


def remove(session: Session, ids: Sequence[str], between: Callable[[], object] = lambda: None) -> None:
    """Stop services or databases, call `between`, then remove them with all that refers to them.

    After an interruption, the status and an alert say that they are stopped, and `up` starts them.
    """
    change(session, partial(suspension.suspend, ids=ids), stopped=ids, seconds=_STOP_TIMEOUT)
    between()
    drop_services(session, ids)


def wait_for_services(
    session: Session,
    *,
    running: Collection[str] = (),
    stopped: Collection[str] = (),
    seconds: float = TIMEOUT,
    watch: Callable[[ClusterStatus], bool] = lambda status: False,
    output: str = "",
) -> ClusterStatus:
    """The status once those services run and the others have stopped, or once the cluster has settled.

    Without any: once it has settled.  `watch` gets the status every other second, and returns whether to stop
    waiting.  Then, or after that many `seconds`, the current status is returned.  `output`: the latest output
    of a script, if there is any.
    """
    script = until_script(running=running, stopped=stopped)
    deadline = time.monotonic() + seconds
    while True:
        outcome, status = _outcome(output or _run(session, script))
        # The script takes a long start for a finished one; the status does not.  And after a cleanup,
        # Pacemaker may forget a service between the two, until it has probed it again.
        is_premature = outcome == REACHED and any(
            is_starting(status, name) or is_inactive(status, name) for name in running
        )
        is_waiting = outcome == WAITING or is_premature
        if not is_waiting or time.monotonic() >= deadline or watch(status):
            return status
        output = ""
        if is_premature:
            _run(session, until_script(about=running))


def settle(
    session: Session,
    ids: Collection[str],
    *,
    seconds: float,
    watch: Callable[[ClusterStatus], bool] = lambda status: False,
    output: str = "",
) -> ClusterStatus:
    """The status once the cluster has settled, apart from slow starts and stops of other services.

    Otherwise like wait_for_services().
    """
    deadline = time.monotonic() + seconds
    while True:
        outcome, status = _outcome(output or _run(session, until_script(about=ids)))
        if outcome != WAITING or time.monotonic() >= deadline or watch(status):
            return status
        output = ""


def _run(session: Session, script: str) -> str:
    return member.run(session, session.running(), script, silence=_SILENCE)


def _outcome(output: str) -> tuple[str, ClusterStatus]:
    outcome, _, xml = output.partition("\n")
    return outcome, parse_status(xml)
