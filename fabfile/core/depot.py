"""The scripts that fill and read the depot of a node: see node/depot/."""

from collections.abc import Mapping
from typing import Final

from ..node.shared.contract import DEPOT_FOLDER
from ..node.shared.releases import layout
from .files.contents import packed
from .look import Question
from .puppet import archives
from .puppet.master import FOUND
from .spec.cluster import ClusterSpec
from .templates import Script, script

# The sizes of a node's archives in bytes, by checksum.
ARCHIVES: Final = Question(
    script("depot/archive-list.sh", folder=layout.blob_folder()),
    lambda result: archives.parse_list(result.out),
)


def put_script(document: str, serial: int) -> Script:
    """Store the files of put_input().  Prints the serial of the `document` among them, if there is one."""
    return script("sh/folder.sh", "sh/replace.sh", "depot/put.sh", document=document, serial=serial)


def put_input(contents: Mapping[str, bytes]) -> bytes:
    return packed({f"{DEPOT_FOLDER}/{name}": (content.decode(), 0o600) for name, content in contents.items()})


def master_script(spec: ClusterSpec, document: str, size: int, serial: int) -> Script:
    """Let the Puppet master serve a document of that many bytes from its standard input."""
    parts = (*FOUND, "puppet/master-publish.sh", "depot/master-serial.sh")
    return script(*parts, cluster=spec.name, id=spec.id, file=document, size=size, serial=serial)


def receive_script(sizes: Mapping[str, int]) -> str:
    """Store the archives of those checksums and sizes from standard input."""
    return archives.receiving_script(["sh/create-lock.sh", "depot/archive-folder.sh"], sizes)


def send_script(sha256: str) -> Script:
    """Print an archive."""
    return script("depot/archive-send.sh", path=layout.blob(sha256))
