"""Archives of `docker save`, as the Docker Image Specification describes them."""

import hashlib
import io
import json
import posixpath
import tarfile
from collections.abc import Collection
from pathlib import Path
from typing import Any

from ...core import limits
from ...core.errors import Problem, UsageError
from ...core.files.tally import Tally
from .archive import DAMAGE, foreign_format

_OTHER_FORMAT = (tarfile.TarError, KeyError, TypeError, ValueError, RecursionError)
_TABLES_OF_CONTENTS = ("manifest.json", "oci-layout")
_MOST_DECOMPRESSED = 64 << 20  # bytes
_REMEDY = "Make one with 'docker save' or 'podman save'"


def require_image(path: Path, service_id: str) -> None:
    """Raise UsageError if a file is no image archive, or exceeds a limit.

    Of a compressed archive, only the start is read, so that a plan stays quick.  The node checks the rest.
    """
    tally = Tally(str(path), "image", _REMEDY)
    what = "a tar archive without an image"
    try:
        with tarfile.open(path, "r:*") as archive:
            is_compressed = not isinstance(archive.fileobj, io.BufferedReader)
            has_image = False
            for member in archive:
                tally.add(member.name, member.size)
                has_image |= posixpath.normpath(member.name) in _TABLES_OF_CONTENTS
                if is_compressed and tally.bytes > _MOST_DECOMPRESSED:
                    return
        if has_image:
            return
    except DAMAGE as error:
        if isinstance(error, OSError) and error.errno is not None:
            raise UsageError(Problem(service_id, "image", f"cannot read {path}: {error.strerror}")) from error
        what = foreign_format(path) or "damaged, or no tar archive"
    raise UsageError(Problem(service_id, "image", f"{path} is not an image archive: it is {what}. {_REMEDY}"))


def configuration_checksum(path: Path) -> str:
    """It identifies the image without reading its layers, since the configuration has their digests.

    Empty if the archive is unreadable or compressed, or has another format.
    """
    try:
        with tarfile.open(path, "r:") as archive:
            [manifest] = _document(archive, "manifest.json")
            configuration = _document(archive, manifest["Config"])
    except (OSError, *_OTHER_FORMAT):
        return ""
    return hashlib.sha256(json.dumps(configuration).encode()).hexdigest()


def without_layers(path: Path, diff_ids: Collection[str], target: Path) -> Path:
    """Copy an archive to `target`, with empty files for the layers that have those digests.

    Returns the archive itself if it has none of them, is compressed, or has another format.
    """
    try:
        with tarfile.open(path, "r:") as archive:
            omitted = {name for name, diff_id in _layers(archive).items() if diff_id in diff_ids}
            if not omitted:
                return path
            with tarfile.open(target, "w") as copy:
                for member in archive:
                    if member.name in omitted and member.isfile():
                        copy.addfile(tarfile.TarInfo(member.name))
                    else:
                        copy.addfile(member, archive.extractfile(member) if member.isfile() else None)
    except _OTHER_FORMAT:
        return path  # the node reads more formats, and says what is wrong
    return target


def _layers(archive: tarfile.TarFile) -> dict[str, str]:
    """The digest of each uncompressed layer, by the name of its file."""
    [manifest] = _document(archive, "manifest.json")
    diff_ids = _document(archive, manifest["Config"])["rootfs"]["diff_ids"]
    return dict(zip(manifest["Layers"], diff_ids, strict=True))


def _document(archive: tarfile.TarFile, name: str) -> Any:
    file = archive.extractfile(name)
    if file is None:
        raise KeyError(name)
    return json.loads(file.read(limits.FILE))
