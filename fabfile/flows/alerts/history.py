"""Record in the timeline who ran which command."""

import json
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial

from ...core.alerts import commands
from ...core.errors import ClusterError, UsageError
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.templates import script
from ...effects import changes, host, keys
from ...effects.ssh.fan_out import until_one_succeeds
from ..session import Session
from ..turn import Overtaken

_TIMEOUT = 3.0  # seconds that a command waits at most, if its nodes do not respond


@contextmanager
def recording(session: Session, task: str) -> Iterator[None]:
    """Record a command when the block ends, unless it was refused or interrupted.

    The entry has the steps that the command has announced, without what the user has typed, which may contain
    secrets.  An `up` that found nothing to do has none.
    """
    record = partial(_record, session, task, time.monotonic(), session.spec)
    with changes.journal() as steps:
        steps += session.turn.earlier_steps
        try:
            yield
        except Overtaken:
            session.turn.earlier_steps = steps
            raise
        except UsageError:
            if steps and task == "up":  # only the nodes found the problem, after other steps
                record(steps, failed=True)
            raise
        except ClusterError:
            record(steps, failed=True)
            raise
    if steps or task != "up":
        record(steps, failed=False)


def note(session: Session, task: str, details: Sequence[str]) -> None:
    """Give each detail of a running command an entry of its own, since the command's entry is cut short."""
    record: commands.Record = {"kind": "command", "subject": task, "user": host.operator(), "age": 0}
    if details:
        _send(session, lambda: [record | {"detail": detail} for detail in details])


def _record(
    session: Session, task: str, started: float, before: ClusterSpec, steps: Sequence[Step], *, failed: bool
) -> None:
    def records() -> list[commands.Record]:
        user = host.operator()
        command = commands.command(
            task, user, time.monotonic() - started, list(dict.fromkeys(steps)), failed=failed
        )
        return [command, *commands.deployments(before, session.spec, user)]

    _send(session, records)


def _send(session: Session, records: Callable[[], Sequence[commands.Record]]) -> None:
    """One node passes the events on to the others.  No failure of this is one of the command.

    `records` is called for each attempt, since they contain their age.
    """
    if changes.active():
        return
    with suppress(ClusterError, OSError):
        nodes = _candidates(session)
        if not nodes:
            return
        mark = keys.mark()[:12]

        def send(node: Node) -> None:
            # With the same ids on every node, in case two of them succeed.
            lines = [json.dumps({"id": f"{mark}{index}", **record}) for index, record in enumerate(records())]
            stdin = "\n".join(lines).encode()
            session.remote.sudo(node, script("alerts/record.sh"), stdin=stdin, timeout=_TIMEOUT)

        until_one_succeeds(nodes, send, timeout=_TIMEOUT)


def _candidates(session: Session) -> list[Node]:
    """The running nodes that Puppet has set up; first the one that the command has just worked with."""
    certified = session.store.state().certified
    if not certified or session.key_problem():
        return []
    nodes = [node for node in session.members() if node.running and node.id in certified]
    return sorted(nodes, key=lambda node: node.name != session.known.member)
