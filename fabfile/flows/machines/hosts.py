"""Existing machines join a cluster: their state is recorded, then they become Puppet agents."""

from collections.abc import Sequence

from ...core.adhoc.membership import HOME, join_script, names_script
from ...core.errors import NodeError
from ...core.puppet.runs import agent_setup, install_script
from ...core.spec import replicas
from ...core.spec.node import Node, master
from ...effects.ssh.runner import Remote
from .. import loop
from ..puppet import master as puppet_master
from ..session import Session
from . import firewall

SET_UP_TIMEOUT = 900.0  # seconds without output from a machine that installs packages


def join(session: Session, nodes: Sequence[Node]) -> list[Node]:
    """Make ad-hoc hosts the cluster's nodes; returns them.  An interrupted run can be repeated.

    Each host's state is recorded on the host before any host is changed, so that it can be restored.
    """
    keyed = session.store.state().keyed
    spec = session.spec
    fresh = [node for node in nodes if node.id not in keyed]
    if fresh and spec.puppet_master not in [node.ssh_host for node in nodes]:
        # A separate master is looked up before any host is changed: it may be unreachable.
        puppet_master.certname(session)

    def record(node: Node) -> None:
        session.report.node(node.name, f"joining {node.ssh_host}")
        session.remote.sudo(node, join_script(spec.id, node.name))

    def install(node: Node) -> None:
        """Install the Puppet server on its host, and an agent on each of the others, in parallel."""
        if node.ssh_host == spec.puppet_master:
            puppet_master.certname(session)
        else:
            session.report.node(node.name, "installing a Puppet agent")
            session.remote.sudo(node, install_script(), timeout=SET_UP_TIMEOUT)

    with session.report.step("join the hosts"):
        session.remote.fan_out(fresh, "join", record)
        # Before a port opens on a new host, and before that host first connects to the others.
        loop.take(session, firewall.PHASE)
        session.remote.fan_out(fresh, "install", install)
        write_names(session, nodes, nodes)
        session.remote.fan_out(fresh, "set up", lambda node: set_up_agent(session, session.remote, node))
    session.store.update_state(keyed=keyed | {node.id: node.host_pattern for node in fresh})
    return list(nodes)


def write_names(session: Session, nodes: Sequence[Node], machines: Sequence[Node]) -> None:
    """Add the names of these machines to /etc/hosts on those nodes."""
    entries = lines(session, machines).encode()
    write = names_script(saved=session.spec.provider == "adhoc")
    session.remote.fan_out(
        nodes, "write /etc/hosts", lambda node: session.remote.sudo(node, write, stdin=entries)
    )


def lines(session: Session, machines: Sequence[Node]) -> str:
    """Lines of /etc/hosts for all machines: a broken name server would cost 10 to 20 s per name."""
    entries = [f"{node.address} {node.certname(session.spec.name)} {node.name}" for node in machines]
    addresses = {node.name: node.address for node in machines}
    for host, holder in replicas.hosts(session.spec).items():
        if addresses.get(holder):
            entries.append(f"{addresses[holder]} {host}")
    if master(machines) is None:
        address = session.provider.master_address()
        if address:
            entries.append(f"{address} {puppet_master.certname(session)}")
    return "\n".join(entries) + "\n"


def set_up_agent(session: Session, remote: Remote, node: Node) -> None:
    """Make an existing machine an agent of the cluster's Puppet master.  Raises NodeError."""
    session.report.node(node.name, "Puppet agent")
    token = (session.store.secret("token") or b"").decode().strip()
    server = puppet_master.certname(session)
    setup = agent_setup(session.spec, server=server, token=token, name=node.name, own=HOME)
    # Over standard input, since it holds the token.
    result = remote.sudo(node, "exec sh -s", stdin=setup.encode(), check=False, timeout=SET_UP_TIMEOUT)
    if not result.ok:
        raise NodeError(node.name, f"({node.id}) its Puppet agent could not be set up", result.last_words)
