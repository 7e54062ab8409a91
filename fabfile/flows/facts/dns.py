"""The keeper of the DNS records, and its problems."""

from collections.abc import Sequence

from ...core.dns import files
from ...core.look import Question
from ...core.pacemaker import edit
from ...core.pacemaker.status import ClusterStatus
from ...core.report import listed
from ...core.spec.node import Node
from ...node.shared.contract import DNS_PROBLEM, DNS_UNREACHED
from ...node.shared.dns_cib import RESOURCE, Cluster, parse
from ..session import Session
from . import pacemaker

_PROBLEM = Question(f"cat {DNS_PROBLEM}", lambda done: done.out, checked=False)
UNREACHED = Question(f"cat {DNS_UNREACHED}", lambda done: done.out.split(), checked=False)


def cluster(session: Session) -> Cluster:
    """Empty while no node has a CIB."""
    text = pacemaker.cib_if_formed(session)
    return parse(edit.parse(text)) if text else Cluster()


def problems(session: Session, nodes: Sequence[Node], status: ClusterStatus) -> list[str]:
    """`nodes` are the members that are online."""
    if not files.names(session.spec):
        return []
    repair = f"To repair it: fab up {session.spec.name}"
    reasons = list(filter(None, session.answers(nodes, _PROBLEM).values()))
    keeper = status.resource(RESOURCE)
    if not (keeper and keeper.active):
        reasons.append(f"{RESOURCE} does not run. {repair}")
    sentences = [f"the DNS records are not updated: {reason}" for reason in reasons]

    parameters = cluster(session).parameters
    unknown = [name for name in files.names(session.spec) if name not in parameters.names]
    if keeper and unknown:
        sentences.append(f"the DNS records of {listed(unknown)} are not kept yet. {repair}")
    for name, checksums in session.answers(nodes, files.checksums()).items():
        if keeper and parameters.account not in checksums.values():
            sentences.append(f"{name} lacks the current settings for DNS. {repair}")
    return sentences
