"""Earlier versions ordered the certificates on the Puppet master.

This phase comes after that of the proxy, which gives the nodes their ACME client.
"""

from contextlib import suppress

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.preview import Step
from ...core.puppet.master import FOUND
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import MASTER_NAME, Node
from ...core.templates import Script, script
from ..phase import Operation, Phase
from ..puppet import host
from ..session import Session


def _on_master(spec: ClusterSpec, file: str) -> Script:
    return script(*FOUND, file, cluster=spec.name, id=spec.id)


def question(spec: ClusterSpec) -> Question[bool]:
    """Whether the master has an ACME client."""
    return Question(_on_master(spec, "upgrades/find_acme_client.sh"), lambda result: bool(result.out))


def removal_script(spec: ClusterSpec) -> Script:
    return _on_master(spec, "upgrades/remove_acme_client.sh")


def questions(session: Session, node: Node) -> list[Question[bool]]:
    return [question(session.spec)] if node.role == "master" else []


def gather(session: Session) -> bool:
    with suppress(ClusterError):  # the phase of Puppet reports a silent master
        host.require(session)
        return host.ask(session, question(session.spec))
    return False


def plan(spec: ClusterSpec, is_installed: bool) -> list[Operation]:
    step = Step(spec.puppet_master or MASTER_NAME, "remove its ACME client: the nodes order the certificates")
    return [Operation([step] if is_installed else [], _remove_client)]


def _remove_client(session: Session) -> None:
    host.find(session).sudo(removal_script(session.spec))


PHASE = Phase(questions=questions, gather=gather, plan=plan)
