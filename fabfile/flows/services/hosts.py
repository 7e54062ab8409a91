"""Nodes that can run a service: each is checked for the program, user and folder before a change."""

from collections.abc import Mapping, Sequence
from typing import Any

from ...core.errors import ClusterError, NodeFailures, Problem, UsageError
from ...core.look import Question
from ...core.services import requirements
from ...core.services.requirements import lack
from ...core.spec.node import Node
from ...core.spec.service import Service, release_folder
from ..facts import pacemaker
from ..facts.requirements import needs_on
from ..pacemaker import addresses
from ..session import Session
from . import agents


def look(
    session: Session, nodes: Sequence[Node], services: Sequence[Service]
) -> dict[str, frozenset[str] | ClusterError]:
    """What each node lacks for services; the same command asks what else check_hosts() needs."""

    def lacking(node: Node) -> Question[frozenset[str]]:
        needs: set[str] = set()
        for service in services:
            needs.update(needs_on(session, service, node))
        return requirements.lacking(needs)

    questions: list[Question[Any]] = [pacemaker.STATUS, pacemaker.CIB, pacemaker.UNITS]
    if any(service.address for service in services):
        questions.append(addresses.question(session, services))
    questions += [agents.question(service) for service in agents.of(services)]
    return session.ask(nodes, lacking, *questions)


def check_hosts(session: Session, nodes: Sequence[Node], services: Sequence[Service]) -> None:
    """Raise UsageError for services that no node can run; warn of nodes that cannot take them over."""
    answers = look(session, nodes, services)
    relevant = {}
    for node in nodes:
        if any(needs_on(session, service, node) for service in services):
            relevant[node.name] = answers[node.name]
    missing = answered(session, relevant, "check the nodes for the command")

    problems = [*addresses.problems(session, nodes, services), *agents.problems(session, nodes, services)]
    for service in services:
        lacks_by_node = {}
        for node in nodes:
            needs = needs_on(session, service, node)
            if needs and node.name in missing:
                unmet = [need for need in needs if need in missing[node.name]]
                unmet = [need for need in unmet if not requirements.comes_with_release(need, service)]
                lacks_by_node[node.name] = {needs[need]: lack(need) for need in unmet}
        problems += _check_service(session, service, lacks_by_node)
    if problems:
        raise UsageError(problems)


def check_staged(session: Session, nodes: Sequence[Node], services: Sequence[Service]) -> None:
    """Raise UsageError if the releases that those nodes have staged lack a program or a folder."""
    problems = []
    sourced = [service for service in services if service.source]
    if not any(_needs_in_release(session, service, node) for service in sourced for node in nodes):
        return
    answers = look(session, nodes, sourced)
    for node in nodes:
        missing = answers[node.name]
        for service in sourced:
            for need, field in _needs_in_release(session, service, node).items():
                if not isinstance(missing, ClusterError) and need in missing:
                    text = lack(need.replace(f"{release_folder(service)}/", ""))
                    if need.startswith(("program ", "cwd ")):
                        text += ". Check the path and the mode of the file, and that it is not ignored"
                    problems.append(Problem(service.id, field, f"its release has {text}"))
    if problems:
        raise UsageError(problems)


def _needs_in_release(session: Session, service: Service, node: Node) -> dict[str, str]:
    needs = needs_on(session, service, node)
    return {need: field for need, field in needs.items() if f"{release_folder(service)}/" in need}


def _check_service(
    session: Session, service: Service, lacks_by_node: dict[str, dict[str, str]]
) -> list[Problem]:
    """The problems of a service if no node can run it; otherwise warn of the nodes that cannot.

    `lacks_by_node`: for each node that may run the service, what the node lacks, by the service's field.
    """
    # A service can run without its CPU limit.
    unlimited = {}
    for name, lacks in lacks_by_node.items():
        if "cpu" in lacks:
            unlimited[name] = lacks.pop("cpu")

    if all(lacks_by_node.values()):
        problems = []
        for name, lacks in lacks_by_node.items():
            problems += [Problem(service.id, field, f"{name} has {text}") for field, text in lacks.items()]
        return problems

    for name, lacks in lacks_by_node.items():
        if lacks:
            session.report.warn(f"{name} has {', '.join(lacks.values())}, so {service.id} cannot run there")
    for name, text in unlimited.items():
        session.report.warn(f"{service.id}: {name} has {text}")
    return []


def answered[T](session: Session, answers: Mapping[str, T | ClusterError], action: str) -> dict[str, T]:
    """The responses, with a warning for each silent node.  Raises NodeFailures if all are silent."""
    errors = {name: answer for name, answer in answers.items() if isinstance(answer, ClusterError)}
    if errors and len(errors) == len(answers):
        raise NodeFailures(action, errors, {})
    for error in errors.values():
        session.report.warn(f"{error}. Whether it can run the services was not checked")
    return {name: answer for name, answer in answers.items() if not isinstance(answer, ClusterError)}
