"""Boot machines, run commands on them, and switch their power."""

from collections.abc import Callable, Collection

from fabric import Group, ThreadingGroup

from ... import flows
from ...core.spec.node import Node
from .access import Access, status_after
lazy from ...core.files.transfer import Moved
lazy from ...core.result import Result
lazy from ...effects.ssh.connection import Connection
lazy from ...flows.inventory import Inventory
lazy from ...flows.status import Status


class MachineMethods(Access):
    def boot(self, *, timeout: float | None = None, force: bool = False) -> Status:
        """Boot, provision and form the cluster, and run its services.

        `timeout`: seconds for the machines to respond; the default depends on the provider.  `force`: allow
        more machines than this host has resources for.
        """
        with self._launch("cluster.nodes.boot", force=force) as session:
            return status_after(flows.up.prepare(session, timeout=timeout))

    def launch(self, *, force: bool = False) -> Inventory:
        """Start every machine that does not run, without waiting.  Returns all machines."""
        with self._launch("cluster.nodes.boot", force=force) as session:
            machines = flows.machines.boot.launch(session)[0]
            return flows.inventory.Inventory(session.spec, machines)

    def connection(self, index: int) -> Connection:
        """Fabric's connection to that node, open, with the cluster's keys and host keys.

        It supports everything in Fabric's documentation: run, sudo, put, get, forward_local.
        """
        return flows.nodes.commands.connections(self._look(), on=index)[0]

    def connections(self) -> Group:
        """Fabric's group of the connections to every running node, by index."""
        return ThreadingGroup.from_connections(flows.nodes.commands.connections(self._look()))

    def run(
        self,
        command: str,
        *,
        on: int | None = None,
        hear: Callable[[str, str], None] | None = None,
        hide: Collection[str] = (),
    ) -> dict[str, Result]:
        """Run a shell command line on every running node, or on one; by node name, whatever the exit codes.

        `hear` receives a node's name and lines of its output as they come, from many threads, without the
        outputs to `hide`: stdout, stderr.  A result keeps only the end of a very long output.
        """
        return flows.nodes.commands.run(self._look(), command, on=on, hear=hear, hide=hide)

    def ssh(self, index: int, *, pem: str = "", command: str = "") -> None:
        """Replace this process by an OpenSSH client on that node, with a shell or a command.

        `pem` is a private key file to use.  Raises ClusterError for a node that does not run.
        """
        flows.nodes.commands.ssh(self._look(), index, pem=pem, command=command)

    def put(self, source: str, path: str, *, on: int | None = None, sudo: bool = False) -> dict[str, Moved]:
        """Copy a file or folder to `path` on every running node, or on one.

        With a trailing slash, into that folder.  The files belong to the account that is logged in to, with
        `sudo` to root.  Returns the copies, by node name.
        """
        return flows.nodes.transfer.put(self._look(), source, path, on=on, sudo=sudo)

    def get(self, path: str, folder: str, *, on: int | None = None, sudo: bool = False) -> dict[str, Moved]:
        """Copy a file or folder from every running node, or from one, to FOLDER/NODE/; with `sudo`, as root.

        Returns the copies, by node name.
        """
        return flows.nodes.transfer.get(self._look(), path, folder, on=on, sudo=sudo)

    def power_off(self, index: int) -> Node:
        """Cut a node's power, as a failure would."""
        return self._do("cluster.nodes.power-off", flows.machines.power.off, index)

    def power_on(self, index: int) -> Node:
        """Switch a node on; it rejoins its cluster."""
        return self._do("cluster.nodes.power-on", flows.machines.power.on, index)

    def reboot(self, index: int) -> Node:
        """Cut a node's power and restore it."""
        return self._do("cluster.nodes.reboot", flows.machines.power.reboot, index)

    def terminate_node(self, index: int, *, force: bool = False, delete_data: bool = False) -> Node:
        """Terminate a node's machine, after its services have moved; up() launches a new one.

        `force`: even if the cluster loses its quorum; `delete_data`: even if the other nodes lack a copy of a
        database.
        """
        terminate = flows.machines.terminate.terminate_node
        return self._do("cluster.nodes.terminate", terminate, index, force=force, delete_data=delete_data)
