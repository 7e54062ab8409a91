"""The interface of providers (Provider), and of those that run the machines themselves (Hypervisor)."""

from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import Protocol, runtime_checkable

from ...core.errors import Problem
from ...core.fencing.device import Fencing
from ...core.preview import Step
from ...core.report import Report
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node, Role

# The machines of a cluster that a provider boots: its nodes, and possibly a separate Puppet master.
ROLES: tuple[Role, ...] = ("master", "node")


class UserData(Protocol):
    """Makes cloud-init's user-data."""

    def __call__(self, role: Role, names: Sequence[str] = ()) -> str:
        """The text for machines of that role.

        `names`: the host names in launch order, where a machine learns only its place in the launch (EC2's
        ami-launch-index); none if its host name reaches it with the meta-data.
        """


class Provider(Protocol):
    """Boots, lists and terminates the machines of one cluster.  Every method can be run again after a crash.

    spec          the cluster, as it was when the provider was made
    boot_timeout  seconds that all machines may take to run, to answer over SSH and to finish cloud-init
    users_keys    whether the machines may accept the user's own SSH keys beside the cluster's
    """

    spec: ClusterSpec
    boot_timeout: float
    users_keys: bool

    def pinned(self) -> ClusterSpec:
        """The specification with what the user's environment decides now, such as the region.

        Otherwise another shell would look for the machines elsewhere.  Makes no call, and never raises.
        """
        return self.spec

    def preflight(self, roles: Collection[Role] = ROLES) -> Sequence[str | Problem]:
        """Every obstacle to `boot`, each with the next step; changes nothing."""

    def warnings(self) -> Sequence[str]:
        """The shortcomings that the last `preflight` has found, and that are no obstacles."""
        return ()

    def launching(self, machines: Sequence[tuple[Role, int]]) -> list[Step]:
        """The steps of `boot` for machines that do not exist yet, by role and index; changes nothing."""

    def boot(self, user_data: UserData, report: Report, roles: Collection[Role] = ROLES) -> Sequence[Node]:
        """Bring every machine of those roles up: new ones, and those that are stopped.

        Returns all living machines once each is launched, which need not be running yet, and those that died
        since.
        """

    def nodes(self) -> Sequence[Node]:
        """The machines as they are now, the Puppet master among them.

        Also those that are terminated, as long as their provider remembers them and no other took their
        place.
        """

    def explain(self, node: Node) -> str:
        """Hints for a machine that does not respond, as a sentence; empty if there are none."""

    def terminate(self, nodes: Sequence[Node], report: Report) -> Sequence[Node]:
        """Remove those machines for good, and wait.

        Returns what it removed: those, and if they are all of the cluster's, machines that `nodes()` did not
        list yet.  Raises NodeFailures with each that is still there.
        """

    def release(self, report: Report) -> Sequence[Node]:
        """Remove what is left when no machine is, such as networks.

        Returns machines that it removed, since `nodes()` had not listed them yet.
        """
        return ()

    def leftovers(self) -> list[Step]:
        """The resources that `terminate` and `release` remove in addition to the machines."""
        return []

    def reboot(self, node: Node, while_off: Callable[[], None]) -> None:
        """Cut the power and restore it; call `while_off` in between, if the machine can wait for it."""

    def master_address(self) -> str | None:
        """The address at which the machines reach a Puppet master that runs on this host; None: its own."""

    def ssh_key(self) -> Path | None:
        """The private key that the administrator's account accepts; None: the user's own keys."""
        return None

    def unused_address(self, nodes: Sequence[Node], taken: Collection[str]) -> str:
        """An address for services of those nodes that none of the `taken` is.

        Raises UsageError if the provider does not know which are unused.
        """

    def fencing(self, key: str) -> Fencing:
        """The devices with which the cluster itself cuts the power of its nodes, when no command runs.

        Also what keeps nodes from being fenced.  `key` is the cluster's secret, hexadecimal digits.  Changes
        nothing; may ask the provider.
        """

    def prepare_fencing(self, key: str) -> None:
        """Set up what fences on the provider's side, such as a listener on this host; idempotent."""
        return


@runtime_checkable
class Hypervisor(Protocol):
    """Runs the machines itself, so that it has their power and their disks: on this host and on EC2."""

    def power_off(self, node: Node) -> None:
        """Cut the power of one machine.  Its disk stays."""

    def power_on(self, node: Node) -> None:
        """Restore the power of one machine."""

    def host_keys(self, node: Node) -> list[str]:
        """The machine's public SSH host keys, `type base64`, without SSH: from its console or its disk."""


@runtime_checkable
class Noticeboard(Protocol):
    """Keeps a short text for a cluster, which every operator can read while the cluster has no machines."""

    def notes(self) -> dict[str, str]:
        """The notes of all clusters that have the name of this one, by cluster id."""

    def leave_note(self, cluster_id: str, text: str) -> None:
        """Replace the note of one of them by a line; an empty one deletes it.  Raises ClusterError."""
