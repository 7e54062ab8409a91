"""Archives: downloaded, verified by their checksum, and unpacked completely or not at all."""

import hashlib
import lzma
import os
import shutil
import tarfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPException
from typing import IO
from urllib.parse import urlsplit

from .. import master
from ..commands import run

# The archives that the Puppet master serves, each by its checksum: fabfile/core/puppet/archives.py.
SERVED = "puppet:///cluster/sirikata/"
TIMEOUT = 120  # seconds without a byte; the master first finishes the catalog that it is compiling
CHUNK = 1 << 20  # bytes


class Rejected(Exception):
    """An archive or a release cannot be used."""


class NoSpace(Rejected):
    """The disk is too full to stage a release."""


def install(url: str, sha256: str, folder: str, required: str = "") -> None:
    """Unpack the archive at a URL as that folder, unless it exists.  Raises Rejected, OSError.

    `required`: a folder that it must have at its top.
    """
    if os.path.isdir(folder):
        return
    work = f"{folder}.new"
    remove(work)
    os.makedirs(f"{work}/content")
    try:
        download(url, sha256, f"{work}/archive")
        unpack(f"{work}/archive", f"{work}/content")
        os.unlink(f"{work}/archive")
        if required and not os.path.isdir(f"{work}/content/{required}"):
            raise Rejected(f"the archive has no {required}/ at its top")
        flush(work)
        os.rename(f"{work}/content", folder)
    finally:
        remove(work)


def download(url: str, sha256: str, path: str) -> None:
    """Raises Rejected if the content has another checksum."""
    digest = hashlib.sha256()
    try:
        with _open(url) as source, open(path, "wb") as target:
            while chunk := source.read(CHUNK):
                digest.update(chunk)
                target.write(chunk)
    except (OSError, HTTPException) as error:
        raise Rejected(f"cannot download {url}: {error}") from error
    if digest.hexdigest() != sha256:
        raise Rejected(f"the checksum of {url} is {digest.hexdigest()}, not {sha256}")


@contextmanager
def _open(url: str) -> Iterator[IO[bytes]]:
    parts = urlsplit(url)
    if parts.scheme != "puppet":
        from urllib.request import urlopen  # slow to load, and only for Sirikata

        with urlopen(url, timeout=TIMEOUT) as response:
            yield response
        return

    settings = master.agent_settings()
    if settings is None:
        raise OSError("this node has no certificate of the Puppet master")
    environment = settings["certname"].partition(".")[2].replace("-", "_")
    settings["server"] = parts.hostname or settings["server"]
    with master.connect(settings, TIMEOUT) as connection:
        response = master.request(connection, parts.path.lstrip("/"), environment)
        if response.status != 200:
            raise OSError(f"the Puppet master responds with status {response.status}")
        yield response


def unpack(archive: str, folder: str) -> None:
    """Unpack files, folders and links for root, readable by all.  Raises Rejected."""
    top = os.path.realpath(folder)
    try:
        with tarfile.open(archive, "r:*") as tar:
            for member in tar:
                _extract(tar, member, top)
    except (tarfile.TarError, EOFError, zlib.error, lzma.LZMAError) as error:
        raise Rejected(f"the archive is damaged: {error}") from error


def _extract(tar: tarfile.TarFile, member: tarfile.TarInfo, top: str) -> None:
    # The extraction filters of tarfile are newer than the Python of Debian 12.
    path = inside(top, member.name)
    if member.isdir():
        os.makedirs(path, exist_ok=True)
        return

    parent = os.path.dirname(path)
    os.makedirs(parent, exist_ok=True)
    content = tar.extractfile(member) if member.isreg() else None
    if content:
        with open(path, "wb") as file:
            shutil.copyfileobj(content, file, CHUNK)
            os.fchmod(file.fileno(), 0o755 if member.mode & 0o111 else 0o644)
    elif member.issym():
        inside(top, os.path.join(parent, member.linkname))
        os.symlink(member.linkname, path)
    elif member.islnk():
        os.link(inside(top, member.linkname), path)
    else:
        raise Rejected(f"{member.name!r} is neither a file, a folder nor a link")


def inside(top: str, name: str) -> str:
    """The real path of a name in a folder.  Raises Rejected if it leads out of that folder."""
    path = os.path.realpath(os.path.join(top, name))
    if path != top and not path.startswith(f"{top}/"):
        raise Rejected(f"{name!r} would be unpacked outside of its folder")
    return path


def flush(path: str) -> None:
    """Write the file system of a path to its disk, so that a power cut leaves no incomplete files."""
    result = run("sync", "--file-system", "--", path)
    if not result.ok:
        raise OSError(result.reason)


def remove(path: str) -> None:
    """Remove a folder, a file or a link, if it exists."""
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.unlink(path)


def discard(folder: str) -> None:
    """Remove an unpacked archive.  An interruption leaves no part of it under its name."""
    remove(f"{folder}.old")
    os.rename(folder, f"{folder}.old")
    remove(f"{folder}.old")


def names_in(folder: str) -> list[str]:
    """The names in a folder; none if it does not exist."""
    return sorted(os.listdir(folder)) if os.path.isdir(folder) else []
