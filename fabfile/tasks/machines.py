"""A cluster's nodes: boot, list, log in, run commands, power; add, remove, replace, terminate."""

from typing import Any

from invoke.exceptions import Exit
from invoke.runners import normalize_hide

from ..core.errors import Problem, UsageError, named
from . import cluster_named, node_named, options, show, task
from .show.output import line, results
lazy from ..core.spec.node import Node


@task(
    changes=True,
    help={
        "wait_timeout": "seconds to wait for the machines; 0: return as soon as they are launched",
    },
)
def boot(c: Any, name: str, wait_timeout: str = "", force: bool = False) -> None:
    """Boot, provision and form the cluster."""
    cluster, number_for = cluster_named(c, name), options.parse.number_for
    timeout = number_for(cluster, wait_timeout, "wait_timeout", least=0) if wait_timeout else None
    if timeout == 0:
        show.clusters.nodes(cluster.launch(force=force))
    else:
        show.clusters.status(cluster.boot(timeout=timeout, force=force))


@task(name="list")
def list_nodes(c: Any, name: str, json: bool = False) -> None:
    """List the machines and their current state."""
    show.clusters.nodes(cluster_named(c, name).machines(), as_json=json)


@task(
    changes=True,
    help={
        "pem": "the private key file to log in with",
        "command": "a command to run instead of a shell",
    },
)
def ssh(c: Any, name: str, index: str, pem: str = "", command: str = "") -> None:
    """Open a shell on a node."""
    cluster, node = node_named(c, name, index)
    cluster.ssh(node, pem=pem, command=command)


@task(
    changes=True,
    help={
        "command": "a shell command line",
        "on": "only on this node; an index, from 0",
    },
)
def run(c: Any, name: str, command: str, on: str = "", json: bool = False) -> None:
    """Run a command on all nodes at once.

    Exits with 3 if a node that should be running is not.  A node that was switched off by power-off is only
    reported.
    """
    cluster, hide = cluster_named(c, name), c.config.run.hide
    index = options.parse.index_or_any(cluster, on)
    try:
        hidden = tuple(normalize_hide(hide))
    except ValueError:
        text = f"--hide (run.hide in fabric.yaml) must be one of stdout, stderr, both, got {hide!r}"
        raise UsageError(text) from None
    with show.lines.printing(quiet=json) as hear:
        found, error = results(lambda: cluster.run(command, on=index, hear=hear, hide=hidden))
        if json:
            show.lines.answers(found, error)
        if error:
            raise error
    # Exit with the highest exit code; with --warn-only, the next task runs.
    worst = max((result.exit for result in found.values()), default=0)
    if worst and not c.config.run.warn:
        raise Exit(code=worst)


_MOVE = {
    "on": "only this node; an index, from 0",
    "sudo": "read or write the files as root",
}


@task(
    changes=True,
    help={
        "src": "a local file or directory",
        "dst": "the path on the nodes; a trailing slash names the directory to copy into",
        **_MOVE,
        "keep": "save it in the specification, so that Puppet installs it on all current and future nodes",
        "type": "with --keep: only the nodes of this type",
    },
)
def put(
    c: Any,
    name: str,
    src: str,
    dst: str,
    on: str = "",
    sudo: bool = False,
    json: bool = False,
    keep: bool = False,
    type: str = "",
) -> None:
    """Copy a file or directory to all nodes."""
    cluster = cluster_named(c, name)
    typed = options.parse.Typed()
    if keep and on:
        typed.problem("on", "cannot be kept: give that node a type, and use --type")
    if type and not keep:
        typed.problem("type", "needs --keep. To copy to one node, use --on")
    typed.refuse(cluster.spec)
    if keep:
        show.lines.moved(lambda: cluster.keep_file(src, dst, sudo=sudo, type=type), as_json=json)
        return
    index = options.parse.index_or_any(cluster, on)
    show.lines.moved(lambda: cluster.put(src, dst, on=index, sudo=sudo), as_json=json)


@task(
    changes=True,
    help={
        "src": "a file or directory on the nodes",
        "dst": "a local directory; each node's copy goes to DST/NODE/",
        **_MOVE,
    },
)
def get(c: Any, name: str, src: str, dst: str, on: str = "", sudo: bool = False, json: bool = False) -> None:
    """Copy a file or directory from all nodes."""
    cluster = cluster_named(c, name)
    index = options.parse.index_or_any(cluster, on)
    show.lines.moved(lambda: cluster.get(src, dst, on=index, sudo=sudo), as_json=json)


@task(
    changes=True,
    name="import",
    help={
        "ids": "the instances' ids, as one argument: 'i-… i-…'",
        "user": "the account to log in to now (default: the cluster's)",
        "pem": "a private key file that the instances accept",
    },
)
def import_nodes(c: Any, name: str, ids: str, user: str = "", pem: str = "") -> None:
    """Import existing EC2 instances as nodes."""
    taken = cluster_named(c, name).import_instances(ids.replace(",", " ").split(), user=user, pem=pem)
    nodes = ", ".join(f"{node.id} is {node.name}" for node in taken)
    line(f"{name}: {nodes}. Next: fab cluster.nodes.boot {name}")


@task(
    changes=True,
    help={
        "user": "the account to log in to (default: the cluster's)",
        "pem": "a private key file that the instance accepts",
    },
)
def release(c: Any, name: str, index: str, user: str = "", pem: str = "") -> None:
    """Release an imported instance and restore its earlier state."""
    cluster, node = node_named(c, name, index)
    gone = cluster.release_node(node, user=user, pem=pem)
    line(f"{name}: {gone.id} is released and keeps running. To launch a new {gone.name}: fab up {name}")


def _show_power(node: Node) -> None:
    line(f"{node.name} is {node.state}")


@task(changes=True)
def power_off(c: Any, name: str, index: str) -> None:
    """Cut a node's power, as a failure would."""
    cluster, node = node_named(c, name, index)
    _show_power(cluster.power_off(node))


@task(changes=True)
def power_on(c: Any, name: str, index: str) -> None:
    """Switch a node on; it rejoins its cluster."""
    cluster, node = node_named(c, name, index)
    _show_power(cluster.power_on(node))


@task(changes=True)
def reboot(c: Any, name: str, index: str) -> None:
    """Cut a node's power and restore it."""
    cluster, node = node_named(c, name, index)
    _show_power(cluster.reboot(node))


@task(changes=True, help={"off": "end the standby, so that the node runs services again"})
def standby(c: Any, name: str, index: str, off: bool = False) -> None:
    """Put a node into standby, without services.

    Its services move to other nodes first.  It remains a member of the cluster and counts for the quorum.
    --off ends the standby.
    """
    cluster, node = node_named(c, name, index)
    moved = cluster.standby(node, on=not off)
    line(f"node{node} {'may run services again' if off else 'is in standby and runs no services'}")
    for service in moved:
        show.services.service(service)


@task(
    changes=True,
    help={"type": "a name of your choice, or 'default'; the types redis and cdn also add a Sirikata service"},
)
def set_type(c: Any, name: str, index: str, type: str) -> None:
    """Set a node's type, which selects its software and services."""
    cluster, node = node_named(c, name, index)
    done = cluster.set_type(node, type)
    line(f"{done.node} now has type {done.type}")
    for note in done.notes:
        line(f"  {note}")
    if done.service is not None:
        show.services.service(done.service)


@task(
    changes=True,
    help={
        "index": "only this node, from 0; 'up' launches a new machine for it",
        "force": "terminate that node even if the cluster loses its quorum",
        "delete_data": "give up the data of their services, and the last replicas of databases",
    },
)
def terminate(
    c: Any, name: str, index: str | None = None, force: bool = False, delete_data: bool = False
) -> None:
    """Terminate all machines, or one node's machine."""
    if index is not None:  # an empty value, for example of an unset variable, does not mean all nodes
        cluster, node = node_named(c, name, index)
        _show_power(cluster.terminate_node(node, force=force, delete_data=delete_data))
    elif force:
        text = (
            f"{named('force')} applies to one node: add {named('index')}=INDEX, or leave {named('force')} out"
        )
        raise UsageError([Problem("", "force", text)])
    else:
        show.clusters.terminated(name, cluster_named(c, name).terminate(delete_data=delete_data))


@task(
    changes=True,
    help={
        "count": "the number of new nodes (default 1)",
        "host": "[user@]host[:port] of a new host, in a cluster of your own hosts; may be repeated",
    },
    iterable=["host"],
)
def add(c: Any, name: str, host: list[str], count: str = "1", force: bool = False) -> None:
    """Add nodes to a running cluster."""
    cluster = cluster_named(c, name)
    number = options.parse.number_for(cluster, count, "count", least=1)
    show.clusters.status(cluster.add_nodes(number, hosts=host, force=force))


@task(changes=True)
def remove(c: Any, name: str, index: str) -> None:
    """Remove a node for good.

    Its services move to other nodes first.  Its name is never used again.
    """
    cluster, node = node_named(c, name, index)
    show.clusters.status(cluster.remove_node(node))


@task(
    changes=True,
    help={
        "host": "[user@]host[:port] of the new host, in a cluster of your own hosts",
        "instance_type": "the EC2 instance type of the new machine and of later replacements",
        "disk": "the disk size in GiB of the new machine on EC2 and of later replacements",
    },
)
def replace(c: Any, name: str, index: str, host: str = "", instance_type: str = "", disk: str = "") -> None:
    """Replace the machine of a node."""
    cluster, node = node_named(c, name, index)
    show.clusters.status(cluster.replace_node(node, host=host, instance_type=instance_type, disk=disk))
