"""Provision booted machines by their Puppet master; new local machines have most of its files already."""

from collections.abc import Collection, Sequence

from ...core.errors import ClusterError
from ...core.files.transfer import Placed
from ...core.pacemaker.formation import prepared_script
from ...core.puppet.files import digest
from ...core.puppet.master import (
    MODULE,
    discard_authority_script,
    fails_fast,
    forget_script,
    kept_certificates,
    renew_authority_script,
)
from ...core.puppet.runs import reset_certificates_script
from ...core.report import listed
from ...core.spec.node import Node, master
from ...core.templates import script
from ..nodes import transfer
from ..session import Session
from . import agents, host
from . import master as puppet_master

_MOST_NAMED = 3  # other machines of a master, in a warning


def provision(session: Session, skipped: Collection[str] = ()) -> list[str]:
    """Configure the master, then run the agents that have something to do.  Returns the changes.

    `skipped`: the names of nodes whose agents do not run now.
    """
    changed = configure(session)
    changed += apply(session, session.living(), skipped)
    return changed


def configure(session: Session) -> list[str]:
    """Install the master's files, and wait for its server.  Returns the changes."""
    result = puppet_master.configure(session)
    return [] if result.unchanged else [f"configured the Puppet master ({len(result.changed)} files)"]


def apply(session: Session, machines: Sequence[Node], skipped: Collection[str] = ()) -> list[str]:
    """Run agents with something to do, with certificates that the master accepts.  Returns the changes."""
    nodes = [node for node in machines if node.role == "node"]
    server = master(machines)
    certified = set(session.store.state().certified)
    # A master that has not signed any certificate yet has a new authority, so nodes that were signed before
    # start over.  Otherwise the nodes that were not signed yet start over, and the master removes older
    # certificates of their names.
    new_master = server is not None and server.id not in certified
    if new_master:
        stale = [node for node in nodes if node.id in certified]
    else:
        stale = [node for node in nodes if node.id not in certified]
    if stale and not new_master:
        names = [node.certname(session.spec.name) for node in stale]
        host.find(session).sudo(forget_script(names))
    _reset_certificates(session, stale)

    due = agents.due(session, [node for node in nodes if node.name not in skipped])
    runs = agents.run(session, due, new_master=new_master) if due else {}
    if stale or new_master:
        host.find(session).sudo(script("puppet/master-flush.sh"))
    session.store.update_state(certified=tuple(sorted(node.id for node in machines)))
    return [
        f"Puppet changed {len(run.changed)} resources on {run.node}" for run in runs.values() if run.changed
    ]


def discard_authority(session: Session) -> None:
    """Make the master refuse all certificates that nodes have had.  provision() then gets them new ones."""
    if not session.spec.own_master:
        _renew_on_own_host(session)
        return
    # provision() treats a master without a certificate as a new one.
    server = host.own(session)
    certified = session.store.state().certified
    session.store.update_state(certified=tuple(machine for machine in certified if machine != server.node.id))
    server.sudo(discard_authority_script())


def _renew_on_own_host(session: Session) -> None:
    """An authority that also serves others has to stay, so it revokes the cluster's certificates instead."""
    server = host.find(session)
    with session.report.step(f"replace the certificates of the Puppet master {server.name}"):
        done = server.sudo(renew_authority_script(session.spec), timeout=puppet_master.TIMEOUT)
        signed, others = kept_certificates(done.out)
        names = {*signed, *(node.certname(session.spec.name) for node in session.members())}
        server.sudo(forget_script(sorted(names)))
    _reset_certificates(session, session.running())

    if others:
        session.report.warn(
            f"{server.name} has revoked the former certificates of the nodes, but keeps its authority, which"
            f" also serves {listed(others[:_MOST_NAMED])}. If its key may be known, replace it yourself"
        )


def _reset_certificates(session: Session, nodes: Sequence[Node]) -> None:
    reset = reset_certificates_script()
    session.remote.fan_out(nodes, "reset certificates", lambda node: session.remote.sudo(node, reset))


_FAIL_FAST = "/etc/systemd/system/pacemaker.service.d/fail-fast.conf"


def all_fresh(session: Session, nodes: Sequence[Node]) -> bool:
    """Whether all nodes have the files of the present Puppet module, and none was ever a member."""
    wanted = digest(puppet_master.modules())
    digests = session.remote.fan_out(
        nodes, "check the image", lambda node: session.remote.sudo(node, prepared_script()).out.strip()
    )
    return set(digests.values()) == {wanted}


def place(session: Session, nodes: Sequence[Node]) -> None:
    """Install the node-specific files that Puppet would: Corosync's key and configuration, fail-fast.conf."""
    content = puppet_master.corosync_files(session)
    if not content:
        raise ClusterError(f"{session.spec.name!r} has no corosync.conf yet: fab up {session.spec.name}")
    files = {
        path: Placed(text, 0o400 if path.endswith("/authkey") else 0o644) for path, text in content.items()
    }
    if fails_fast(session.spec):
        files[_FAIL_FAST] = Placed(puppet_master.modules()[f"{MODULE}/files/fail-fast.conf"], 0o644)
    transfer.place(session, nodes, files, "configure corosync")
