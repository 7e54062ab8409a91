"""A real PostgreSQL server in a temporary folder of this host."""

import os
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.node.postgresql import scratch
from fabfile.node.postgresql.server import Server


@pytest.fixture(scope="module")
def server() -> Iterator[Server]:
    """The paths of a server that does not exist yet."""
    programs = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if os.geteuid() != 0 or not programs or not shutil.which("pgbackrest"):
        pytest.skip("needs root, and the packages postgresql and pgbackrest")
    version = int(programs[-1].parts[-3])
    with scratch.private_folder() as folder:
        yield Server("db", version, 5432, data=folder / "db", etc=folder, sockets=folder)
