"""This host, and the machines on it."""

from .. import flows
from ..core.report import Report, Silent


def prepare(report: Report | None = None, *, outbound: bool = False) -> str:
    """Install the packages that this host needs to run machines.  Returns a message.

    `outbound`: also those for clusters with outbound access.
    """
    return flows.local.prepare(report or Silent(), outbound=outbound)


def image(suite: str, report: Report | None = None) -> str:
    """Build the image of that Debian release, unless it exists.  Returns its path."""
    return flows.local.image(suite, report or Silent())


def machines() -> list[tuple[str, str, str]]:
    """Every cluster with machines or a network on this host: its id, its network's number, its machines."""
    return flows.local.clusters()


def purge(cluster_id: str, *, delete_data: bool = False) -> None:
    """Remove every machine of a cluster by its id, even if its specification is lost.

    `delete_data`: even if the machines have databases, or the data of services.  Raises NotFound.
    """
    flows.local.purge(cluster_id, delete_data=delete_data)
