"""Software: the packages, system users, Puppet classes and files that the nodes have."""

from typing import Any

from invoke.collection import Collection

from ..core.spec.software import Kind
from . import cluster_named, options, task
from .show.output import document, line, present, table


def _collection(group: str, kind: Kind, things: str, removal: str) -> Collection:
    """The tasks `add`, `list` and `remove` for one kind.  `removal`: what that does to the nodes."""
    names_help = f"the names of {things}, with commas between them"

    def add(c: Any, name: str, names: str, type: str = "") -> None:
        wanted = options.parse.comma_separated(names)
        new = cluster_named(c, name).add_needs(kind, wanted, type=type)
        nodes = f"the nodes of type {type}" if type else "all nodes"
        line(f"{nodes} {'now' if new else 'already'} have {', '.join(wanted)}")

    def list_needs(c: Any, name: str, json: bool = False) -> None:
        found = cluster_named(c, name).needs(kind)
        if json:
            document([{"name": need.name, "type": need.type} for need in found])
        elif found:
            present(table((kind, "nodes"), [(need.name, need.type or "all") for need in found]))
        else:
            line(f"no {things} yet. To add one: fab {group}.add {name} NAMES")

    def remove(c: Any, name: str, names: str, type: str = "") -> None:
        unwanted = options.parse.comma_separated(names)
        cluster_named(c, name).remove_needs(kind, unwanted, type=type or None)
        line(f"removed: {', '.join(unwanted)}")

    add.__doc__ = f"Give all nodes {things}, including future nodes."
    list_needs.__doc__ = f"List the {things} of the nodes."
    remove.__doc__ = f"Remove {things} from the specification; {removal}."
    return Collection(
        group,
        task(changes=True, help={"names": names_help, "type": "only the nodes of this type"})(add),
        task(name="list")(list_needs),
        task(
            changes=True,
            help={"names": names_help, "type": "only the entries that were added for this node type"},
        )(remove),
    )


@task(name="list")
def list_files(c: Any, name: str, json: bool = False) -> None:
    """List the files that `cluster.nodes.put --keep` keeps on the nodes."""
    found = cluster_named(c, name).spec().software.files
    if json:
        document([{"path": kept.path, "source": kept.source, "type": kept.type} for kept in found])
    elif found:
        present(
            table(
                ("path", "nodes", "source"), [(kept.path, kept.type or "all", kept.source) for kept in found]
            )
        )
    else:
        line(f"no kept files yet. To keep one: fab cluster.nodes.put {name} SRC DST --keep")


@task(name="remove", changes=True, help={"path": "its path on the nodes"})
def remove_file(c: Any, name: str, path: str) -> None:
    """Stop managing a file; it stays on the nodes."""
    cluster_named(c, name).forget_file(path)
    line(f"{path} is no longer kept")


def collections() -> list[Collection]:
    """The groups of tasks."""
    return [
        _collection("packages", "package", "Debian packages", "the nodes uninstall them"),
        _collection("users", "user", "system users", "their accounts stay"),
        _collection("classes", "class", "Puppet classes", "what they have created stays"),
        Collection("files", list_files, remove_file),
    ]
