"""The CDN's answers to Sirikata's lookups of names and checksums."""

import hashlib
import socket
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.node import launch

from .conftest import Processes, soon

Request = Callable[[str], list[str]]
MESH = hashlib.sha256(b"a mesh").hexdigest()


@pytest.fixture
def root(tmp_path: Path) -> Path:
    (tmp_path / "cdn" / "my meshes").mkdir(parents=True)
    (tmp_path / "cdn" / "my meshes" / "box.dae").write_text("a mesh")
    (tmp_path / "outside").write_text("not served")
    return tmp_path / "cdn"


@pytest.fixture
def request_lines(processes: Processes, root: Path) -> Iterator[Request]:
    """Send a request as nginx does; returns the status line and the headers."""
    path = processes.folder / "socket"
    program = launch.command("sirikata.cdn", {"sirikata.cdn.ROOT": str(root), "sirikata.cdn.USER": "root"})
    # `cat` takes the place of nginx, and ends with the pipe.
    process = processes.start(*program, path.name, "cat", stdin=subprocess.PIPE)
    soon(path.exists)

    def request(line: str) -> list[str]:
        with socket.socket(socket.AF_UNIX) as connection:
            soon(lambda: connection.connect_ex(str(path)) == 0)
            connection.sendall(f"{line} HTTP/1.0\r\n\r\n".encode())
            with connection.makefile() as answer:
                return answer.read().strip().splitlines()

    yield request
    process.communicate(timeout=60)
    assert process.returncode == 0, "it ends with nginx"


def test_a_name_has_a_checksum_and_a_size_but_no_content_length(request_lines: Request) -> None:
    answer = request_lines("HEAD /dns/my%20meshes/box.dae")
    assert answer == ["HTTP/1.0 200 OK", f"Hash: {MESH}", "File-Size: 6"]


def test_a_checksum_leads_to_its_file_until_that_changes(request_lines: Request, root: Path) -> None:
    assert request_lines(f"GET /download/{MESH}")[1] == "X-Accel-Redirect: /my%20meshes/box.dae"
    (root / "my meshes" / "box.dae").write_text("another mesh")
    assert request_lines(f"GET /download/{MESH}") == ["HTTP/1.0 404 Not Found"]
    assert "File-Size: 12" in request_lines("HEAD /dns/my%20meshes/box.dae")


def test_only_files_of_its_folder_are_known(request_lines: Request) -> None:
    for path in ("/dns/missing", "/dns/my%20meshes", "/dns/../outside", "/dns/%2e%2e/outside", "/dns/%00"):
        assert request_lines(f"HEAD {path}") == ["HTTP/1.0 404 Not Found"], path
