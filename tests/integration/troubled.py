"""A cluster with every kind of service and of data, on which commands are interrupted or made to fail."""

import os
from pathlib import Path

import pytest

from ..machines import shared
from .lab import Cluster, Home
from .registry import busybox
from .stores import Stores
from .wiki import search

SLEEP = "/bin/sleep infinity"
_DOCKERFILE = """\
FROM scratch
ADD busybox version /
RUN ["/busybox", "cp", "/busybox", "/copy"]
CMD ["/busybox", "sleep", "infinity"]
"""


@pytest.fixture(scope="module")
def site(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Stores:
    return shared("troubled", lambda: _up(home, tmp_path_factory.mktemp("troubled")))


def _up(home: Home, folder: Path) -> Stores:
    """`built` and `app` are deployed from the folder `app`."""
    source = folder / "app"
    source.mkdir()
    (source / "Dockerfile").write_text(_DOCKERFILE)
    (source / "version").write_text("first")
    (source / "busybox").write_bytes(busybox())
    (source / "busybox").chmod(0o755)

    container = {"image": search(folder)["image"], "scratch": ["/index"], "stop-timeout": 1}
    scratch = ["/index", "/conf:755", "/tmp"]
    document = {
        "name": f"troubled-{os.getpid()}",
        "fencing": False,
        "backup": str(folder / "backups"),
        "volumes": {"notes": {}, "rows": {"disk": "100M"}},
        "services": {
            "db": {"postgresql": {"address": "none", "init": "create table kept as select 42"}},
            "notes": {"command": SLEEP, "volumes": ["notes:/srv/notes"]},
            "rows": {"command": SLEEP, "volumes": ["rows:/srv/rows"]},
            "search": container | {"ready": "tcp:7700", "copies": "all", "scratch": scratch},
            "box": dict(container),
            "built": {"image": {"build": "./app"}, "stop-timeout": 1},
            "app": {"source": "./app", "command": SLEEP},
        },
    }
    made = Stores(Cluster(home, document["name"]), folder, document)
    made.up()
    return made


def places(site: Stores, service: str) -> list[str]:
    """The nodes on which a service runs, by the word of their systemd."""
    is_active = f"systemctl is-active sirikata-service-{service}"
    return [node for node in site.nodes if site.machine(node).sudo(is_active).exit == 0]


def kept_row(site: Stores) -> str:
    """The row with which the database was created."""
    return site.machine("node0").said("cd /; runuser -u postgres -- psql -At db -c 'table kept'")
