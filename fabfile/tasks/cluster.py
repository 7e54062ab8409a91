"""Clusters: create, list, show, watch, destroy."""

import time
from functools import partial
from typing import Any

from invoke.exceptions import Exit

from .. import library
from ..console import streams
from ..core.errors import named, shown
from ..core.printable import printable_line
from ..core.spec.ec2 import KEEP_QUORUM
from . import accepts, cluster_named, options, show, task
from .options import flags
from .show.output import document, line, present, table, text
from .show.progress import reporter


@task(
    changes=True,
    help={
        **flags.helps("cluster.create"),
        "size": "the number of nodes, 1 to 32",
        "puppet_master": (
            "the host of the Puppet master; 'own': a separate machine of the cluster; 'localhost': this host"
        ),
        "keypair": "the EC2 key pair; local clusters generate their own key",
        "provider": "ec2 (default) or local; for existing hosts use adhoc.create",
        "keep_quorum": "use spot instances, except for the Puppet master and a majority of the nodes",
    },
    iterable=flags.repeatable("cluster.create"),
)
@accepts({**flags.defaults("cluster.create"), "keep_quorum": False})
def create(
    c: Any,
    name: str,
    size: str,
    puppet_master: str,
    keypair: str,
    subnet: list[str],
    tag: list[str],
    provider: str = "ec2",
    **arguments: Any,
) -> None:
    """Save a cluster's specification, without booting machines."""
    arguments |= {"size": size, "provider": provider, "keypair": keypair, "subnet": subnet, "tag": tag}
    arguments["puppet_master"] = "" if puppet_master == "own" else puppet_master
    if arguments["keep_quorum"]:
        arguments["spot"] = KEEP_QUORUM
    request = options.parse.request("cluster.create", name, arguments, partial(options.defaults.with_ec2, c))
    show.clusters.created(cluster_named(c, name).define(request.wanted))


@task(name="list")
def list_clusters(c: Any, json: bool = False) -> None:
    """List all clusters."""
    rows = library.overview(reporter(), c.config)
    if json:
        document(rows)
    elif not rows:
        line("no clusters yet. Create one: fab up demo")
    else:
        cells = [
            (
                r["name"],
                r["provider"],
                "/".join("?" if r[key] is None else str(r[key]) for key in ("running", "size")),
                r["problem"],
            )
            for r in rows
        ]
        present(table(("cluster", "provider", "running", "problem"), cells))
    # Exit with 3 if some specifications cannot be read, with 1 if none can.
    if unknown := [row for row in rows if row["size"] is None]:
        raise Exit(code=1 if len(unknown) == len(rows) else 3)


@task(name="show")
def show_cluster(c: Any, name: str, json: bool = False) -> None:
    """Show a cluster's specification and machines."""
    show.clusters.described(cluster_named(c, name).show(), as_json=json)


@task(
    help={
        "watch": "refresh the output every second, until interrupted",
        "wait": "wait up to this many seconds until all nodes and services run; else exit with 1",
        "check": "exit with 1 on any problem that raises an alert, such as a lost node or a full disk",
    }
)
def status(
    c: Any, name: str, json: bool = False, watch: bool = False, wait: str = "", check: bool = False
) -> None:
    """Show nodes, quorum, services and problems."""
    typed, cluster = options.parse.Typed(), cluster_named(c, name)
    seconds = typed.number(wait, "wait", least=0) if wait else None
    if watch and wait:
        typed.problem("watch", f"and {named('wait')} cannot be combined: leave one of them out")
    if watch and check:
        typed.problem("watch", f"and {named('check')} cannot be combined: leave one of them out")
    typed.refuse(cluster.spec)
    if watch:
        show.clusters.watch(cluster.watch())
    elif check:
        checked = cluster.check(wait=seconds)
        show.clusters.status(checked.status, as_json=json, verdict=seconds is not None)
        show.alerts.verdict(checked)
    else:
        show.clusters.status(cluster.status(wait=seconds), as_json=json, verdict=seconds is not None)


@task(
    help={
        "since": "only the events of this last period: 90s, 30m, 1h or 7d (default: all)",
        "follow": "keep printing new events, until interrupted; with --json, one object on each line",
    }
)
def timeline(c: Any, name: str, since: str = "", follow: bool = False, json: bool = False) -> None:
    """List what has happened: lost nodes, failures, moves, deployments, commands and alerts."""
    cluster = cluster_named(c, name)
    typed = options.parse.Typed()
    seconds = typed.value(lambda: options.parse.seconds_of(since, "since"), instead=None) if since else None
    typed.refuse(cluster.spec)
    if follow:
        show.alerts.follow(cluster.follow_timeline(seconds), as_json=json)
    else:
        show.alerts.timeline(cluster.timeline(seconds), as_json=json)


@task(
    changes=True,
    help={
        "repair": "replace lost machines, as 'up' would",
        "every": "seconds between two checks (default 10)",
    },
)
def watch(c: Any, name: str, repair: bool = False, every: str = "10") -> None:
    """Print each change of a cluster's state."""
    cluster = cluster_named(c, name)
    seconds = options.parse.number_for(cluster, every, "every", least=1)
    for event in cluster.events(repair=repair, every=seconds):
        line(f"{time.strftime('%H:%M:%S')} {event.subject}: {printable_line(event.text)}")
        streams.flush()


@task(
    changes=True,
    help={
        "state": "on or off",
        "node": "only this node and its services; an index, from 0",
        "service": "only this service",
    },
)
def maintenance(c: Any, name: str, state: str, node: str = "", service: str = "") -> None:
    """Switch Pacemaker's maintenance mode on or off.

    In maintenance mode services keep running, but Pacemaker does not monitor, restart or move them.
    """
    typed, cluster = options.parse.Typed(), cluster_named(c, name)
    if state not in ("on", "off"):
        typed.problem("state", f"must be on or off, got {shown(state)}")
    index = typed.number(node, "node") if node else None
    typed.refuse(cluster.spec)
    what = cluster.maintenance(on=state == "on", node=index, service=service)
    line(f"{what} {'is in maintenance: services run unmonitored' if state == 'on' else 'is monitored again'}")


@task(
    changes=True,
    help={
        "restart": "restart Corosync and Pacemaker",
        "reboot": "reboot the machines",
        "upgrade": "install Debian updates, and reboot the machines that require it",
        "run": "run a shell command line",
        "on": "only on this node; an index, from 0",
        "release": "replace all machines, at the same time, with new ones of this Debian release: trixie;"
        " services stop meanwhile, and files on the machines are lost",
        "release_hosts": "with --release on your own hosts: save all data here, and stop the cluster until"
        " you have upgraded them",
    },
)
def roll(
    c: Any,
    name: str,
    restart: bool = False,
    reboot: bool = False,
    upgrade: bool = False,
    run: str = "",
    on: str = "",
    release: str = "",
    release_hosts: bool = False,
) -> None:
    """Restart, reboot or upgrade nodes one by one.

    The services of each node move to other nodes first, except with --release.  The coordinator is last.
    """
    typed, cluster = options.parse.Typed(), cluster_named(c, name)
    given = {"restart": restart, "reboot": reboot, "upgrade": upgrade, "run": run}
    kinds = [kind for kind in options.parse.KINDS if given[kind]]
    if release:
        if on or kinds:
            typed.problem("release", "replaces all machines at once: leave the other options out")
        typed.refuse(cluster.spec)
        status = cluster.change_release(release, release_hosts=release_hosts)
        if release_hosts:
            line(f"Give all hosts Debian {release}, then: fab up {name}")
        else:
            show.clusters.status(status)
        return
    if release_hosts:
        typed.problem("release_hosts", f"needs {named('release')}")
    work = typed.value(lambda: options.parse.chosen(kinds, run), instead=options.parse.Work("restart"))
    index = typed.number(on, "on") if on else None
    typed.refuse(cluster.spec)
    with show.lines.printing(quiet=False) as hear:
        done = cluster.roll(work.kind, work.command, on=index, hear=hear)
    line(f"{name}: done on {', '.join(done)}" if done else f"{name}: no changes")


@task(
    changes=True,
    help={
        "region": "the cluster's AWS region",
        "id": "the cluster's id, if several clusters have that name",
        "pem": "a private key file that its machines accept",
        "host": "for a cluster of your own hosts, one of them, as [user@]host[:port]",
    },
)
def adopt(c: Any, name: str, region: str = "", id: str = "", pem: str = "", host: str = "") -> None:
    """Fetch a cluster's specification and keys from its machines."""
    hosts = [host] if host else []
    recovered = cluster_named(c, name).adopt(region=region, cluster_id=id, pem=pem, hosts=hosts)
    line(f"{name}: recovered {', '.join(recovered)}. Next: fab cluster.status {name}")


@task(help={"app": "print the file of this application instead"})
def export(c: Any, name: str, app: str = "") -> None:
    """Print a cluster as a cluster file, without secrets."""
    text(cluster_named(c, name).export(app=app))


@task(changes=True)
def destroy(c: Any, name: str) -> None:
    """Delete a cluster's specification and keys.

    Refuses while the cluster still has machines.  Its backups stay, and their key is kept in a file.
    """
    cluster_named(c, name).destroy()
    line(f"{name} is destroyed")
