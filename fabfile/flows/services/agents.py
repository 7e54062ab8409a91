"""Agents that run as services: what the nodes have, and whether their parameters are right.

A wrong parameter is found before it is written: with it a stop fails, too, and the node would be fenced.
"""

import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from ...core.errors import Problem, named
from ...core.look import Question
from ...core.pacemaker.cib import MARGIN
from ...core.pacemaker.metadata import Metadata, parse_metadata, value_problem
from ...core.result import Result
from ...core.services.change import chosen_timeouts
from ...core.spec.agents import agent_of, parameters
from ...core.spec.node import Node
from ...core.spec.service import Service
from ...core.templates import script
from ..pacemaker import member
from ..session import Session

# No line of meta-data starts with these.
_MARK = "=== validation"
_AGENT = "=== agent "
# Exit codes of agents (OCF Resource Agent API).
_VALID = 0
_UNIMPLEMENTED = 3
_NOT_INSTALLED = 5


@dataclass(frozen=True)
class Checked:
    """An agent on a node: its meta-data, and the exit code and the words of its own validation."""

    metadata: Metadata | None
    code: int = 0
    said: str = ""


def of(services: Sequence[Service]) -> list[Service]:
    """Those of the services that are resource agents."""
    return [service for service in services if agent_of(service.command).startswith("ocf:")]


def question(service: Service) -> Question[Checked]:
    """An agent's meta-data on a node, and its own opinion of the service's parameters."""
    provider, _, kind = agent_of(service.command).removeprefix("ocf:").partition(":")
    given = parameters(service.command).items()
    texts = [f"OCF_RESKEY_{name}={shlex.quote(value)}" for name, value in given]
    look = script(
        "services/agent.sh", provider=provider, kind=kind, id=service.id, parameters=texts, mark=_MARK
    )

    def parse(result: Result) -> Checked:
        xml, _, rest = result.out.partition(f"{_MARK}\n")
        code, _, output = rest.partition("\n")
        lines = output.strip().splitlines() or [f"its validation exited with {code}"]
        reasons = [line for line in lines if "ocf-exit-reason:" in line] or lines
        reason = reasons[-1].rpartition("ocf-exit-reason:")[2].strip()
        return Checked(parse_metadata(xml), int(code or 0), reason)

    return Question(look, parse)


def problems(session: Session, nodes: Sequence[Node], services: Sequence[Service]) -> Iterator[Problem]:
    """The problems of the services' parameters, by the agents' meta-data and by their own validation.

    Warns of time limits that are below those which an agent recommends.
    """
    for service in of(services):
        answers = session.ask(nodes, question(service)).values()
        checks = [answer for answer in answers if isinstance(answer, Checked) and answer.metadata]
        metadata = checks[0].metadata if checks else None
        if metadata is None:
            continue  # no node has it: requirements.py reports that
        agent = agent_of(service.command)
        given = parameters(service.command)
        codes = {check.code for check in checks}
        harmless = {_VALID, _UNIMPLEMENTED}
        if service.after or service.beside:
            harmless.add(_NOT_INSTALLED)  # another service may mount the missing files

        texts = []
        for name, value in given.items():
            text = value_problem(agent, name, value, metadata.parameters)
            # Types in meta-data are imprecise: Filesystem's force_unmount is "boolean", and takes `safe`.
            if text and _UNIMPLEMENTED not in codes and name in metadata.parameters:
                session.report.warn(f"{service.id}: according to the meta-data of {agent}, {text}")
            elif text:
                texts.append(f"is invalid: {text}")
        for name, parameter in metadata.parameters.items():
            if parameter.required and not parameter.former and not given.get(name):
                texts.append(f"lacks {name}=…, which {agent} requires: {parameter.about}")
        if not texts and codes.isdisjoint(harmless):
            texts = list(dict.fromkeys(f"is refused by the agent: {check.said}" for check in checks))
        yield from (Problem(service.id, "command", f"{named('command')} {text}") for text in texts)

        for name, limit in chosen_timeouts(service).items():
            advised = metadata.timeouts.get(name, 0)
            if advised > limit + MARGIN:
                session.report.warn(
                    f"{service.id}: {agent} recommends {advised} s to {name}: --{name}-timeout={advised}"
                )


def advised_timeouts(session: Session, services: Sequence[Service]) -> dict[str, Mapping[str, int]]:
    """The seconds that their agents advise for each action, by the id of the service."""
    questions = {service.id: question(service) for service in of(services)}
    if questions:
        session.ask(session.running(), *questions.values())  # in one command
    timeouts = {}
    for service_id, asked in questions.items():
        for answer in session.ask(session.running(), asked).values():
            if isinstance(answer, Checked) and answer.metadata:
                timeouts[service_id] = answer.metadata.timeouts
    return timeouts


def available(session: Session, wanted: str = "") -> dict[str, Metadata]:
    """The resource agents of the nodes whose names contain a text, by their full names."""
    output = member.run(session, session.running(), script("services/agents.sh", wanted=wanted, mark=_AGENT))
    agents = {}
    for part in f"\n{output}".split(f"\n{_AGENT}")[1:]:
        name, _, xml = part.partition("\n")
        metadata = parse_metadata(xml.strip())
        if metadata is not None:
            agents[name] = metadata
    return agents
