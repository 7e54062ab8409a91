"""Corosync: its key, the membership, and the quorum device."""

from dataclasses import asdict
from typing import Any

from invoke.collection import Collection

from . import cluster_named, show, task
from .show.output import document, line, present, table, text


@task(changes=True)
def keygen(c: Any, name: str) -> None:
    """Generate the members' key, if there is none."""
    line(cluster_named(c, name).make_key())


@task(changes=True, help={"keep_authorities": "replace only the key and the token, which restarts nothing"})
def rotate_key(c: Any, name: str, keep_authorities: bool = False) -> None:
    """Replace Corosync's key, Puppet's token and the authorities.

    New certificate authorities restart Redis and the services with volumes, one node at a time.
    """
    if result := cluster_named(c, name).rotate_key(keep_authorities=keep_authorities):
        show.corosync.distributed(result, "corosync.rotate-key")
    else:
        line(f"{name} has a new key; its machines get it when they are booted")


@task
def render(c: Any, name: str) -> None:
    """Print corosync.conf for all existing nodes."""
    text(cluster_named(c, name).corosync_conf())


@task(changes=True)
def distribute(c: Any, name: str) -> None:
    """Install and verify corosync.conf on all nodes."""
    show.corosync.distributed(cluster_named(c, name).distribute())


@task
def status(c: Any, name: str, json: bool = False) -> None:
    """Show each node's view of the membership."""
    show.corosync.views(cluster_named(c, name).corosync_status, as_json=json)


@task(changes=True)
def address_list(c: Any, name: str) -> None:
    """Save corosync.conf on this host, without applying it."""
    text(cluster_named(c, name).update_addresses())


@task
def info(c: Any, name: str, json: bool = False) -> None:
    """List members: name, node id, address, state."""
    cluster = cluster_named(c, name)
    if json:
        document([asdict(node) | {"node_id": node.node_id} for node in cluster.nodes()])
    else:
        cells = [(n.name, n.node_id, n.address, n.state) for n in cluster.members()]
        present(table(("member", "node id", "address", "state"), cells))


@task(
    changes=True,
    help={
        "host": "own: on the Puppet master (default); [user@]host[:port]: a host outside of the"
        " cluster; off: no device",
    },
)
def device(c: Any, name: str, host: str = "own") -> None:
    """Set up or remove a quorum device.

    Its vote lets half of the nodes keep the quorum when the other half is lost.
    """
    found = cluster_named(c, name).quorum_device(host)
    if found is None:
        line(f"{name} has no quorum device")
    elif not found.address:
        line(f"{name} gets its quorum device when its nodes are booted: fab up {name}")
    else:
        line(f"{name}: {show.corosync.device_text(found)}")


ns = Collection("corosync", keygen, rotate_key, render, distribute, status)
members = Collection("members", address_list, info)
quorum = Collection("quorum", device)
