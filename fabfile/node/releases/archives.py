"""Archives: downloaded, verified by their checksum, and unpacked completely or not at all."""

import hashlib
import lzma
import os
import shutil
import tarfile
import zlib
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import cache
from http.client import HTTPException
from typing import IO
from urllib.parse import urlsplit

from .. import locks, master
from ..commands import run
from ..depot import suppliers
from ..depot.suppliers import Supplier
from ..shared.contract import SERVED_ARCHIVES
from ..shared.releases import layout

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
    with creating(folder) as content:
        download(url, sha256, f"{content}.archive")
        unpack(f"{content}.archive", content)
        os.unlink(f"{content}.archive")
        if required and not os.path.isdir(f"{content}/{required}"):
            raise Rejected(f"the archive has no {required}/ at its top")


@contextmanager
def staging(name: str) -> Iterator[None]:
    """Keep other deployments from staging the same service, archive or layer, and from pruning."""
    with locks.held(layout.LOCK, shared=True):
        os.makedirs(layout.locks_folder(), mode=0o700, exist_ok=True)
        with locks.held(f"{layout.locks_folder()}/{name}"):
            yield


@contextmanager
def creating(folder: str) -> Iterator[str]:
    """Yields an empty folder, which gets that path if the block succeeds.  Files beside it are removed."""
    work = f"{folder}.new"
    remove(work)
    os.makedirs(f"{work}/content")
    try:
        yield f"{work}/content"
        flush(work)
        os.rename(f"{work}/content", folder)
    finally:
        remove(work)


def download(url: str, sha256: str, path: str) -> None:
    """Raises Rejected if the content cannot be had with that checksum."""
    if not url.startswith(SERVED_ARCHIVES):
        _save(_open(url), url, sha256, path)
        return

    reasons = []
    candidates = _suppliers()
    for supplier in list(candidates):
        try:
            _save(_request(supplier, url), f"{url} from {supplier}", sha256, path)
        except Rejected as error:
            reasons.append(str(error))
            # The other layers of an image need not wait for it again.
            candidates.remove(supplier)
            candidates.append(supplier)
        else:
            return
    raise Rejected("\n".join(reasons))


def _save(opening: AbstractContextManager[IO[bytes]], title: str, sha256: str, path: str) -> None:
    digest = hashlib.sha256()
    try:
        with opening as source, open(path, "wb") as target:
            while chunk := source.read(CHUNK):
                digest.update(chunk)
                target.write(chunk)
    except (OSError, HTTPException) as error:
        raise Rejected(f"cannot download {title}: {error}") from error
    if digest.hexdigest() != sha256:
        raise Rejected(f"the checksum of {title} is {digest.hexdigest()}, not {sha256}")


@cache
def _suppliers() -> list[Supplier]:
    return suppliers.living_first(_agent_settings())


def _agent_settings() -> dict[str, str]:
    settings = master.agent_settings()
    if settings is None:
        raise Rejected("this node has no certificate of the Puppet master")
    return settings


@contextmanager
def _open(url: str) -> Iterator[IO[bytes]]:
    parts = urlsplit(url)
    if parts.scheme != "puppet":
        from urllib.request import urlopen  # slow to load, and only for Sirikata

        with urlopen(url, timeout=TIMEOUT) as response:
            yield response
        return

    settings = _agent_settings()
    settings["server"] = parts.hostname or settings["server"]
    with _request(Supplier(settings), url) as response:
        yield response


@contextmanager
def _request(supplier: Supplier, url: str) -> Iterator[IO[bytes]]:
    environment = supplier.settings["certname"].partition(".")[2].replace("-", "_")
    with supplier.connect(TIMEOUT) as connection:
        response = master.request(connection, urlsplit(url).path.lstrip("/"), environment)
        if response.status != 200:
            raise OSError(f"it responds with status {response.status}")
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
