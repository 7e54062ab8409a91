"""The archives that a Puppet master serves to a cluster, each by its checksum.

They hold Sirikata, the releases of services, the user's Puppet code, and the contents of kept files.
"""

from collections.abc import Collection, Mapping, Sequence

from ...node.shared.contract import SERVED_ARCHIVES
from ..releases import history
from ..spec.cluster import ClusterSpec
from ..templates import script
from .master import FOUND


def subjects(spec: ClusterSpec) -> dict[str, str]:
    """What each archive of a cluster is for, by its checksum: `Sirikata 4f1c9b07d2aa`."""
    found = {}
    sirikata = {
        spec.sirikata_url: spec.sirikata_sha256,
        spec.sirikata_before_url: spec.sirikata_before_sha256,
    }
    for url, sha256 in sirikata.items():
        if url.startswith(SERVED_ARCHIVES):
            found[sha256] = f"Sirikata {sha256[:12]}"
    for release in history.stored(spec):
        for sha256, _ in release.content.archives:
            found[sha256] = f"release {release.number} of {release.service.id}"
    for kept in spec.software.files:
        for entry in kept.entries:
            if entry.kind == "file":
                found[entry.content] = kept.path
    if spec.software.code_sha256:
        found[spec.software.code_sha256] = "your Puppet code"
    return found


def remedies(spec: ClusterSpec) -> dict[str, str]:
    """The archives that no node can be set up without, each with the command that provides it again."""
    name = spec.name
    commands = {spec.sirikata_sha256: f"fab sirikata.sync {name} ARCHIVE"}
    commands[spec.software.code_sha256] = f"fab puppet.code {name} FOLDER"
    for kept in spec.software.files:
        for entry in kept.entries:
            commands[entry.content] = f"fab cluster.nodes.put {name} SRC {kept.path} --keep"
    return commands


def list_script(spec: ClusterSpec) -> str:
    """Prints the size and the checksum of each archive of the cluster on a master, a line each."""
    return script(*FOUND, "puppet/archive-list.sh", cluster=spec.name, id=spec.id)


def parse_list(out: str) -> dict[str, int]:
    """The output of `list_script`: sizes in bytes by checksum."""
    return {name: int(size) for size, name in (line.split() for line in out.splitlines())}


def receive_script(spec: ClusterSpec, sizes: Mapping[str, int]) -> str:
    """Stores archives of those checksums and sizes from its standard input; fails at one that is damaged."""
    return receiving_script([*FOUND, "puppet/archive-folder.sh"], sizes, cluster=spec.name, id=spec.id)


def receiving_script(beginning: Sequence[str], sizes: Mapping[str, int], **values: str) -> str:
    """Like receive_script(), after those templates have chosen the folder."""
    archives = [f"{sha256}:{size}" for sha256, size in sizes.items()]
    total = sum(sizes.values())
    return script(*beginning, "puppet/archive-receive.sh", archives=archives, total=total, **values)


def adopt_script(spec: ClusterSpec, blobs: Collection[str]) -> str:
    """On a master that is a node, too: serves those blobs of an image without an upload."""
    return script(*FOUND, "puppet/archive-adopt.sh", cluster=spec.name, id=spec.id, blobs=blobs)


def send_script(spec: ClusterSpec, sha256: str, offset: int, size: int) -> str:
    """Prints `size` bytes of an archive on a master, from `offset` on, in Base64."""
    values = {"cluster": spec.name, "id": spec.id, "archive": sha256}
    return script(*FOUND, "puppet/archive-send.sh", offset=offset, bytes=size, **values)


def prune_script(spec: ClusterSpec, kept: Collection[str]) -> str:
    """Removes the cluster's archives from a master, except those with these checksums."""
    return script(*FOUND, "puppet/archive-prune.sh", cluster=spec.name, id=spec.id, kept=kept)
