"""The ports of volumes and Redis, before a node first uses them."""

from collections.abc import Collection, Sequence

from ...core.errors import Problem, UsageError
from ...core.proxy.state import taken_ports
from ...effects.providers import is_ec2
from ..session import Session


def require_free(session: Session, names: Collection[str], ports: Sequence[int], subject: str) -> None:
    """Raise UsageError if a program has one of the ports on the nodes of those names."""
    nodes = [node for node in session.running() if node.name in names]
    problems = []
    for name, taken in session.answers(nodes, taken_ports(ports)).items():
        for port, program in taken.items():
            text = f"port {port} is needed, but {program} uses it on {name}. Stop it, or give it another port"
            problems.append(Problem(subject, "", text))
    if problems:
        raise UsageError(problems)


def open_in_group(session: Session, ports: Sequence[int]) -> None:
    """Let a security group that an earlier version has created admit them."""
    if is_ec2(session.provider):
        for rule in session.provider.open_member_ports(ports):
            session.report.note(f"the security group now allows {rule}")


def advice(session: Session, ports: Sequence[int]) -> str:
    """What to check if nodes do not reach each other at those ports."""
    firewall = "the security group admits" if session.spec.provider == "ec2" else "the firewalls admit"
    return f"Check that {firewall} TCP {', '.join(map(str, ports))} between the nodes"
