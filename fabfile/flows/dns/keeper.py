"""The last phase of DNS: the keeper knows the names and the nodes."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from ...core.clusterfile.wanted import Wanted
from ...core.dns import addresses, files, resource
from ...core.look import Question
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.names import is_private
from ...core.spec.node import Node
from ...node.shared import dns_cib as cib
from ...node.shared.dns_cib import RESOURCE
from ..facts import dns
from ..loop import Loop
from ..phase import Operation, Phase
from ..session import Session
from . import claims, facts, removal, setup, withdrawal


@dataclass(frozen=True)
class Facts:
    cluster: cib.Cluster = field(default_factory=cib.Cluster)
    hosts: tuple[cib.Host, ...] = ()
    unreached: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    return [addresses.CONFIGURED, dns.UNREACHED] if node.role == "node" and session.spec.writes_dns else []


def gather(session: Session) -> Facts:
    if not session.spec.writes_dns:
        return Facts()
    running = [node for node in session.members() if node.running]
    answers = session.answers(running, dns.UNREACHED)
    unreached = [address for answer in answers.values() for address in answer]
    return Facts(dns.cluster(session), facts.hosts(session), unreached)


def plan(spec: ClusterSpec, found: Facts) -> list[Operation]:
    present = found.cluster.parameters
    if not present.account:
        return []
    # A retired name stays until claims.py has deleted its records.
    names = sorted([*files.names(spec), *removal.retired(spec, present.names)])
    wanted = replace(present, names=tuple(names), hosts=found.hosts)
    dropped = [name for name in present.names if name not in wanted.names]
    steps = [Step(name, "no longer update its DNS records, which stay as they are") for name in dropped]
    if wanted != present:
        details = tuple(f"{host.name} has {' and '.join(host.for_visitors)}" for host in wanted.hosts)
        steps.append(Step(RESOURCE, "get the current domains and nodes", details))

    withdrawn = sorted(found.cluster.withdrawn)
    returns = [Step(node, "return to the DNS records") for node in withdrawn]
    return [
        Operation(steps, partial(setup.configure, edit=partial(resource.put, parameters=wanted))),
        Operation(returns, partial(withdrawal.end, nodes=withdrawn)),
    ]


def warnings(spec: ClusterSpec, found: Facts) -> list[str]:
    sentences = []
    private = [address for host in found.hosts for address in host.for_visitors if is_private(address)]
    if private:
        sentences.append(
            f"the DNS records name {listed(private)}, which only visitors in that private network can reach"
        )
    if found.unreached:
        sentences.append(
            f"visitors cannot use {listed(found.unreached)}, where port 80 does not answer. Open ports 80 and"
            " 443 in your provider's firewall, for both IPv4 and IPv6"
        )
    return sentences


PHASE = Phase(questions=questions, gather=gather, plan=plan, warnings=warnings)


def follow(session: Session) -> None:
    """After a command other than `up` that may have changed the domains or the nodes."""
    if not session.spec.writes_dns:
        return
    present = dns.cluster(session).parameters
    has_other_names = present.account and set(files.names(session.spec)) != set(present.names)
    loop = Loop(session, [claims.phase(Wanted()), PHASE] if has_other_names else [PHASE])
    loop.take_once()
    if has_other_names:
        loop.warn()
