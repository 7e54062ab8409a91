"""Ad-hoc hosts as a cluster's machines: they join over SSH, and get their earlier state back in the end."""

import shlex
import time
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from pathlib import Path

from ....core.adhoc import notes
from ....core.adhoc.membership import parse_release, release_script, restart_script
from ....core.errors import ClusterError, NodeError, NodeFailures, Problem, UsageError, named
from ....core.fencing.device import Fencing
from ....core.preview import Step
from ....core.report import Report
from ....core.spec.cluster import ClusterSpec
from ....core.spec.names import is_address
from ....core.spec.node import Node, Role, State, machine_name, node_name
from ...ssh.fan_out import fan_out
from ...ssh.known_hosts import known_keys, remove_host, set_key
from ...ssh.options import Access, Pem, SshOptions
from ...ssh.private_keys import check_pem, choose_pem
from ...ssh.runner import Remote
from ...store.store import Store
from ...waiting import Cached, wait_until
from ..base import ROLES, Provider, UserData
from . import survey
from .fencing import fencing_of

# Seconds for which a state of the hosts is reused; and for which an unreachable host is not contacted again.
FRESH, LATER = 1.0, 15.0
LOOK_TIMEOUT = 20.0  # seconds without output from a host whose state is checked
BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
REBOOT_LOOK, REBOOT_TIMEOUT = 2.0, 30.0  # seconds for a command while it goes down; until it is down
RELEASE_TIMEOUT = 1800.0  # seconds without output while packages are removed


class AdhocProvider(Provider):
    """Ad-hoc hosts.  Those that have joined a cluster are its machines, reachable or not."""

    boot_timeout = 120.0
    users_keys = True

    def __init__(self, spec: ClusterSpec, store: Store, options: SshOptions) -> None:
        self.spec, self._store, self._options = spec, store, options
        self._silent: dict[int, tuple[float, Node]] = {}
        self._found: Cached[list[Node]] | None = None
        self._checked = survey.Checked()

    def pinned(self) -> ClusterSpec:
        return replace(self.spec, firewall=True) if self.spec.firewall is None else self.spec

    def preflight(self, roles: Collection[Role] = ROLES) -> list[Problem]:
        # The private keys that definitions name.  Hosts with others are checked all the same.
        problems, unusable = [], set()
        for path in dict.fromkeys(host.key for host in self.spec.adhoc.hosts if host.key):
            try:
                check_pem(Pem(Path(path), "the definition of the hosts"))
            except UsageError as error:
                unusable.add(path)
                problems += [replace(problem, field="key") for problem in error.problems]
        nodes = [node for node in self.trusted_nodes() if node.key not in unusable]

        state = self._store.state()
        server = state.master_certname or self.spec.puppet_master
        advice = {node.index: f"; {self.explain(node)}" for node in nodes} if state.taken else {}
        self._checked = survey.check(self._remote(), self.spec, nodes, server, advice, state.taken)
        return [*problems, *self._checked.problems]

    def warnings(self) -> Sequence[str]:
        return self._checked.warnings

    def trusted_nodes(self) -> list[Node]:
        """The hosts as nodes, with the host keys of the definition, else those of the user's known_hosts.

        No host is trusted on sight.
        """
        known_hosts = self._store.known_hosts
        nodes = [_node(self.spec, index, "") for index in self.spec.indexes]
        for node in nodes:
            given = self.spec.hosts[node.index].host_key
            port = node.ssh_port if node.ssh_port != 22 else 0
            if keys := [given] if given else known_keys(node.ssh_host, port, options=self._options):
                remove_host(known_hosts, node.host_pattern)
            for key in keys:
                set_key(known_hosts, node.host_pattern, key)
        return nodes

    def launching(self, machines: Sequence[tuple[Role, int]]) -> list[Step]:
        steps = []
        for _, index in machines:
            host = self.spec.hosts[index]
            puppet = "Puppet's server" if host.host == self.spec.puppet_master else "a Puppet agent"
            text = f"join {host}: record its state, then install {puppet} and the cluster's files"
            steps.append(Step(machine_name(index), text))
        return steps

    def boot(self, user_data: UserData, report: Report, roles: Collection[Role] = ROLES) -> Sequence[Node]:
        addresses = {str(index): address for index, address in self._checked.addresses.items()}
        # A host may have been released by a command that was interrupted before it recorded that here.
        self._forget({index: addresses[index] for index in addresses if int(index) in self._checked.members})
        # Before the first of them is changed: from here on `terminate` releases them all.
        self._store.update_state(taken=addresses)
        return self.nodes()

    def nodes(self) -> Sequence[Node]:
        taken = self._store.state().taken
        if not taken:
            return ()
        if self._found is None:
            self._found = Cached(lambda: self._look(self._store.state().taken), max_age=FRESH)
        return self._found.get()

    def explain(self, node: Node) -> str:
        return (
            f"if it is permanently lost: fab adhoc.replace {self.spec.name} {node.index} HOST puts another in"
            f" its place; fab adhoc.forget {self.spec.name} {node.index} makes terminate skip it"
        )

    def terminate(self, nodes: Sequence[Node], report: Report) -> Sequence[Node]:
        remote, released = self._remote(), set[str]()

        def release(node: Node) -> None:
            report.node(node.name, "releasing")
            done = remote.sudo(node, release_script(), timeout=RELEASE_TIMEOUT)
            for kept in parse_release(done.out):
                report.warn(f"{node.name} ({node.ssh_host}): {kept}")
            report.node(node.name, "released")
            released.add(str(node.index))

        try:
            fan_out(nodes, "terminate", release)
        except NodeFailures as failures:
            for node in nodes:
                if node.name in failures.failures:
                    report.warn(f"{node.name}: {self.explain(node)}")
            raise
        finally:
            # However this ends, also by Ctrl-C: a host is a member until its release is complete.
            taken = self._store.state().taken
            self._forget({index: address for index, address in taken.items() if index not in released})
        return nodes

    def forget(self, index: int) -> None:
        """Remove a host that is gone for good from the cluster's machines, without connecting to it."""
        taken = self._store.state().taken
        self._forget({key: address for key, address in taken.items() if key != str(index)})

    def reboot(self, node: Node, while_off: Callable[[], None]) -> None:
        remote = self._remote()
        boot = remote.run(node, BOOT_ID).out
        remote.sudo(node, restart_script())

        def gone() -> bool:
            try:
                return remote.run(node, BOOT_ID, timeout=REBOOT_LOOK).out != boot
            except NodeError:
                return True

        def back() -> bool:
            try:
                return remote.run(node, BOOT_ID, timeout=LOOK_TIMEOUT).ok
            except NodeError:
                return False

        wait_until(gone, timeout=REBOOT_TIMEOUT)
        remote.forget(node)
        wait_until(back, timeout=self.boot_timeout)
        self._silent.clear()
        self._found = None

    def master_address(self) -> str | None:
        taken, master = self._store.state().taken, self.spec.puppet_master
        for index, host in self.spec.hosts.items():
            if host.host == master:
                return taken.get(str(index))
        if is_address(master):
            return master
        # As the first of the hosts resolves the name of a master outside.  Its certificate may have another
        # name, which the hosts learn with this address.
        for key, address in taken.items():
            node = _node(self.spec, int(key), address)
            done = self._remote().run(node, f"getent ahosts {shlex.quote(master)}", check=False)
            return done.out.split()[0] if done.ok else None
        return None

    def unused_address(self, nodes: Sequence[Node], taken: Collection[str]) -> str:
        text = (
            f"{named('address')} must be an address here, since only you know which ones are unused."
            f" Choose one beside {nodes[0].address}"
        )
        raise UsageError(Problem("", "address", text))

    def fencing(self, key: str) -> Fencing:
        return fencing_of(self.spec)

    def notes(self) -> dict[str, str]:
        """Those on the hosts that respond."""
        remote = self._remote()
        read = notes.read_script(self.spec.name)
        outputs = remote.ask(
            self._hosts(), lambda node: remote.look(node, [read], timeout=LOOK_TIMEOUT)[0].out
        )
        return notes.newest(output for output in outputs.values() if isinstance(output, str))

    def leave_note(self, cluster_id: str, text: str) -> None:
        remote = self._remote()
        write = notes.write_script(cluster_id, text)
        remote.fan_out(self._hosts(), "leave a note", lambda node: remote.sudo(node, write))

    def _hosts(self) -> list[Node]:
        """The members that respond; while there are none, all hosts."""
        if members := self.nodes():
            return [node for node in members if node.running]
        return self.trusted_nodes()

    def _remote(self) -> Remote:
        pem = choose_pem("", self.spec)
        return Remote(Access(self._store.known_hosts, pem=pem, options=self._options))

    def _forget(self, left: dict[str, str]) -> None:
        """Make those hosts the members, by index, and remove what is known of the others."""
        state = self._store.state()
        others = [_node(self.spec, index, "") for index in self.spec.indexes if str(index) not in left]
        if self.spec.puppet_master in [node.ssh_host for node in others]:
            # The certificate authority is gone with it, and with that all certificates.
            state = replace(state, master_certname="", certified=(), keyed={})
        ids = {node.id for node in others}
        self._store.update_state(
            taken=left,
            master_certname=state.master_certname,
            certified=tuple(node_id for node_id in state.certified if node_id not in ids),
            keyed={node_id: pattern for node_id, pattern in state.keyed.items() if node_id not in ids},
        )
        self._found = None

    def _look(self, taken: dict[str, str]) -> list[Node]:
        remote = self._remote()
        nodes = {index: _node(self.spec, index, taken[str(index)]) for index in sorted(map(int, taken))}
        for index, (since, node) in self._silent.items():
            if index in nodes and time.monotonic() - since < LATER:
                nodes[index] = node
        due = [node for node in nodes.values() if node.state == "pending"]
        # A connection may outlive its host by minutes, so a command is run.
        answers = remote.ask(due, lambda node: remote.run(node, ":", timeout=LOOK_TIMEOUT))
        for node in due:
            answer = answers[node.name]
            if isinstance(answer, NodeError):
                state: State = "broken" if answer.lasting else "stopped"
                nodes[node.index] = replace(node, state=state, reason=answer.problem)
                self._silent[node.index] = (time.monotonic(), nodes[node.index])
            elif isinstance(answer, ClusterError):
                raise answer  # it is not about the host
            else:
                nodes[node.index] = replace(node, state="running")
        return list(nodes.values())


def _node(spec: ClusterSpec, index: int, address: str) -> Node:
    host = spec.hosts[index]
    return Node(
        index=index,
        name=node_name(index),
        address=address,
        ssh_host=host.host,
        ssh_port=host.port or 22,
        user=host.user,
        state="pending",
        id=f"{spec.id}/{host.host}",
        imported=True,
        key=host.key,
        jump=",".join(hop.strip() for hop in host.jump.split(",")),
    )
