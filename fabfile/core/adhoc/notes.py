"""The notes of clusters on their hosts, which keep them after their release."""

from collections.abc import Iterable

from ..templates import Script, script

FOLDER = "/var/lib/sirikata-cluster-notes"


def write_script(cluster_id: str, text: str, folder: str = FOLDER) -> Script:
    """Replace the note of a cluster by a line of text; an empty one deletes it."""
    return script("adhoc/note.sh", folder=folder, cluster=cluster_id, text=text)


def read_script(name: str, folder: str = FOLDER) -> Script:
    """Print the notes of the clusters of that name."""
    return script("adhoc/notes.sh", folder=folder, name=name)


def newest(outputs: Iterable[str]) -> dict[str, str]:
    """The newest notes in the outputs of read_script(), by cluster id: a host may have missed one."""
    dated = []
    for output in outputs:
        for line in output.splitlines():
            seconds, cluster_id, text = line.split(" ", 2)
            dated.append((int(seconds), cluster_id, text))
    return {cluster_id: text for _, cluster_id, text in sorted(dated)}
