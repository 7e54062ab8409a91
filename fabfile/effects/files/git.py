"""The commit that a folder of this computer has checked out."""

from pathlib import Path

from ...core.errors import ClusterError
from .. import host

_COMMIT = "# branch.oid "
_LENGTH = 10  # digits


def commit_of(folder: Path) -> str:
    """Its short id, with `-dirty` if the repository has uncommitted changes or files; empty without one.

    git-status(1), "Porcelain Format Version 2".
    """
    command = ["git", "--no-optional-locks", "-C", str(folder), "status", "--porcelain=v2", "--branch"]
    try:
        lines = host.run([*command, "--untracked-files=normal", "--no-ahead-behind"]).out.splitlines()
    except ClusterError:
        return ""  # git is not installed, or this is no repository
    commit = next((line.removeprefix(_COMMIT) for line in lines if line.startswith(_COMMIT)), "")
    if commit in ("", "(initial)"):
        return ""
    is_dirty = any(not line.startswith("#") for line in lines)
    return commit[:_LENGTH] + ("-dirty" if is_dirty else "")
