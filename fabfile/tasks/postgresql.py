"""PostgreSQL: a database with a copy on every node and an address that follows the primary."""

from collections.abc import Callable
from typing import Any

from ..core.errors import Unfinished, named
from ..core.spec.database import PORT, Database
from . import accepts, cluster_named, clusterfile, node_named, options, show, task
from .options import database as flags
from .show.output import line
lazy from ..core.postgresql.status import DatabaseView

_ID = {"id": "the database's id"}


@task(
    changes=True,
    help={
        "id": "lower-case letters, digits, _ and -",
        **flags.helps(),
        "unset": "remove a setting, a file of --conf, a client, an extension or a container login, by its"
        " name; may be repeated",
        "delete_data": "create it again, empty, if it is lost without backups; also a dropped database",
    },
    iterable=[*flags.REPEATABLE, "unset"],
)
@accepts({**flags.DEFAULTS, "unset": [], "delete_data": False})
def add(c: Any, name: str, id: str, *, unset: list[str], delete_data: bool, **arguments: Any) -> None:
    """Run PostgreSQL with a replica on every node.

    If the primary is lost, a standby takes over within seconds, with its address and every
    acknowledged write.  For an existing database, the given options are changed.
    """
    typed, cluster = options.parse.Typed(), cluster_named(c, name)
    wanted = flags.parse(id, arguments, typed)
    removed = list(unset)
    if arguments["port"]:
        removed.append("port")  # so that the default replaces another port, too
    typed.refuse(cluster.spec)
    _show_added(lambda: cluster.add_database(wanted, unset=removed, delete_data=delete_data))


def _show_added(add: Callable[[], tuple[DatabaseView, dict[str, str]]]) -> None:
    """New passwords are shown only once, so also when the command fails after it has made them."""
    try:
        show.postgresql.added(*add())
    except Unfinished as error:
        show.postgresql.added(*error.result)
        raise


@task(help=_ID)
def status(c: Any, name: str, id: str, json: bool = False) -> None:
    """Show the primary, the standbys, and the effect of a lost node."""
    show.postgresql.status(cluster_named(c, name).database(id), as_json=json)


@task(
    changes=True,
    help={**_ID, "index": "the index of the new primary, from 0 (default: the standby that is most current)"},
)
def switch(c: Any, name: str, id: str, index: str = "") -> None:
    """Make another node the primary.

    Writes wait for some seconds.
    """
    cluster = cluster_named(c, name)
    node = options.parse.number_for(cluster, index, "index") if index else None
    show.postgresql.status(cluster.switch_database(id, node))


@task(changes=True, help=_ID)
def convert(c: Any, name: str, id: str) -> None:
    """Convert a database of an earlier version to Patroni.

    Its data, address, passwords, settings and backups stay.  Writes wait for some seconds.
    """
    show.postgresql.status(cluster_named(c, name).convert_database(id))


@task(
    changes=True,
    help={
        **_ID,
        "to": (
            "the repository for this and later backups: a folder that is mounted on all nodes, or"
            " s3://BUCKET/FOLDER (default: as before)"
        ),
        "full": "copy every file, not only the changes since the last backup",
        "unencrypted": "allow a new bucket although the cluster has no backup key",
    },
)
def backup(
    c: Any,
    name: str,
    id: str,
    to: str = "",
    json: bool = False,
    full: bool = False,
    unencrypted: bool = False,
) -> None:
    """Back up a database now and each night, and archive its WAL.

    Each moment since the first backup can be restored.  If a folder is on a local cluster's
    host, all its machines get it; elsewhere, mount it on all nodes.  For S3, set
    AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the variables that the cluster file names; nodes on EC2
    use their instance profile.
    """
    repository = cluster_named(c, name).back_up_database(id, to, full=full, unencrypted=unencrypted)
    show.postgresql.backups(repository, as_json=json)


@task(changes=True, help={**_ID, "time": "the moment to restore (default: the last one in the backups)"})
def check_backup(c: Any, name: str, id: str, time: str = "", json: bool = False) -> None:
    """Restore the backups into a scratch folder, and verify them.

    A standby does the work, and needs room for a second copy.  The database is not touched.
    """
    typed = options.parse.Typed()
    cluster = cluster_named(c, name)
    moment = options.parse.moment(typed, time)
    typed.refuse(cluster.spec)
    show.postgresql.checked(cluster.check_database_backup(id, moment), as_json=json)


@task(
    changes=True,
    help={
        "id": "the database's id; with --into also ID/NAME",
        "time": "the moment to return to: '2026-12-24 18:30' (default: the latest)",
        "into": "only load a copy: into a new database NAME beside it, or into another ID or ID/NAME",
        "source": "the repository from which to create a new database, in the format of --to",
        "address": "the address of a database that is created: an unused one, or auto (default)",
        "port": f"its port (default {PORT})",
        "delete_data": "restore it even if it does not run, so that its latest writes cannot be stored;"
        " with --into, replace an existing database without a question",
    },
)
def restore(
    c: Any,
    name: str,
    id: str,
    time: str = "",
    source: str = "",
    address: str = "auto",
    port: str = str(PORT),
    delete_data: bool = False,
    into: str | None = None,
    json: bool = False,
) -> None:
    """Return a database to its state at an earlier moment, or copy that state.

    Its current state stays in the backups, so another restore can undo this restore.
    """
    typed, cluster = options.parse.Typed(), cluster_named(c, name)
    moment = options.parse.moment(typed, time)
    if into is not None:
        of_new_server = {"source": source, "address": address != "auto", "port": port != str(PORT)}
        for flag in filter(of_new_server.get, of_new_server):
            typed.problem(flag, f"is for a new server, and {named('into')} for a running one: leave one out")
        if not into:  # as from a variable that is not set, which must not rewind the original
            typed.problem("into", "needs a name")
        typed.refuse(cluster.spec)
        confirm = clusterfile.confirm if clusterfile.has_terminal() else None
        copy = cluster.copy_database(id, into, moment, delete_data=delete_data, confirm=confirm)
        show.postgresql.copied(copy, as_json=json)
        return
    if json:
        typed.problem("json", f"needs {named('into')}")
    wanted = Database(
        id=id, address=address, port=typed.number(port, "port", instead=PORT), backup=source.rstrip("/")
    )
    typed.refuse(cluster.spec)
    _show_added(lambda: cluster.restore_database(wanted, moment, delete_data=delete_data))


@task(changes=True, help=_ID)
def restart(c: Any, name: str, id: str) -> None:
    """Restart the servers, to apply settings that need it."""
    show.postgresql.status(cluster_named(c, name).restart_database(id))


@task(changes=True, help=_ID)
def rotate_password(c: Any, name: str, id: str) -> None:
    """Replace the replication password on all nodes."""
    cluster_named(c, name).rotate_replication_password(id)
    line(f"{id} has a new replication password")


@task(changes=True, help={**_ID, "index": "the node whose replica becomes the primary, from 0"})
def promote(c: Any, name: str, id: str, index: str) -> None:
    """Accept the loss of writes that only lost machines have.

    For a database without a primary, because most of its replicas are permanently lost.
    """
    cluster, node = node_named(c, name, index)
    show.postgresql.status(cluster.promote_copy(id, node))


@task(changes=True, help={**_ID, "delete_data": "confirm that the database's data is deleted on all nodes"})
def remove(c: Any, name: str, id: str, delete_data: bool = False) -> None:
    """Stop a database and delete its data."""
    cluster_named(c, name).remove_database(id, delete_data=delete_data)
    line(f"{id} is removed")
