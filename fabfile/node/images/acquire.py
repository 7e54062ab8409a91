"""Pulls, imports or builds an image, and keeps its blobs.  Prints their list as JSON, or an `error`.

Standard input is a line of JSON, from fabfile/flows/releases/acquire.py, and then `bytes` of an archive.
"""

import hashlib
import json
import lzma
import os
import shutil
import sys
import tarfile
import zlib
from typing import IO, Any, cast

from .. import files, locks
from ..actions import Failure, must
from ..commands import run
from ..releases.archives import Rejected
from ..shared.releases import layout
from . import blobs, build, packages, reuse
from .skopeo import Skopeo

_UPLOAD = f"{blobs.WORK}/upload"
_CHUNK = 16 << 20  # bytes
_REMEDY = "Make one with 'docker save' or 'podman save'"


def main(_arguments: list[str]) -> int:
    os.umask(0o022)
    request = json.loads(sys.stdin.buffer.readline())
    with locks.held(layout.LOCK, shared=True):
        blobs.begin_work()
        try:
            answer = _acquire(request)
        except (Rejected, Failure, OSError) as error:
            answer = {"error": str(error), "is_build": isinstance(error, build.Failed)}
        finally:
            blobs.end_work()
    print(json.dumps(answer))
    return 0


def _acquire(request: dict[str, Any]) -> dict[str, Any]:
    skopeo = Skopeo(request["logins"])
    packages.install(packages.BUILDING if request["kind"] == "build" else packages.RUNNING)
    blobs.make_layout()
    reuse.offer_in_layout()
    if request["kind"] == "build":
        configuration = _build(request, skopeo)
        _require_architecture(configuration)
        return _keep(configuration, "")

    digest = ""
    if request["kind"] == "registry":
        # The tag is read once, since it may move meanwhile.
        digest = request["digest"] or skopeo.digest(request["name"])
        source, sizes = skopeo.select(request["repository"], digest)
        blobs.require_space(sum(sizes[name] for name in sizes if not os.path.exists(blobs.path(name))))
    else:
        source = _import(request)

    configuration = skopeo.configuration(source)
    _require_architecture(configuration)
    skopeo.copy_to_layout(source)
    return _keep(configuration, digest)


def _require_architecture(configuration: dict[str, Any]) -> None:
    blobs.require_architecture(configuration.get("architecture", "an unknown architecture"))


def _receive(size: int) -> None:
    blobs.require_space(3 * size)  # itself, its content, and the blobs
    with open(_UPLOAD, "wb") as file:
        shutil.copyfileobj(sys.stdin.buffer, file)
    if os.path.getsize(_UPLOAD) != size:
        raise Rejected("the upload is incomplete. Run this again")


def _build(request: dict[str, Any], skopeo: Skopeo) -> dict[str, Any]:
    _receive(request["bytes"])
    context = f"{blobs.WORK}/context"
    os.mkdir(context)
    must("tar", "--extract", "--touch", f"--file={_UPLOAD}", f"--directory={context}")
    files.remove(_UPLOAD)
    options = [f"--authfile={skopeo.login_file}", f"--file={request['dockerfile']}"]
    options += [f"--build-arg={name}={value}" for name, value in request["arguments"].items()]
    if request.get("target"):
        options.append(f"--target={request['target']}")
    return build.build(request["service"], context, options)


def _decompress() -> None:
    """Debian 12's skopeo misreads a compressed archive of Docker, and tar needs programs that nodes lack."""
    plain = f"{_UPLOAD}.tar"
    try:
        with tarfile.open(_UPLOAD) as archive, open(plain, "wb") as file:
            content = cast(IO[bytes], archive.fileobj)
            content.seek(0)
            while chunk := content.read(_CHUNK):
                blobs.require_space(len(chunk))
                file.write(chunk)
    except tarfile.ReadError as error:
        raise Rejected(f"the archive is damaged, or it is not an image archive. {_REMEDY}") from error
    except (EOFError, OSError, zlib.error, lzma.LZMAError) as error:
        raise Rejected(f"the archive is damaged ({error}). Save and compress the image again") from error
    os.replace(plain, _UPLOAD)
    blobs.require_space(2 * os.path.getsize(_UPLOAD))  # its content, and the blobs


def _import(request: dict[str, Any]) -> str:
    _receive(request["bytes"])
    _decompress()
    names = {os.path.normpath(name) for name in run("tar", "--list", f"--file={_UPLOAD}").out.splitlines()}
    if "manifest.json" in names:
        return f"docker-archive:{_UPLOAD}"
    if "oci-layout" in names:
        return f"oci-archive:{_UPLOAD}"
    raise Rejected(f"this is not an image archive. {_REMEDY}")


def _keep(configuration: dict[str, Any], digest: str) -> dict[str, Any]:
    """Move the blobs of the layout's image into the node's store, with their description."""
    folder = blobs.LAYOUT_BLOBS
    [entry] = json.loads(files.read_bytes(f"{blobs.LAYOUT}/index.json"))["manifests"]
    manifest = reuse.corrected(blobs.document(entry, folder))
    entry = blobs.tag_in_layout(manifest)
    layers = manifest["layers"]

    settings = configuration.get("config") or {}
    description = blobs.Description(
        manifest=entry, architecture=configuration["architecture"], settings=settings
    )
    text = json.dumps(description, sort_keys=True).encode()
    index = hashlib.sha256(text).hexdigest()
    files.replace(f"{folder}/{index}", text)

    names = sorted({index, *map(blobs.checksum, [entry, manifest["config"], *layers])})
    blobs.adopt(folder, names)
    return {
        "digest": digest or entry["digest"],
        "index": index,
        "blobs": {name: os.path.getsize(blobs.path(name)) for name in names},
        "layers": len(layers),
        "bytes": sum(map(blobs.unpacked_size, layers)),
        "volumes": sorted(settings.get("Volumes") or ()),
    }
