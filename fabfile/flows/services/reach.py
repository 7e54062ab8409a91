"""Tries the addresses of services as their clients do: from another machine."""

from collections.abc import Sequence

from ...core.look import Question
from ...core.pacemaker.addresses import endpoint, reached, resource_id
from ...core.pacemaker.status import ClusterStatus
from ...core.services.attempts import nodes_running
from ...core.spec.node import Node
from ...core.spec.service import Service, ip_of
from ...core.templates import script
from ..session import Session


def warn_of_closed(session: Session, services: Sequence[Service], status: ClusterStatus) -> None:
    """Warn of running services whose address refuses the port of their probe.

    It is no error: that port may be private, and a firewall may admit the real clients.
    """
    if session.spec.provider == "ec2":  # its security groups tell nodes from clients
        return
    trials: dict[Service, Node] = {}
    for service in services:
        if service.domains or not (
            service.address and endpoint(service)[1] and nodes_running(status, service.id)
        ):
            continue
        holders = nodes_running(status, resource_id(service.address))
        clients = [node for node in session.running() if node.name in set(status.online) - holders]
        if holders and clients:
            trials[service] = clients[0]

    questions = {service: _question(service) for service in trials}
    for service, client in trials.items():
        # The first call for a node asks all questions by one command.
        others = [questions[other] for other in trials if trials[other] == client]
        refusal = session.ask([client], questions[service], *others)[client.name]
        if refusal and isinstance(refusal, str):
            session.report.warn(
                f"{client.name} cannot connect to {service.id} at {reached(service)}: {refusal}. Check that"
                f" {service.id} listens on all addresses, and the firewall of its node"
            )


def _question(service: Service) -> Question[str]:
    connect = script("services/reach.sh", ip=ip_of(service.address), port=endpoint(service)[1])
    return Question(connect, lambda result: result.out.strip())
