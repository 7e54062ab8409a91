"""The whole cluster in one command: `up` and `down`."""

from contextlib import suppress
from functools import partial
from typing import Any

from ..core.errors import UsageError
from . import accepts, cluster_named, options, show, task
from .options import flags


@task(
    changes=True,
    help={**flags.helps("up"), "yes": "confirm that nodes are removed if --size is smaller than the cluster"},
    iterable=flags.repeatable("up"),
)
@accepts({**flags.defaults("up"), "force": False, "yes": False})
def up(c: Any, name: str, *, force: bool, yes: bool, **arguments: Any) -> None:
    """Create or repair a cluster; show its status.

    Boots, provisions and forms the cluster, and adds its missing services.  If you run it again, it
    repairs only what is missing.
    """
    cluster = cluster_named(c, name)
    needs_provider = any(flag.option.provider and arguments[flag.parameter] for flag in flags.of_task("up"))
    if needs_provider and not arguments["provider"]:
        with suppress(UsageError):  # an invalid name, which is reported below
            if cluster.exists:
                arguments["provider"] = cluster.spec().provider
    request = options.parse.request("up", name, arguments, partial(options.defaults.with_ec2, c, only=True))
    show.clusters.status(cluster.bring_up(request.wanted, request.stated, force=force, shrink=yes))


@task(changes=True, help={"delete_data": "delete its databases, too"})
def down(c: Any, name: str, delete_data: bool = False) -> None:
    """Delete all machines and their files; 'up' boots new ones.

    The specification and the services' definitions stay.  Your own hosts only leave the cluster.
    """
    show.clusters.terminated(name, cluster_named(c, name).terminate(delete_data=delete_data))
