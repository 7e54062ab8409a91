"""The programs of peers, installed on nodes."""

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from ..integration.lab import Cluster


def install(names: str, cluster: Cluster, nodes: Sequence[int]) -> None:
    """Packages by their names, on all those nodes at once."""
    command = f"DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends {names}"
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda index: cluster.machine(index).said(command), nodes))
