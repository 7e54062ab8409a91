"""Machines on this host."""

from typing import Any

from .. import library
from . import accepts, cluster_named, options, show, task
from .options import flags
from .show.output import line, present, table
from .show.progress import reporter


@task(changes=True, help={"outbound": "also install the packages for clusters with outbound access"})
def prepare(c: Any, outbound: bool = False) -> None:
    """Install the packages that local machines need."""
    line(library.local.prepare(reporter(), outbound=outbound))


@task(changes=True, help={"suite": "trixie (default) or bookworm"})
def image(c: Any, suite: str = "trixie") -> None:
    """Build the image of local machines, if missing."""
    line(library.local.image(suite, reporter()))


@task(name="list")
def list_machines(c: Any) -> None:
    """List the clusters with machines on this host."""
    rows = [
        (cluster, f"198.{18 + int(network) // 256}.{int(network) % 256}.0/24", machines)
        for cluster, network, machines in library.local.machines()
    ]
    if rows:
        present(table(("cluster", "network", "machines"), rows))
    else:
        line("no machines on this host")


@task(
    changes=True,
    help={
        "id": "the cluster's id, as local.list shows it",
        "delete_data": "delete its databases and the data of its services, too",
    },
)
def purge(c: Any, id: str, delete_data: bool = False) -> None:
    """Remove a cluster's machines from this host."""
    library.local.purge(id, delete_data=delete_data)
    line(f"All machines of {id} are removed.")


@task(
    changes=True,
    help={**flags.helps("local.create"), "size": "the number of nodes, 1 to 32"},
    iterable=flags.repeatable("local.create"),
)
@accepts(flags.defaults("local.create"))
def create(c: Any, name: str, size: str, **arguments: Any) -> None:
    """Save the specification of a local cluster."""
    request = options.parse.request("local.create", name, {**arguments, "size": size, "provider": "local"})
    show.clusters.created(cluster_named(c, name).define(request.wanted))
