"""Let one node pull, import or build an image.  Its blobs become archives of the cluster."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from rich.filesize import decimal

from ...core.errors import ClusterError, NodeError, Problem, UsageError, named
from ...core.puppet.archives import adopt_script
from ...core.releases import manifest
from ...core.spec.images import is_path, parse
from ...core.spec.node import Node
from ...core.spec.release import Content, Image
from ...core.spec.service import Service
from ...effects.files import archive, image_archive, objects
from ..puppet import host
from ..session import Session
from . import archives, images, secrets

# Seconds without a heartbeat after which a node counts as lost.
_SILENCE = 30
_VERBS = {"registry": "pull", "archive": "import", "build": "build"}


def acquire(session: Session, service: Service, origin: str, unsaved: secrets.Unsaved) -> Content:
    """The content of an awaited image.  If its node is lost, the next one starts again.

    Raises UsageError for an image that cannot be used, ClusterError if its build fails.
    """
    with session.store.scratch() as scratch:
        request, uploads = _request(session, service, origin, scratch)
        request["logins"] = images.logins(session, service, unsaved)
        for node in images.builders(session):
            try:
                sent = uploads
                if request["kind"] == "archive":
                    sent = [_without_known_layers(session, node, uploads[0], scratch)]
                answer = _run(session, node, service, request, sent)
                _collect(session, node, service, answer["blobs"], scratch)
            except NodeError as error:
                session.remote.forget(node)
                session.report.warn(str(error))
                continue
            image = Image(
                origin=origin or answer["digest"], digest=answer["digest"], volumes=tuple(answer["volumes"])
            )
            blobs = tuple(sorted(answer["blobs"].items()))
            return Content(
                index=answer["index"],
                archives=blobs,
                files=answer["layers"],
                bytes=answer["bytes"],
                image=image,
            )
    raise ClusterError(
        f"no node could get the image of {service.id}. To repair them: fab up {session.spec.name}"
    )


def _request(
    session: Session, service: Service, origin: str, scratch: Path
) -> tuple[dict[str, Any], list[Path]]:
    """The request for node/images/acquire.py, and the files that follow it."""
    if not is_path(service.image):
        name = parse(service.image)
        return {"kind": "registry", "name": str(name), "repository": name.repository, "digest": origin}, []
    path = Path(service.image)
    if path.is_file():
        return {"kind": "archive"}, [path]

    packed = scratch / "context"
    objects.write_entries(packed, path, images.build_context(session, service))
    request = {
        "kind": "build",
        "service": service.id,
        "dockerfile": images.dockerfile(service),
        "target": service.build_target,
        "arguments": dict(service.build_env),
    }
    return request, [packed]


def _without_known_layers(session: Session, node: Node, path: Path, scratch: Path) -> Path:
    """The path of an archive that lacks the layers which that node has already."""
    known = session.remote.sudo(node, manifest.known_layers_script(), timeout=_SILENCE)
    return image_archive.without_layers(path, known.out.split(), scratch / "image")


def _run(
    session: Session, node: Node, service: Service, request: dict[str, Any], uploads: list[Path]
) -> dict[str, Any]:
    def send(write: Callable[[bytes], object]) -> None:
        size = sum(path.stat().st_size for path in uploads)
        write(json.dumps({**request, "bytes": size}).encode() + b"\n")
        archive.send(uploads, write, lambda percent: None)

    def show(lines: str, is_error: bool) -> None:
        for line in lines.splitlines():
            if is_error and line.strip():
                session.report.note(f"  {node.name}: {line}")

    action = f"{_VERBS[request['kind']]} the image of {service.id}"
    with session.report.step(f"{action} on {node.name}"):
        program = manifest.program_script("images.acquire")
        result = session.remote.watch(node, program, show, timeout=_SILENCE, stdin=send)
        if not result.ok:
            raise NodeError(node.name, f"cannot {action}", result.last_words)
        answer: dict[str, Any] = json.loads(result.out)
        if answer.get("is_build"):
            raise ClusterError(f"{service.id}: {answer['error']}\nNo service was changed")
        if "error" in answer:
            text = f"{named('image')} {service.image} on {node.name}: {answer['error']}"
            raise UsageError(Problem(service.id, "image", text))
    return answer


def _collect(session: Session, node: Node, service: Service, blobs: dict[str, int], scratch: Path) -> None:
    """Keep the blobs here, too: a new Puppet master gets them without the registry."""
    if node.ssh_host == session.spec.puppet_master:
        host.find(session).sudo(adopt_script(session.spec, list(blobs)))
    missing = [sha256 for sha256 in blobs if session.store.archive(sha256) is None]
    if not missing:
        return
    size = decimal(sum(blobs[sha256] for sha256 in missing))
    with session.report.step(f"keep the new layers of {service.id} ({size})"):
        for sha256 in missing:
            archives.download(session, node, sha256, scratch / "blob")
            session.store.adopt_archive(scratch / "blob", sha256)
