"""What a node reads from an image, and what it tells Podman."""

import tomllib
from pathlib import Path

import pytest

from fabfile.node.containers import hosts, peers, podman
from fabfile.node.containers.image import Image


@pytest.fixture
def image(tmp_path: Path) -> Image:
    root = tmp_path / "rootfs"
    (root / "etc").mkdir(parents=True)
    (root / "etc/passwd").write_text("app:x:1000:1001::/:/bin/sh\n")
    (root / "etc/group").write_text("staff:x:50:\n")
    for name, target in {"absolute": "/etc", "upwards": "../../../etc", "circle": "circle"}.items():
        (root / name).symlink_to(target)
    return Image(str(tmp_path))


def test_no_link_of_an_image_leads_to_the_files_of_its_node(image: Image) -> None:
    for path in ("/absolute/passwd", "/upwards/passwd", "/../etc/passwd"):
        assert image.locate(path) == f"{image.root}/etc/passwd"
    with pytest.raises(OSError, match="too many"):
        image.locate("/circle")


def test_users_and_groups_are_those_of_the_image(image: Image) -> None:
    expected = {
        "app": (1000, 1001),
        "1000": (1000, 1001),
        "app:staff": (1000, 50),
        "7": (7, 0),
        "7:8": (7, 8),
    }
    assert {user: image.ids(user) for user in expected} == expected
    with pytest.raises(KeyError):
        image.ids("nobody")


def test_any_value_of_a_variable_reaches_podman() -> None:
    value = "".join(map(chr, range(1, 300))) + "\N{GRINNING FACE}"
    settings = tomllib.loads(podman.settings({"variables": {"A": value}}))
    assert settings["containers"]["env"] == [f"A={value}"]


def test_the_id_of_a_container_leads_only_to_itself() -> None:
    lines = hosts.text("10.253.0.2 web-node0 web", "127.128.0.1 web\n127.128.0.2 db\n").splitlines()
    assert [line for line in lines if "localhost" not in line] == [
        "10.253.0.2 web-node0 web",
        "127.128.0.2 db",
    ]


@pytest.mark.parametrize(
    ("reached_ids", "closed_ids", "addresses"),
    [
        ([], "", {"127.128.0.1", "127.128.0.2"}),
        ([], "web", {"127.128.0.2"}),
        (["web"], "", {"127.128.0.1"}),
        (["web"], "web", set()),
        (["nothing"], "", set()),
    ],
)
def test_a_container_reaches_only_ready_services_that_it_may(
    reached_ids: list[str], closed_ids: str, addresses: set[str]
) -> None:
    lines = "127.128.0.1 web\n127.128.0.2 db\n127.128.0.2 nothing\n"
    assert peers.open_addresses(lines, closed_ids, reached_ids) == addresses
