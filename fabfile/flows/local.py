"""This host: its packages, its images, and its machines."""

from ..core.errors import NotFound, Preflight, Problem, UsageError, named
from ..core.preview import Step
from ..core.report import Report, listed
from ..core.spec.cluster import SUITES
from ..effects import changes
from ..effects.providers.local import provider as local


def prepare(report: Report, *, outbound: bool = False) -> str:
    """Install the packages that this host lacks to run machines.  Returns which those were, in a sentence.

    Raises Preflight if it lacks anything else, before anything is installed.
    """
    with report.step("prepare this host"):
        missing, others = local.lacking(outbound=outbound)
        if others and not changes.active():
            raise Preflight(others)
        to_do = [*others, *(f"install the package {name}" for name in missing)]
        changes.begin(*(Step("this host", text) for text in to_do))
        if not missing:
            return "no packages were missing"
        local.install_packages(report, outbound=outbound)
        if found := local.problems(outbound=outbound):  # some can be tried only with those packages
            raise Preflight(found)
        return f"installed {', '.join(missing)}"


def image(suite: str, report: Report) -> str:
    """Build the image of that Debian release unless it exists.  Returns its path."""
    if suite not in SUITES:
        raise Preflight(f"no Debian release {suite!r} for nodes: choose one of {', '.join(SUITES)}")
    local.require()
    changes.begin(*local.image_steps(suite))
    with report.step(f"image of {suite}"):
        return local.image(suite, report)


def clusters() -> list[tuple[str, str, str]]:
    """Every cluster of any user on this host: id, network number, number of machines."""
    local.require()
    return [(cluster, number, machines) for cluster, number, machines in local.rows("clusters")]


def purge(cluster_id: str, *, delete_data: bool = False) -> None:
    """Remove everything that a cluster has on this host by its id, also when its specification is lost.

    Raises NotFound, and UsageError without `delete_data` if the machines have databases or services' data.
    """
    known = [row[0] for row in clusters()]
    if cluster_id not in known:
        raise NotFound(f"no cluster {cluster_id!r} on this host (known: {', '.join(known) or 'none'})")
    if not delete_data:
        _require_no_data(cluster_id)
    machines = [
        Step(f"{cluster_id}/{row[0]}", "remove this machine") for row in local.rows("list", cluster_id)
    ]
    changes.begin(*machines, Step(cluster_id, "remove its network on this host"))
    local.rows("purge", cluster_id)


def _require_no_data(cluster_id: str) -> None:
    losses = []
    if databases := [row[0] for row in local.rows("databases", cluster_id)]:
        losses.append(f"all replicas of the database {listed(databases)}")
    if folders := [row[0] for row in local.rows("data", cluster_id)]:
        losses.append(f"the data of services in {listed(folders)}")
    if losses:
        text = f"this would delete {' and '.join(losses)}. To delete them, add {named('delete_data')}"
        raise UsageError(Problem(cluster_id, "delete_data", text))
