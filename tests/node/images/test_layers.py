"""Releases share their layers, with this host's skopeo, umoci and kernel."""

import io
import os
import shutil
import tarfile
from pathlib import Path
from typing import Any

import pytest

from fabfile.effects.files.image_archive import without_layers
from tests.integration.lab import call
from tests.integration.programs import require
from tests.integration.registry import layer, save

from .conftest import Node
from .test_archives import imported

LISTING = r"find . -type d -printf '%p %m %U\n' -o -printf '%p %y %m %U %n %s %l\n' | sort; grep -r . | sort"
BASE = layer({"large": os.urandom(500_000).hex().encode()})


@pytest.fixture(autouse=True)
def _overlays(tmp_path: Path) -> None:
    if os.geteuid() or "overlay" in call(["stat", "--file-system", "--format=%T", str(tmp_path)]).out:
        pytest.skip("layers of images need root, and a temporary folder that is no overlay")
    require("umoci", "umoci")


def entries(*wanted: tuple[str, bytes, str]) -> bytes:
    """A layer of names with their types, and the targets of links."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for name, kind, target in wanted:
            entry = tarfile.TarInfo(name)
            entry.type = kind
            entry.linkname = target
            entry.uid = 33
            entry.mode = 0o2750
            tar.addfile(entry)
    return packed.getvalue()


def numbered(count: int) -> list[bytes]:
    """Layers with one file each."""
    return [layer({str(number): b""}) for number in range(count)]


def stage(node: Node, name: str, layers: list[bytes]) -> dict[str, Any]:
    image = imported(node, save(node.folder / "image.tar", layers).read_bytes())
    release = {"service": name, "id": "1", "index": image["index"], "archives": image["blobs"], "is_image": 1}
    assert node.evaluate(f"print(json.dumps(tree.stage({release})))")
    return image


def inside(node: Node, name: str, script: str) -> str:
    code = f"""import subprocess
with image.opened(releases.release_folder({name!r}, "1")) as opened:
    print(json.dumps(subprocess.check_output({script!r}, shell=True, cwd=opened.root, text=True)))"""
    return node.evaluate(code)


def unpacked(node: Node) -> set[Path]:
    return {path for path in (node.folder / "storage/images").iterdir() if path.name != "empty"}


@pytest.mark.parametrize("between", [0, 200])
def test_the_layers_give_the_same_files_as_an_image_that_is_unpacked_at_once(
    node: Node, between: int
) -> None:
    names = ("usr/bin/a", "gone", "emptied/a", "folder/a", "file", "linked", "changed", "own/a")
    layers = [
        layer(dict.fromkeys(names, b"old")),
        *numbered(between),
        entries(("bin", tarfile.SYMTYPE, "/usr/bin"), ("own", tarfile.DIRTYPE, "")),
        entries(("link", tarfile.LNKTYPE, "linked"), ("file", tarfile.DIRTYPE, "")),
        layer({".wh.gone": b"", "emptied/.wh..wh..opq": b"", "emptied/b": b"new"}),
        layer(dict.fromkeys(("bin/b", "folder", "changed", "own/b"), b"new")),
    ]
    stage(node, "web", layers)

    at_once = "skopeo copy -q docker-archive:image.tar oci:oci:a && umoci raw unpack --image=oci:a whole"
    expected = call(["sh", "-c", f"{at_once} && cd whole && {LISTING}"], cwd=node.folder).out
    assert "usr/bin/b:new" in expected
    assert sorted(inside(node, "web", LISTING).splitlines()) == sorted(expected.splitlines())


def test_images_with_as_many_layers_as_under_docker_and_with_more_share_the_lower_ones(node: Node) -> None:
    for count in (127, 129, 128):
        stage(node, f"web{count}", numbered(count))
        assert inside(node, f"web{count}", "ls | wc -l") == f"{count}\n"
    assert len(unpacked(node)) == 126 + 3


def test_a_layer_is_unpacked_once_and_stays_while_a_release_has_it(node: Node) -> None:
    stage(node, "web", [BASE, layer({"version": b"1"})])
    stage(node, "worker", [BASE, layer({"version": b"2"})])
    assert len(unpacked(node)) == 3
    assert [inside(node, name, "cat version") for name in ("web", "worker")] == ["1", "2"]

    shutil.rmtree(node.folder / "releases/web")
    (node.folder / "storage/images/interrupted.new").mkdir()
    node.evaluate("print(json.dumps(unpack.prune()))")
    assert len(unpacked(node)) == 2
    assert inside(node, "worker", "ls").split() == ["large", "version"]


def test_a_release_that_has_lost_its_layers_is_staged_again(node: Node) -> None:
    stage(node, "web", [BASE])
    shutil.rmtree(node.folder / "storage")
    stage(node, "web", [BASE])
    assert inside(node, "web", "ls") == "large\n"


def test_an_image_that_cannot_be_unpacked_does_not_disturb_the_others(node: Node) -> None:
    stage(node, "web", [BASE])
    # An overlay refuses the device 0:0, which is its own mark of a deleted file.
    layers = [BASE, entries(("device", tarfile.CHRTYPE, ""))]
    broken = imported(node, save(node.folder / "broken.tar", layers).read_bytes())
    code = f"""import os
with image.opened(releases.release_folder("web", "1")) as running:
    try:
        unpack.unpack({broken["index"]!r}, {broken["blobs"]}, releases.release_folder("broken", "1"))
    except unpack.Rejected as error:
        print(json.dumps([str(error), os.listdir(running.root)]))"""

    reason, running_files = node.evaluate(code)
    assert reason.startswith("the image cannot be unpacked")
    assert running_files == ["large"]
    assert inside(node, "web", "ls") == "large\n"
    assert len(unpacked(node)) == 1


def test_images_open_again_on_a_node_that_has_lost_the_empty_layer(node: Node) -> None:
    stage(node, "web", [BASE])
    (node.folder / "storage/images/empty").rmdir()
    assert inside(node, "web", "ls") == "large\n"


def test_an_image_that_an_earlier_version_has_unpacked_is_used_as_it_is(node: Node) -> None:
    (node.folder / "releases/web/1/rootfs/app").mkdir(parents=True)
    assert inside(node, "web", "ls") == "app\n"


def test_an_archive_without_the_known_layers_gives_the_same_image(node: Node) -> None:
    whole = save(node.folder / "whole.tar", [BASE, layer({"version": b"2"})])
    expected = imported(node, whole.read_bytes())
    stage(node, "web", [BASE, layer({"version": b"1"})])

    known = node.evaluate("print(json.dumps(reuse.known_layers()))")
    sent = without_layers(whole, known, node.folder / "sent.tar").read_bytes()
    assert len(sent) < 30_000
    assert imported(node, sent) == expected
