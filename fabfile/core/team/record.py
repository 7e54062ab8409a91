"""The record: the files of a cluster's home, of which every machine keeps a copy for other operators."""

import base64
import gzip
import hashlib
import json
import re
import zlib
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Final

from ..errors import StoreError
from ..spec.cluster import ClusterSpec
from ..spec.host import AdhocOptions, Host

FORMAT: Final = 2
SPEC: Final = "spec.json"
# Corosync's key.  A home without it is incomplete.
KEY: Final = "secrets/authkey"
# The files at the top of a cluster's folder, except for this home's position and cache, and its secrets.
_NAMES = re.compile(r"(?!replica\.json|instances\.json)\w[\w.-]*\.(json|conf)|known_hosts|secrets/\w[\w.-]*")
_LOGIN_KEY = "secrets/ssh_key"


@dataclass(frozen=True, kw_only=True)
class Record:
    """The files of a home, by their paths in the cluster's folder.

    revision  rises with each change: the time in milliseconds, or one more than its predecessor's
    author    who has saved it, in words
    """

    revision: int
    author: str
    files: Mapping[str, bytes]


def is_shared(path: str, provider: str) -> bool:
    """Whether a file of the cluster's folder belongs to the record."""
    # A private key that everybody has could never be revoked.  Operators of local machines are root anyway.
    if path == _LOGIN_KEY:
        return provider == "local"
    # The archives with data of services may have any size.  data.json says which home has them.
    return bool(_NAMES.fullmatch(path)) and not path.startswith("secrets/data-")


def digest(files: Mapping[str, bytes]) -> str:
    """A checksum of the names and contents of files."""
    total = hashlib.sha256()
    for path, content in sorted(files.items()):
        total.update(f"{path} {len(content)} ".encode())
        total.update(content)
    return total.hexdigest()


def encode(record: Record) -> bytes:
    """A record without its revision, as one line: JSON, compressed by gzip, in Base64."""
    files = {path: base64.b64encode(content).decode() for path, content in record.files.items()}
    document = {"format": FORMAT, "author": record.author, "files": files}
    return base64.b64encode(gzip.compress(json.dumps(document).encode(), compresslevel=1, mtime=0))


def decode(revision: int, text: str) -> Record | None:
    """The record in the result of encode(); None if it is damaged.  Raises StoreError for a newer format."""
    try:
        document = json.loads(gzip.decompress(base64.b64decode(text)))
        if document["format"] > FORMAT:
            raise StoreError(
                f"a newer version of this tool has changed the cluster, whose shared state has format"
                f" {document['format']}: use that version"
            )
        files = {path: base64.b64decode(content) for path, content in document["files"].items()}
        author = str(document["author"])
    except ValueError, KeyError, TypeError, AttributeError, EOFError, OSError, zlib.error:
        return None
    if SPEC not in files or not all(_NAMES.fullmatch(path) for path in files):
        return None
    return Record(revision=revision, author=author, files=files)


def with_own_paths(shared: ClusterSpec, own: ClusterSpec, secrets_folder: str) -> ClusterSpec:
    """A colleague's specification with this computer's paths of private keys and of fencing passwords.

    The passwords of a device that `own` lacks are expected in `secrets_folder`.
    """
    known = {host.host: host for host in own.adhoc.hosts}
    usual_key = own.adhoc.hosts[0].key if own.adhoc.hosts else ""
    hosts = []
    for index, host in shared.hosts.items():
        mine = known.get(host.host, Host(host=host.host, key=usual_key))
        host = replace(host, key=mine.key)
        if host.fence:
            paths = {name: f"{secrets_folder}/node{index}-{name}" for name in host.fence.files}
            if mine.fence:
                paths |= {name: path for name, path in mine.fence.files.items() if name in paths}
            host = replace(host, fence=replace(host.fence, files=paths))
        hosts.append(host)
    return replace(shared, ec2=replace(shared.ec2, pem=own.ec2.pem), adhoc=AdhocOptions(hosts=tuple(hosts)))
