"""All clusters: those with a specification here, and unknown clusters on EC2."""

from typing import Any

from ..core.errors import ClusterError
from ..core.report import Report
from ..core.spec.absence import absent_master, described
from ..core.spec.cluster import ClusterSpec
from ..core.spec.node import members
from ..effects.providers import ec2, provider_for
from ..effects.ssh.options import SshOptions
from ..effects.store import home
from ..effects.store.store import Store
from .machines import adopt


def overview(report: Report, options: SshOptions) -> list[dict[str, Any]]:
    """Every cluster: name, provider, size, running nodes, and its problem, if any.

    EC2 is searched for unknown clusters if a specification or the environment shows that the user has access
    to it.  If it does not respond, that is a warning.
    """
    rows = []
    regions = set()
    if ec2.is_configured():
        regions.add(ec2.usual_region())
    for name in home.names():
        row, spec = _row(name, options)
        rows.append(row)
        if spec and spec.provider == "ec2":
            regions.add(spec.ec2.region)
    return rows + _unknown_clusters(regions, report)


def _unknown_clusters(regions: set[str], report: Report) -> list[dict[str, Any]]:
    """A row for each cluster in those regions of EC2 that has no specification here."""
    unknown: dict[str, dict[str, Any]] = {}
    refusals: dict[str, list[str]] = {}
    for region in sorted(regions):
        try:
            lost = adopt.lost(region)
        except ClusterError as error:
            refusals.setdefault(str(error), []).append(region)
            continue
        for cluster in lost:
            taken = f" (its name is in use here, so set {home.HOME_VARIABLE} to another folder)"
            where = taken if cluster.name in home.names() else ""
            unknown[cluster.id] = {
                "name": cluster.name,
                "provider": "ec2",
                "size": cluster.spec.size if cluster.spec else cluster.nodes,
                "running": cluster.running,
                "problem": (
                    f"{cluster.id} is not known here. To adopt it{where}: fab cluster.adopt {cluster.name}"
                    f" --id={cluster.id}{ec2.region_option(region)}"
                ),
            }
    for reason, silent_regions in refusals.items():
        there = f" in {', '.join(silent_regions)}" if all(silent_regions) else ""
        report.warn(f"EC2 could not be searched{there} for unknown clusters: {reason}")
    return list(unknown.values())


def _row(name: str, options: SshOptions) -> tuple[dict[str, Any], ClusterSpec | None]:
    row: dict[str, Any] = {"name": name, "provider": "", "size": None, "running": 0, "problem": ""}
    spec = None
    try:
        store = Store(name)
        spec = store.spec()
        row |= {"provider": spec.provider, "size": spec.size}
        provider = provider_for(spec, store, options)
        unused = spec.provider == "ec2" and not store.state().used
        machines = [] if unused else provider.nodes()
        nodes = members(machines)
        row["running"] = len([node for node in nodes if node.running])
        master = absent_master(spec, machines)
        if nodes and master:
            row["problem"] = f"its Puppet master {described(master)}. To boot it: fab up {name}"
    except ClusterError as error:
        row |= {"problem": str(error), "running": None}
    return row, spec
