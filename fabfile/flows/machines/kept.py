"""The data of services whose nodes end: saved on this host, and restored by `up`."""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from ...core.errors import ClusterError, NodeError, Problem, UsageError, named
from ...core.look import Question
from ...core.spec.node import Node
from ...core.spec.service import Service
from ...core.templates import script
from ...effects.files import archive
from ...effects.files.saved import damage
from ...effects.files.text import writing
from ..facts import pacemaker
from ..pacemaker import configuration
from ..session import Session

_PIECE = 1 << 20  # bytes


def path(session: Session, service: Service) -> Path:
    """The file with the saved data of a service."""
    return session.store.secret_path(f"data-{service.id}.tar.gz")


def _on(session: Session, nodes: Sequence[Node]) -> list[Service]:
    """The services that have their data on those nodes."""
    indexes = {node.index for node in nodes}
    return [each for each in session.spec.services if each.data and each.on in indexes]


def save(session: Session, nodes: Sequence[Node]) -> None:
    """Stop the services that have data on those nodes, and save the data here.

    `up` starts them again, also after an interruption.  Data that `up` has not restored yet stay as they are.
    """
    found = _on(session, nodes)
    if not found:
        return
    ids = [each.id for each in found]
    with session.report.step(f"save the data of {', '.join(ids)}"):
        present = pacemaker.services(session, session.running())
        if there := [id for id in ids if id in present]:
            configuration.remove(session, there)
        for service in found:
            if not path(session, service).exists():
                _fetch(session, next(node for node in nodes if node.index == service.on), service)


def _fetch(session: Session, node: Node, service: Service) -> None:
    """Save the data.  Their file gets its name only after a check, since its existence allows deletion."""
    saved = path(session, service)
    name = f"{saved.name}.part"

    def receive(read: Callable[[int], bytes]) -> None:
        pieces = iter(lambda: read(_PIECE), b"")
        session.store.save_secret(name, lambda target: target.writelines(pieces))

    try:
        session.remote.receive(node, script("services/keep.sh", path=service.data), receive, sudo=True)
        received = session.store.secret_path(name)
        if why := damage(received):
            problem = f"the data of {service.id} arrived damaged ({why}). Run the same command again"
            raise NodeError(node.name, problem)
        with writing(saved):
            received.replace(saved)
    finally:
        session.store.forget_secret(name)


def restore(session: Session) -> list[str]:
    """Put saved data back, before their services start.  Returns the changes."""
    changed = []
    for service in session.spec.services:
        saved = path(session, service)
        if not (service.data and saved.exists()):
            continue
        node = next(each for each in session.running() if each.index == service.on)
        with session.report.step(f"restore the data of {service.id} on {node.name}"):
            put = script("sh/folder.sh", "services/bring-back.sh", path=service.data)
            session.remote.sudo(
                node, put, stdin=partial(archive.send, [saved], progress=lambda percent: None)
            )
        session.store.forget_secret(saved.name)
        changed.append(f"restored the data of {service.id}")
    return changed


def require(session: Session, nodes: Sequence[Node]) -> None:
    """Raise UsageError with the services whose data cannot be saved; warn of parts that are left out."""
    services = _on(session, nodes)
    holders = [node for node in nodes if any(service.on == node.index for service in services)]
    if services:
        session.ask([node for node in holders if node.running], *map(_left_out, services))

    problems = []
    for node in holders:
        for service in _on(session, [node]):
            if obstacle := _obstacle(session, node, service):
                text = (
                    f"its data ({service.data}) would be lost, since {obstacle}; or, to delete them: fab"
                    f" cluster.nodes.terminate {session.spec.name} --index={service.on}"
                    f" {named('delete_data')}"
                )
                problems.append(Problem(service.id, "delete_data", text))
    if problems:
        raise UsageError(problems)


def _left_out(service: Service) -> Question[list[str]]:
    """The parts of its data that are not saved, as sentences; it fails if nothing can be saved."""
    return Question(script("services/data-folder.sh", path=service.data), lambda done: done.out.splitlines())


def _obstacle(session: Session, node: Node, service: Service) -> str:
    """Why the data of a service cannot be saved, and the next step; empty if they can."""
    saved = path(session, service)
    if saved.exists():
        why = damage(saved)
        return why and f"{saved} is damaged ({why}). Move that file away"
    if not node.running:
        return f"{node.name} does not run. Switch it on first"
    answer = session.ask([node], _left_out(service))[node.name]
    if isinstance(answer, ClusterError):
        return f"they cannot be read ({answer}). Correct that first"
    for line in answer:
        session.report.warn(f"{service.id}: on {node.name}, {line}")
    return ""
