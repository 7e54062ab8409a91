"""Whether a service keeps its deployed image when the wanted one cannot be checked."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.spec.release import Content, Image, Release
from fabfile.flows.releases import images
from tests.builders import service
from tests.flows.simulated import Cluster

DEPLOYED = Content(
    index="a", archives=(), files=1, bytes=1, image=Image(origin="sha256:a", digest="sha256:a")
)
UNCHECKED = [
    pytest.param("wiki:2", {"error": "it limits requests", "is_unreached": False}, "it limits requests"),
    pytest.param("wiki:2", {"error": "it is silent", "is_unreached": True}, "it is silent"),
    pytest.param("/nowhere/wiki.tar", {}, "there is no such folder or archive"),
]


def read(image: str, answer: dict[str, Any], *, is_required: bool) -> Content:
    web = service("web", image=image, release="a")
    session = Cluster().with_services(web).session
    release = Release(number=1, time="2026-01-31 18:00:00", status="current", service=web, content=DEPLOYED)
    session.save_spec(replace(session.spec, releases=(release,)))
    return images.read(session, replace(web, require_current_image=is_required), {"web": answer}, {})


@pytest.mark.parametrize(("image", "answer", "reason"), UNCHECKED)
def test_it_keeps_its_image_unless_it_requires_the_current_one(
    image: str, answer: dict[str, Any], reason: str
) -> None:
    assert read(image, answer, is_required=False) == DEPLOYED
    with pytest.raises(UsageError, match=reason):
        read(image, answer, is_required=True)


def test_a_required_image_is_pulled_if_no_node_could_ask_its_registry() -> None:
    assert read("wiki:2", {}, is_required=False) == DEPLOYED
    assert read("wiki:2", {}, is_required=True).is_awaited


def test_a_required_image_whose_tag_has_not_moved_is_not_pulled_again() -> None:
    assert read("wiki:2", {"digest": "sha256:a"}, is_required=True) == DEPLOYED
