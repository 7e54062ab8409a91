"""Cluster files, apart from any cluster."""

from .. import flows
lazy from ..core.clusterfile.read import ClusterFile
lazy from ..flows.clusterfile.init import Written


def read_cluster_file(path: str) -> ClusterFile:
    """The contents of a cluster file, for Cluster.apply() and Cluster.plan(); `spec.name` names its cluster.

    The paths of several files, such as those of a cluster and its applications, have commas between them.
    Raises UsageError with every problem, each with its line.
    """
    return flows.clusterfile.text.load(path)


def drill(file: ClusterFile, suite: str = "") -> ClusterFile:
    """The local copy of a file's cluster that `up --drill` makes from its backups, for Cluster.apply().

    `suite`: the Debian release of its machines, if the file has another one or none.  Raises UsageError.
    """
    return flows.clusterfile.text.drill_of(file, suite)


def init(path: str, name: str) -> list[str]:
    """Write an example of a cluster file, and its schema.  Returns their paths.  Raises UsageError."""
    return convert(path, name, flows.clusterfile.init.NONE).paths


def convert(path: str, name: str, compose: str = "", app: str = "") -> Written:
    """Like init(), but from those Compose files, or from the one beside the file if there is one.

    Without a name, the cluster is named after the Compose project.  With `app`, the file is that of an
    application in the cluster of that name.
    """
    return flows.clusterfile.init.init(path, name, compose, app)


def schema() -> str:
    """The JSON Schema of cluster files."""
    return flows.clusterfile.text.schema_text()
