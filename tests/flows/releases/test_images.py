"""Whether a service keeps its deployed image when the wanted one is unchanged, or cannot be checked."""

import gzip
import hashlib
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.errors import ClusterError, UsageError
from fabfile.core.spec.release import Content, Image, Release
from fabfile.flows.releases import images
from fabfile.flows.session import Session
from tests.builders import service
from tests.flows.simulated import Cluster
from tests.integration.registry import layer, save

DEPLOYED = Content(
    index="a", archives=(), files=1, bytes=1, image=Image(origin="sha256:a", digest="sha256:a")
)
UNCHECKED = [
    pytest.param("wiki:2", {"error": "it limits requests", "is_unreached": False}, "it limits requests"),
    pytest.param("wiki:2", {"error": "it is silent", "is_unreached": True}, "it is silent"),
    pytest.param("/nowhere/wiki.tar", {}, "there is no such folder or archive"),
]


def read(
    image: str,
    answer: dict[str, Any],
    *,
    is_required: bool = False,
    deployed: Content = DEPLOYED,
    session: Session | None = None,
) -> Content:
    web = service("web", image=image, release="a")
    session = session or Cluster().session
    release = Release(number=1, time="2026-01-31 18:00:00", status="current", service=web, content=deployed)
    session.save_spec(replace(session.spec, services=(web,), releases=(release,)))
    return images.read(session, replace(web, require_current_image=is_required), {"web": answer}, {})


@pytest.mark.parametrize(("image", "answer", "reason"), UNCHECKED)
def test_it_keeps_its_image_unless_it_requires_the_current_one(
    image: str, answer: dict[str, Any], reason: str
) -> None:
    assert read(image, answer, is_required=False) == DEPLOYED
    with pytest.raises(UsageError, match=reason):
        read(image, answer, is_required=True)


def test_an_image_that_was_not_checked_makes_the_command_fail() -> None:
    session = Cluster().session
    read("wiki:2", {"error": "it limits requests"}, session=session)
    with pytest.raises(ClusterError, match=r"web keeps its image.*it limits requests"):
        session.require_finished()


@pytest.mark.parametrize("is_required", [False, True])
def test_an_image_is_pulled_if_no_node_could_ask_its_registry(is_required: bool) -> None:
    assert read("wiki:2", {}, is_required=is_required).is_awaited


def test_a_required_image_whose_tag_has_not_moved_is_not_pulled_again() -> None:
    assert read("wiki:2", {"digest": "sha256:a"}, is_required=True) == DEPLOYED


@pytest.mark.parametrize("kind", ["plain", "compressed", "deployed by 1.1.0"])
def test_an_archive_is_imported_again_only_for_another_layer_or_setting(tmp_path: Path, kind: str) -> None:
    path = tmp_path / "web.tar"

    def written(code: bytes, user: str) -> str:
        save(path, [layer({"code": code})], User=user)
        if kind == "compressed":
            path.write_bytes(gzip.compress(path.read_bytes(), mtime=0))
        return str(path)

    first = read(written(b"1", "web"), {}).image
    assert first
    origin = hashlib.sha256(path.read_bytes()).hexdigest() if kind == "deployed by 1.1.0" else first.origin
    deployed = replace(DEPLOYED, image=Image(origin=origin, digest="sha256:a"))

    assert read(str(path), {}, deployed=deployed) == deployed
    assert read(written(b"2", "web"), {}, deployed=deployed).is_awaited
    assert read(written(b"1", "root"), {}, deployed=deployed).is_awaited


def test_a_web_page_is_refused_as_an_image_archive(tmp_path: Path) -> None:
    (tmp_path / "wiki.tar").write_text("<!doctype html>")
    with pytest.raises(UsageError, match="it is a web page"):
        read(f"{tmp_path}/wiki.tar", {})
