"""The phase of Puppet: the master serves the cluster's files, and every node has applied them."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.preview import Step
from ...core.puppet.archives import subjects
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import MASTER_NAME, Node
from ..phase import Operation, Phase
from ..session import Session
from . import agents, archives, master, provision


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The state of the master and the agents.

    master       its files that differ, and problems of its server
    archives     the subjects of the archives that the master lacks
    drift        the changes since the last agent run, by node
    uncertified  the machines without a certificate of this master, by name
    """

    master: Sequence[str] = ()
    archives: Sequence[str] = ()
    drift: Mapping[str, Sequence[str] | ClusterError] = field(default_factory=dict)
    uncertified: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if node.role == "node":
        return [agents.drift(session)]
    asked: list[Question[Any]] = [master.drift(session)] if session.spec.own_master else []
    if subjects(session.spec):
        asked.append(archives.sizes(session.spec))
    return asked


def gather(session: Session) -> Facts:
    drift = session.ask(session.running(), agents.drift(session))
    certified = session.store.state().certified
    uncertified = [node.name for node in session.living() if node.id not in certified]
    try:
        differences = master.differences(session)
        missing = archives.missing(session)
    except ClusterError as error:
        # Configuring the master installs a missing server, or fails with the whole reason.
        return Facts(master=[str(error)], drift=drift, uncertified=uncertified)
    return Facts(master=differences, archives=missing, drift=drift, uncertified=uncertified)


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    server = spec.puppet_master or MASTER_NAME
    on_master = [Step(server, "configure the Puppet server", tuple(facts.master))] if facts.master else []
    on_master += [Step(server, f"get the archive of {subject}") for subject in facts.archives]

    on_agents = [Step(name, "get its certificate signed") for name in facts.uncertified]
    for name, drift in facts.drift.items():
        details = (str(drift),) if isinstance(drift, ClusterError) else tuple(drift)
        if details:
            on_agents.append(Step(name, "update it from its Puppet master", details))
    return [Operation(on_master, provision.configure), Operation(on_agents, _run_agents)]


def _run_agents(session: Session) -> None:
    provision.apply(session, session.living())


PHASE = Phase(questions=questions, gather=gather, plan=plan)
