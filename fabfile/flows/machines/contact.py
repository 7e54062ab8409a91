"""First contact with booted machines: wait for them, exchange host keys, install the others' addresses."""

import time
from collections.abc import Iterable, Sequence
from dataclasses import replace

from ...core.errors import ClusterError, NodeError, NodeFailures
from ...core.spec.node import Node
from ...core.ssh.hostkeys import KEYS_BEGIN, KEYS_END
from ...core.templates import script
from ...effects.providers import is_ec2, on_ec2
from ...effects.providers.base import Hypervisor
from ...effects.ssh.known_hosts import known_keys, knows, remove_host, remove_key, rename_host, set_key
from ...effects.waiting import POLL, Cached, wait_until
from ..nodes import elsewhere
from ..session import Session
from . import hosts

# The type of the host key that travels in the user-data; the final key has another type.
BOOTSTRAP_KEY = "ecdsa-sha2-nistp256"
# Seconds between two calls to the provider, which limits the rate of calls.
LOOK = 1.0
# Seconds of a normal boot, in which a machine refuses connections and keys.
_BOOT = 90


def wait_running(session: Session, wanted: set[str], timeout: float) -> list[Node]:
    """Wait until those machines run, by their ids.  Returns them, with the addresses that they have now.

    Raises NodeFailures at once with each machine that died, at the end with each that is still pending.
    """
    seen: dict[str, Node] = {}

    def settled() -> bool:
        machines = session.machines()
        if unlisted := wanted - {node.id for node in machines}:
            _refuse_displaced(session, unlisted, machines)
        seen.update((node.id, node) for node in machines if node.id in wanted)
        for node in seen.values():
            session.report.node(node.name, node.state)
        all_run = wanted <= seen.keys() and all(node.running for node in seen.values())
        return all_run or any(node.gone for node in seen.values())

    session.wait_until(settled, timeout=timeout, poll=LOOK)
    require_living(session, list(seen.values()))

    failures: dict[str, ClusterError] = {}
    for node in seen.values():
        if not node.running:
            failures[node.name] = _boot_error(session, node)
    for machine_id in wanted - seen.keys():
        failures[machine_id] = NodeError(machine_id, "was launched, but its provider does not list it")
    if failures:
        raise NodeFailures("boot", failures, [node.name for node in seen.values() if node.running])
    return sorted(seen.values(), key=lambda node: node.index)


def _refuse_displaced(session: Session, ids: set[str], machines: Iterable[Node]) -> None:
    """Raise an error if older machines took the places of these, which are terminated and not listed."""
    if not is_ec2(session.provider):
        return
    ended = ids & session.provider.displaced(session.report)
    if ended:
        elsewhere.refuse(session, machines)
        raise ClusterError(
            f"{', '.join(sorted(ended))}: terminated, since older machines exist for the same nodes. Run the"
            " same command again"
        )


def require_living(session: Session, machines: Sequence[Node]) -> None:
    """Raise NodeFailures with each machine that died since it was launched, and why."""
    died: dict[str, ClusterError] = {node.name: _boot_error(session, node) for node in machines if node.gone}
    if died:
        raise NodeFailures("boot", died, [node.name for node in machines if not node.gone])


def greet(session: Session, machines: list[Node], timeout: float) -> None:
    """Exchange with every machine what each must know: its own host key here, the others' addresses there.

    Machines that were set up before only get the addresses.
    """
    known_hosts = session.store.known_hosts
    keyed = session.store.state().keyed
    # On this host the address may have changed, by which known_hosts names a machine.  On EC2, where it
    # changes at each start, the machine's id is its name there.
    machines = [replace(node, known_as=node.id) if node.known_as else node for node in machines]
    named = {node.id: node.host_pattern for node in machines if node.ssh_host and node.id in keyed}
    if moved := {node_id: pattern for node_id, pattern in named.items() if keyed[node_id] != pattern}:
        for node_id, pattern in moved.items():
            rename_host(known_hosts, keyed[node_id], pattern)
        keyed = session.store.update_state(keyed=keyed | moved).keyed

    fresh = [node for node in machines if node.id not in keyed]
    bootstrap_key = (session.store.secret("bootstrap_key.pub") or b"").decode()
    for node in fresh:
        set_key(known_hosts, node.host_pattern, bootstrap_key)
    lines = hosts.lines(session, machines).encode()
    known = _machine_cache(session)

    def meet(node: Node) -> str:
        """Wait until the node responds and cloud-init has finished.  Returns the node's own host key."""
        reach(session, node, timeout, known)
        session.report.node(node.name, "waiting for cloud-init")
        contact = first_contact_script(timeout, imported=node.imported)
        key = session.remote.sudo(node, contact, stdin=lines, timeout=timeout).out.strip()
        session.report.node(node.name, "ready")
        return key

    own_keys = session.remote.fan_out(machines, "first contact", meet)
    for node in fresh:
        set_key(known_hosts, node.host_pattern, own_keys[node.name])
    session.remote.fan_out(
        fresh, "remove the bootstrap host key", lambda node: session.remote.sudo(node, drop_key_script())
    )
    for node in fresh:
        remove_key(known_hosts, node.host_pattern, BOOTSTRAP_KEY)
    session.store.update_state(keyed={**keyed, **{node.id: node.host_pattern for node in fresh}})


def learn_host_keys(session: Session, machines: Sequence[Node]) -> None:
    """Read the host keys that are missing in known_hosts from the provider.

    Raises NodeFailures with each machine whose key the provider does not show.
    """
    provider = session.provider
    keyed = session.store.state().keyed
    known_hosts = session.store.known_hosts
    running = [node for node in machines if node.running]
    lost = [node for node in running if node.id in keyed and not knows(known_hosts, node.host_pattern)]
    if not lost or not isinstance(provider, Hypervisor):
        return

    shown = session.remote.fan_out(lost, "host keys", provider.host_keys)
    unknown: dict[str, ClusterError] = {}
    for node in lost:
        keys = [key for key in shown[node.name] if node.imported or not key.startswith(BOOTSTRAP_KEY)]
        for key in keys:
            set_key(known_hosts, node.host_pattern, key)
        if keys:
            session.report.note(f"{node.name}: its host key was missing here and has been restored")
        else:
            problem = (
                f"its host key is missing in {known_hosts}, and its console does not show it."
                " Restore that file; or replace the machines, which deletes all files on them:"
                f" fab down {session.spec.name} up {session.spec.name}"
            )
            unknown[node.name] = NodeError(node.name, problem, lasting=True)
    if unknown:
        raise NodeFailures("host keys", unknown, [node.name for node in lost if node.name not in unknown])


def save_shown_keys(session: Session, machines: Sequence[Node]) -> list[Node]:
    """Save the host keys that EC2 shows, or the user's known_hosts has; returns machines without any."""
    shown = session.remote.fan_out(machines, "host keys", on_ec2(session.provider).host_keys)
    unknown = []
    options = session.remote.access.options
    for node in machines:
        keys = shown[node.name] or known_keys(node.ssh_host, node.ssh_port, options=options)
        if keys:
            remove_host(session.store.known_hosts, node.host_pattern)
        else:
            unknown.append(node)
        for key in keys:
            set_key(session.store.known_hosts, node.host_pattern, key)
    return unknown


def reach(session: Session, node: Node, timeout: float, known: Cached[dict[str, Node]] | None = None) -> None:
    """Wait until a machine accepts our login.  Raises NodeError.  `known`: a cache that threads share."""
    known = known or _machine_cache(session)
    failure: list[NodeError] = []
    overdue = time.monotonic() + _BOOT

    def reachable() -> bool:
        failure.clear()
        try:
            session.remote.connect(node)
        except NodeError as error:
            if error.lasting:
                vouched = session.provider.vouch(node) if is_ec2(session.provider) else ""
                raise NodeError(node.name, error.problem, vouched, lasting=True) from error
            failure.append(error)
            if time.monotonic() > overdue:
                session.report.node(node.name, f"waiting for SSH: {error.problem}")
            listed = known.get()
            if node.id not in listed:
                try:
                    _refuse_displaced(session, {node.id}, listed.values())
                except ClusterError as lost:
                    raise NodeError(node.name, str(lost), lasting=True) from lost
            machine = listed.get(node.id, node)
            if not machine.running:
                raise _boot_error(session, machine) from error
        return not failure

    session.report.node(node.name, "waiting for SSH")
    if not wait_until(reachable, timeout=timeout):
        problem = f"not reachable after {timeout:.0f} s; last error: {failure[0].problem}"
        raise NodeError(node.name, problem, session.provider.explain(node))


def _machine_cache(session: Session) -> Cached[dict[str, Node]]:
    return Cached(lambda: {node.id: node for node in session.list_machines()}, max_age=LOOK)


def _boot_error(session: Session, node: Node) -> NodeError:
    if node.gone:
        what = f"was {node.state} while it booted" + (f" ({node.reason})" if node.reason else "")
        return NodeError(
            node.name, f"{what}. Boot it again: fab cluster.nodes.boot {session.spec.name}", lasting=True
        )
    more = session.provider.explain(node)
    return NodeError(node.name, f"is still {node.state}" + (f": {more}" if more else ""))


def first_contact_script(timeout: float, *, imported: bool = False) -> str:
    """The script of the first contact, which may be repeated.  Waits `timeout` seconds for cloud-init.

    Standard input: lines for /etc/hosts.  Output: the machine's own public key.
    """
    return script(
        "machines/hosts-file.sh",
        "machines/show-host-key.sh",
        "machines/first-contact.sh",
        looks=int(timeout / POLL),
        interval=POLL,
        imported="yes" if imported else "",
        begin=KEYS_BEGIN,
        end=KEYS_END,
        console="/dev/console",
        each_boot="/var/lib/cloud/scripts/per-boot",  # cloud-init documentation, "Scripts per boot"
    )


def drop_key_script() -> str:
    """Removes the bootstrap host key from a machine that has its own."""
    return script("machines/drop-bootstrap-key.sh")
