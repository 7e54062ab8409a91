"""Archives of images, as this host's skopeo reads them."""

import bz2
import gzip
import lzma
import random
from collections.abc import Callable
from typing import Any

import pytest

from tests.integration.lab import call
from tests.integration.registry import layer, save

from .conftest import Node

each_compression = pytest.mark.parametrize(
    "compress", [gzip.compress, lzma.compress, bz2.compress], ids=["gzip", "xz", "bzip2"]
)


def archive(node: Node, kind: str) -> bytes:
    layers = [layer({"text": b"text" * 50_000}), layer({"noise": random.Random(1).randbytes(200_000)})]
    save(node.folder / "docker", layers)
    if kind == "oci":
        assert call(["skopeo", "copy", "docker-archive:docker", "oci-archive:oci"], cwd=node.folder).exit == 0
    return (node.folder / kind).read_bytes()


def imported(node: Node, content: bytes) -> dict[str, Any]:
    return node.run("acquire", {"kind": "archive", "bytes": len(content), "logins": {}}, content)


@pytest.mark.parametrize("kind", ["docker", "oci"])
@each_compression
def test_a_compressed_archive_gives_the_same_image(
    node: Node, kind: str, compress: Callable[[bytes], bytes]
) -> None:
    plain = archive(node, kind)
    image = imported(node, compress(plain))
    assert image.get("layers") == 2, image
    assert image == imported(node, plain)


@each_compression
def test_a_compressed_archive_that_is_cut_off_or_changed_is_called_damaged(
    node: Node, compress: Callable[[bytes], bytes]
) -> None:
    packed = compress(archive(node, "docker"))
    for damaged in (packed[:-1000], packed[:50_000] + bytes(100) + packed[50_100:]):
        assert "the archive is damaged" in imported(node, damaged)["error"]


def test_a_compressed_file_that_is_no_image_is_named(node: Node) -> None:
    assert "not an image archive" in imported(node, gzip.compress(layer({"text": b""})))["error"]
