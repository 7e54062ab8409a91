"""Find out which image a service names now, without pulling or building it."""

import hashlib
import json
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...core.errors import NodeError, Problem, UsageError, named
from ...core.releases import exposure, history, index
from ...core.releases.entries import Entry
from ...core.spec import images
from ...core.spec.node import Node
from ...core.spec.release import Content, Image
from ...core.spec.service import Service
from ...core.templates import script
from ...effects.files import archive, context, image_archive, objects
from ...effects.store import log
from ..session import Session
from . import archives, secrets

_TIMEOUT = 60  # seconds, longer than a node waits for a registry

# For each service, what its registry has said: node/images/digests.py.
Answers = dict[str, dict[str, Any]]


def builders(session: Session) -> list[Node]:
    """The running nodes, in the order in which they pull or build.  The master's host is first."""
    nodes = [] if session.unused else [node for node in session.members() if node.running]
    return sorted(nodes, key=lambda node: node.ssh_host != session.spec.puppet_master)


def logins(session: Session, service: Service, unsaved: secrets.Unsaved) -> dict[str, str]:
    """USER:PASSWORD by the host of the registry, as far as those secrets are known."""
    values = {
        host: unsaved.get(name) or secrets.value(session, name) for host, name in service.registry_login
    }
    known = {host: value for host, value in values.items() if value}
    log.conceal(known.values())
    return known


def ask_registries(session: Session, services: Sequence[Service], unsaved: secrets.Unsaved) -> Answers:
    """The present digests of the tags; none before a node has pulled its first image."""
    request = {}
    for service in services:
        is_pulled = service.image and not service.extends and not images.is_path(service.image)
        if is_pulled and not images.parse(service.image).digest:
            name = str(images.parse(service.image))
            request[service.id] = {"name": name, "logins": logins(session, service, unsaved)}
    if not request:
        return {}

    question = script("releases/digests.sh", request=json.dumps(request))
    question.summary = "ask the registries"  # without the passwords
    for node in builders(session):
        with suppress(NodeError):
            [result] = session.remote.look(node, [question], timeout=_TIMEOUT)
            if result.ok and result.out.strip():
                return dict(json.loads(result.out))
    return {}


def read(session: Session, service: Service, answers: Answers, unsaved: secrets.Unsaved) -> Content:
    """The content of a release with that image, or one that is awaited.  Raises UsageError."""
    saved = session.spec.service(service.id)
    current = history.content_of(session.spec, saved) if saved else None
    deployed = current if saved and saved.image == service.image else None
    answer = answers.get(service.id, {})
    origin, obstacle = _origin(session, service, answer, current.image if current else None)
    has_new_login = not unsaved.keys().isdisjoint(dict(service.registry_login).values())
    if not origin and deployed and is_kept(session, deployed):
        if session.spec.restore and session.spec.restore.isolated:  # a drill is not meant to reach registries
            return deployed
        if obstacle and not (service.require_current_image or has_new_login):
            session.fall_short(
                f"{service.id} keeps its image, since {service.image} was not checked: {obstacle}"
            )
            return deployed
    # The same file may bring what a node needs to reach a new registry.
    may_be_reached = answer.get("is_unreached") and not (deployed and service.require_current_image)
    if obstacle and not may_be_reached:
        raise UsageError(Problem(service.id, "image", f"{named('image')} {service.image}: {obstacle}"))

    for release in reversed(history.stored(session.spec)):
        image = release.content.image
        if image and image.origin == origin and is_kept(session, release.content):
            return release.content
    return Content(index="", archives=(), files=0, bytes=0, image=Image(origin=origin))


def _origin(
    session: Session, service: Service, answer: dict[str, Any], current: Image | None
) -> tuple[str, str]:
    """What identifies the image now; or else why that is unknown, if there is a reason."""
    if not images.is_path(service.image):
        return images.parse(service.image).digest or answer.get("digest", ""), answer.get("error", "")
    path = Path(service.image)
    if path.is_dir():
        return _checksum_of_build(session, service, path), ""
    if not path.is_file():
        return "", "there is no such folder or archive"
    for name in ("dockerfile", "build_env", "build_target"):
        if getattr(service, name):
            text = f"{named(name)} is for a folder, not an archive: leave it out"
            raise UsageError(Problem(service.id, name, text))
    image_archive.require_image(path, service.id)
    return _origin_of_archive(path, current), ""


def _origin_of_archive(path: Path, current: Image | None) -> str:
    checksum = image_archive.configuration_checksum(path)
    if not checksum:
        return archive.checksum(str(path))
    # A release of version 1.1.0 has the checksum of the whole archive, and another origin would restart it.
    known = current.origin if current else ""
    is_bare_checksum = bool(known) and ":" not in known
    if is_bare_checksum and known == archive.checksum(str(path)):
        return known
    return f"configuration:{checksum}"


def dockerfile(service: Service) -> str:
    return service.dockerfile or "Dockerfile"


def build_context(session: Session, service: Service) -> list[Entry]:
    """The entries of its folder that the build of a service gets.  Raises UsageError."""
    private = exposure.private_of(session.spec, service.id)
    return context.scan(Path(service.image), dockerfile(service), private)


def _checksum_of_build(session: Session, service: Service, folder: Path) -> str:
    entries = build_context(session, service)
    names, _ = objects.describe(folder, entries)
    settings = json.dumps([dockerfile(service), sorted(service.build_env)]) + service.build_target
    return hashlib.sha256(index.index_of(entries, names) + settings.encode()).hexdigest()


def is_kept(session: Session, content: Content) -> bool:
    """Whether this computer or the cluster has each blob of an image."""
    lacking = {sha256 for sha256, _ in content.archives if not session.store.archive(sha256)}
    return not lacking or archives.locate(session, lacking).keys() == lacking
