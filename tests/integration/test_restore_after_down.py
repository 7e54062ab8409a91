"""A database and the data of a service survive the end of all their machines.

A module of its own: beside the shared cluster, these two would have too little processor time.
"""

import re
import signal
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from . import test_backups
from .database import Running, url_in
from .lab import Cluster, Home
from .stores import Stores
from .test_backups import numbers
from .test_database_settings import sql
from .writer import Writer

folder = test_backups.folder


def restore_elsewhere(home: Home, suite: str, place: Path) -> None:
    """Restore the backups into another cluster and write there, which must not change them."""
    files = set(place.rglob("*"))
    home.ok("up", "clone", f"--suite={suite}")
    clone = Running(Cluster(home, "clone"), url="")

    place.chmod(0o700)
    unreadable = clone.cluster.fab("postgresql.restore", "db", f"--source={place}")
    place.chmod(0o755)
    assert "Permission denied" in unreadable.err, unreadable

    clone.cluster.ok("postgresql.restore", "db", f"--source={place}")
    primary = clone.cluster.machine(clone.primary)
    assert sql(primary, "update counter set n = n + 1 returning n", "db") == "2"
    sql(primary, "select pg_switch_wal()")
    refused = clone.cluster.fab("postgresql.backup", "db", f"--to={place}")
    assert (refused.exit, "the cluster kept-" in refused.err) == (2, True), refused

    query = """psql -XAt "$DATABASE_URL" -c 'table counter'"""
    lacking = clone.cluster.fab("service.add", "web", "/usr/bin/sleep infinity", "--database=db")
    assert (lacking.exit, "--database=db" in lacking.err) == (2, True), lacking
    document = yaml.safe_load(clone.cluster.ok("cluster.export").out)
    document["services"]["web"] = {"command": "/usr/bin/sleep infinity", "database": "db"}
    Stores(clone.cluster, home.path, document).up()
    assert clone.cluster.ok("service.run", "web", query).out.split() == ["2"]
    clone.cluster.ok("down", "--delete-data")
    clone.cluster.ok("cluster.destroy")
    assert set(place.rglob("*")) == files


def in_present_network(database: Running) -> Running:
    """New machines get the first free network of this host, which depends on the other clusters."""
    network = database.cluster.status()["nodes"][0]["address"].rpartition(".")[0]
    return replace(database, url=re.sub(r"(?<=@)\d+\.\d+\.\d+", network, database.url))


@pytest.mark.timeout(2400)  # it creates three clusters
def test_up_restores_what_down_kept_whatever_another_cluster_does(
    home: Home, suite: str, folder: Path
) -> None:
    home.ok("up", "kept", f"--suite={suite}")
    cluster = Cluster(home, "kept")
    link = "mkdir -m 700 /srv/notes && ln -s /srv/notes /var/lib/notes"
    cluster.machine(1).said(f"{link} && echo hello >/var/lib/notes/today && chown -R daemon /srv/notes")
    bound = ("--on=1", "--no-failover", "--data=/var/lib/notes")
    cluster.ok("service.add", "notes", "/usr/bin/sleep infinity", *bound)
    options = ("--setting=max_connections=300", "--locale=de_DE.UTF-8")
    database = Running(cluster, url_in(cluster.ok("postgresql.add", "db", *options).out))
    exported = home.path.with_name("kept.yaml")
    exported.write_text(cluster.ok("cluster.export").out)
    home.ok("plan", f"--file={exported}", "--check")
    refused = cluster.fab("down")
    assert (refused.exit, "--to=FOLDER" in refused.err) == (2, True)
    cluster.ok("postgresql.backup", "db", f"--to={folder}/kept")
    Writer(database.url).query("create table counter as select 1 as n", patience=30)
    cluster.ok("postgresql.switch", "db")

    stopped = home.start("down", "kept")
    assert stopped.stderr
    next(line for line in stopped.stderr if line.startswith("complete the backups"))
    stopped.send_signal(signal.SIGINT)
    stopped.communicate(timeout=300)

    bundles = list(folder.glob("kept/db/backup/db/2*/bundle/1"))
    assert bundles
    for bundle in bundles:
        bundle.write_text("damaged")
    failed = cluster.fab("down")
    assert (failed.exit, "No machine was deleted" in failed.err) == (1, True), failed
    cluster.ok("up")
    assert numbers(database) == ["1"]
    cluster.ok("postgresql.backup", "db", "--full")

    cluster.ok("down")
    restore_elsewhere(home, suite, folder / "kept")
    cluster.ok("up")
    assert numbers(in_present_network(database)) == ["1"]
    notes = "stat -L -c %U:%a /var/lib/notes && cat /var/lib/notes/today"
    assert cluster.machine(1).said(notes) == "daemon:700\nhello"
    cluster.ok("postgresql.remove", "db", "--delete-data")
    cluster.ok("cluster.nodes.replace", "1")
    assert cluster.machine(1).said(notes) == "daemon:700\nhello"
    assert cluster.runs_on("notes") == ["node1"]
    cluster.ok("down", "--delete-data")
    cluster.ok("cluster.destroy")
