"""The whole cluster in one command: `up` and `down`."""

from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Any

from .. import library
from ..core.consent import Consent
from ..core.errors import Problem, UsageError, named
from . import accepts, cluster_named, clusterfile, options, show, task
from .options import flags
lazy from ..core.clusterfile.read import ClusterFile


@task(
    changes=True,
    help={
        **flags.helps("up"),
        "file": "make the cluster match this cluster file, which also supplies the cluster's name; or"
        " several, with commas between them",
        "yes": "confirm the steps of --size or --file that delete something, or undo a command",
        "delete_data": (
            "confirm deleting the data of entries that you removed from --file, or going on without lost data"
        ),
        "keep_data": "refuse --delete-data",
        "restore": "make a new cluster from the backups that --file names",
        "drill": (
            "restore those backups into the local cluster NAME-drill, without jobs, alerts, a heartbeat or"
            " outbound access; --suite chooses its Debian release"
        ),
        "time": "the moment to restore: '2026-12-24 18:30' (default: the last one in the backups)",
    },
    iterable=flags.repeatable("up"),
)
@accepts(
    {
        **flags.defaults("up"),
        "force": False,
        "yes": False,
        "file": "",
        "delete_data": False,
        "keep_data": False,
        "restore": False,
        "time": "",
        "drill": False,
    }
)
def up(
    c: Any,
    name: str,
    *,
    force: bool,
    yes: bool,
    file: str,
    delete_data: bool,
    keep_data: bool,
    restore: bool,
    time: str,
    drill: bool,
    **arguments: Any,
) -> None:
    """Create or repair a cluster; show its status.

    Boots, provisions and forms the cluster, and adds its missing services.  If you run it again, it
    repairs only what is missing.  With --file, NAME may be left out.
    """
    if file:
        typed = options.parse.Typed()
        moment = options.parse.moment(typed, time)
        described = _read_cluster_file(typed, file, {**arguments, "suite": ""} if drill else arguments)
        if drill:
            name = "" if name == described.spec.name else name
            described = library.clusterfile.drill(described, arguments["suite"])
        confirm = clusterfile.confirm if clusterfile.has_terminal() else None
        consent = Consent(yes=yes, delete_data=delete_data, keep_data=keep_data, confirm=confirm)
        status = cluster_named(c, name or described.spec.name).apply_with(
            described, consent, restore=restore, time=moment, force=force, added=clusterfile.show_database
        )
        show.clusters.brought_up(status, () if described.has_cluster else described.owners)
        return
    of_file = {"keep_data": keep_data, "restore": restore, "time": time, "drill": drill}
    if given := [flag for flag, value in of_file.items() if value]:
        raise UsageError(Problem("", flag, f"{named(flag)} needs {named('file')}") for flag in given)

    cluster = cluster_named(c, name)
    needs_provider = any(flag.option.provider and arguments[flag.parameter] for flag in flags.of_task("up"))
    if needs_provider and not arguments["provider"]:
        with suppress(UsageError):  # an invalid name, which is reported below
            # Flags cannot describe own hosts, and their cluster checks each option itself.
            if cluster.exists and cluster.spec().provider != "adhoc":
                arguments["provider"] = cluster.spec().provider
    request = options.parse.request("up", name, arguments, partial(options.defaults.with_ec2, c, only=True))
    status = cluster.bring_up(
        request.wanted, request.stated, force=force, shrink=yes, delete_data=delete_data
    )
    show.clusters.brought_up(status)


def _read_cluster_file(typed: options.parse.Typed, file: str, arguments: Mapping[str, Any]) -> ClusterFile:
    """The cluster of a file.  Raises UsageError with its problems, and with options beside it."""
    for flag in flags.of_task("up"):
        if arguments[flag.parameter]:
            typed.problem(flag.parameter, f"cannot be combined with {named('file')}: set it in the file")
    typed.refuse(lambda: library.read_cluster_file(file))
    return library.read_cluster_file(file)


@task(
    changes=True,
    help={"delete_data": "delete its databases, volumes, Redis and the data of its services, too"},
)
def down(c: Any, name: str, delete_data: bool = False) -> None:
    """Delete all machines and their files; 'up' boots new ones.

    The specification and the services' definitions stay.  Your own hosts only leave the cluster.
    """
    show.clusters.terminated(name, cluster_named(c, name).terminate(delete_data=delete_data))
