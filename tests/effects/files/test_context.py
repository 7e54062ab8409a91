"""The files that a build gets."""

from pathlib import Path

import pytest

from fabfile.core.errors import UsageError
from fabfile.effects.files import context

FILES = (".env", ".git/HEAD", "a.log", "cluster.yaml", "docker/Dockerfile", "src/b.log", "src/main.py")


@pytest.mark.parametrize(
    ("ignored", "kept"),
    [
        ("", "a.log src/b.log src/main.py"),
        ("*.log", "src/b.log src/main.py"),
        ("# logs\r\n**/*.log\r\n", "src/main.py"),
        ("src\n!cluster.yaml", "a.log cluster.yaml"),
        ("./src/", "a.log"),
        ("*\n!src/main.py", "src/main.py"),
        ("*\n! src\nsrc/*.log", "src/main.py"),
    ],
)
def test_dockerignore_is_read_as_docker_does(tmp_path: Path, ignored: str, kept: str) -> None:
    for name in FILES:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    (tmp_path / ".dockerignore").write_text(ignored)
    files = {entry.path for entry in context.scan(tmp_path, "./docker/Dockerfile") if entry.kind == "file"}
    assert files == {".dockerignore", "docker/Dockerfile", *kept.split()}


def test_likely_secrets_are_refused_until_dockerignore_decides(tmp_path: Path) -> None:
    for name in ("Dockerfile", ".npmrc", "dump.sql"):
        (tmp_path / name).touch()
    with pytest.raises(UsageError, match=r"\.npmrc, dump\.sql may hold .* in \.dockerignore"):
        context.scan(tmp_path, "Dockerfile")

    (tmp_path / ".dockerignore").write_text("dump.sql\n!.npmrc\n")
    assert [entry.path for entry in context.scan(tmp_path, "Dockerfile")] == [
        ".dockerignore",
        ".npmrc",
        "Dockerfile",
    ]
