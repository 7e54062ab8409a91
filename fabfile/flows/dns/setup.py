"""The first phase of DNS: the nodes have the account, and Pacemaker runs the keeper; or neither exists."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ...core.dns import files, resource
from ...core.files import answers
from ...core.files.contents import Files
from ...core.look import Question
from ...core.pacemaker.edit import Edit
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...node.shared.dns_cib import RESOURCE, Parameters
from ..facts import dns, pacemaker
from ..pacemaker import configuration
from ..phase import Operation, Phase
from ..session import Session
from . import facts


@dataclass(frozen=True, kw_only=True)
class Facts:
    """`present` has the checksums of each node that answers."""

    wanted: Files = field(default_factory=dict, repr=False)
    present: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    parameters: Parameters = field(default_factory=Parameters)


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if node.role != "node" or session.spec.provider == "local":
        return []
    return [files.checksums(), *pacemaker.questions(session, node)]


def gather(session: Session) -> Facts:
    spec = session.spec
    if spec.provider == "local":
        return Facts()
    return Facts(
        wanted=files.files(spec, facts.token(session)) if spec.writes_dns else {},
        present=session.answers(session.running(), files.checksums()),
        parameters=dns.cluster(session).parameters,
    )


def plan(spec: ClusterSpec, found: Facts) -> list[Operation]:
    if not found.wanted:
        return _removal(found)
    nodes = [node for node, present in found.present.items() if answers.outdated(present, found.wanted)]
    steps = [Step(node, "get the settings for DNS") for node in nodes]
    operations = [Operation(steps, partial(_install, nodes=nodes, wanted=found.wanted))]

    checksum = files.account_checksum(found.wanted)
    if checksum != found.parameters.account:
        edit = partial(resource.put_account, checksum=checksum)
        step = Step(RESOURCE, "start it with these settings")
        operations.append(Operation([step], partial(configure, edit=edit)))
    return operations


def _removal(found: Facts) -> list[Operation]:
    stops = [Step(RESOURCE, "stop it")] if found.parameters.account else []
    nodes = [node for node, present in found.present.items() if present]
    paths = sorted({path for present in found.present.values() for path in present})
    steps = [Step(node, "forget the settings for DNS") for node in nodes]
    return [
        Operation(stops, partial(configuration.remove, ids=[RESOURCE])),
        Operation(steps, partial(facts.ADMIN.call_on, nodes=nodes, action="uninstall", paths=paths)),
    ]


def _install(session: Session, nodes: Sequence[str], wanted: Files) -> None:
    with session.report.step("install the settings for DNS"):
        facts.ADMIN.call_on(session, nodes, "install", wanted=wanted, packages=files.packages(session.spec))


def configure(session: Session, edit: Edit) -> None:
    with session.report.step(f"configure {RESOURCE}"):
        configuration.change(session, edit, running=[RESOURCE])


PHASE = Phase(questions=questions, gather=gather, plan=plan)
