"""Tasks of ad-hoc clusters."""

from typing import Any

from . import accepts, cluster_named, node_named, options, show, task
from .options import flags
from .show.output import line

# Properties of all hosts.
_HOST = ("user", "port", "key", "jump", "workdir")


@task(
    changes=True,
    help={
        **flags.helps("adhoc.create"),
        "host": "[user@]host[:port] of a node; may be repeated, in the order of the nodes",
        "file": "a YAML file that describes the hosts",
        "user": "the account to log in to: root, or one that may use sudo (default: as ssh would)",
        "port": "the port of the hosts' SSH servers (default: as ssh would)",
        "key": "a private key file that the hosts accept",
        "jump": "jump hosts: [user@]host[:port], separated by commas",
        "workdir": "the directory that WORKDIR stands for in services",
        "puppet_master": "the host of the Puppet master, a node or another host (default: the first node)",
    },
    iterable=["host", *flags.repeatable("adhoc.create")],
)
@accepts(dict.fromkeys(("file", *_HOST), "") | flags.defaults("adhoc.create"))
def create(c: Any, name: str, host: list[str], *, file: str, **arguments: Any) -> None:
    """Create a cluster of existing hosts, without connecting."""
    wanted = options.parse.request("adhoc.create", name, {**arguments, "provider": "adhoc"}).wanted
    usual = {key: arguments[key] for key in _HOST}
    show.clusters.created(cluster_named(c, name).define_adhoc(wanted, host, file=file, usual=usual))


@task(changes=True, help={"file": "a YAML file that describes the hosts and their fence devices"})
def fence(c: Any, name: str, file: str) -> None:
    """Set the fence devices of the hosts."""
    cluster = cluster_named(c, name)
    fenced = cluster.fence_hosts(file)
    size = cluster.spec().size
    line(f"{name}: {len(fenced)} of {size} hosts have a fence device. Next: fab up {name}")


@task(changes=True, help={"host": "[user@]host[:port] of the new host"})
def replace(c: Any, name: str, index: str, host: str) -> None:
    """Replace a host that is permanently lost."""
    cluster, node = node_named(c, name, index)
    chosen = cluster.replace_host(node, host)
    line(f"{name}: node {index} will be {chosen}. Next: fab up {name}")


@task(changes=True)
def forget(c: Any, name: str, index: str) -> None:
    """Skip an unreachable host on termination."""
    cluster, node = node_named(c, name, index)
    host = cluster.forget_host(node)
    line(
        f"{name}: when you terminate the cluster, {host} will be skipped, and its files will stay there. To"
        f" use another host in its place: fab adhoc.replace {name} {index} HOST"
    )
