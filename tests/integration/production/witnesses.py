"""The services of the upgraded cluster beside the story's project, each for what an upgrade can break."""

import json
import os
import shlex
import shutil
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field

import yaml

from tests.pages import DOCS

from ..checkout import EXAMPLE, on_port
from ..lab import eventually
from ..stores import FILES, KEYS, LEDGERS, Stores
from ..wiki import search
from .world import NODES, World

_GUESTBOOK_URL = "https://guestbook.example.org/"
_BETWEEN_ENTRIES = 0.5  # seconds
_SLEEP = "/bin/sleep infinity"
_MAPPER = (
    "import mmap, time; file = open('/srv/index/pages', 'a+b'); file.truncate(4096);"
    " pages = mmap.mmap(file.fileno(), 0); time.sleep(1e6)"
)
_OF_ROWS = {"user": "shop", "volumes": ["rows:/srv/rows"]}
_BOUND = {"on": 0, "failover": False}
_VOLUMES = ("media", "rows", "index")
# Those without a user run as root, as they did in the previous release.
_PROGRAMS = {
    # The README's application, on a port that the containers do not name.
    "guestbook": yaml.safe_load(EXAMPLE)["services"]["web"] | on_port(8001),
    "files": {**FILES, "env": {"ROUNDS": 20}},
    "keys": KEYS,
    "direct": {"command": _SLEEP, "copies": "all", "volumes": ["media:/srv/in:ro:direct"]},
    "diary": {
        **_BOUND,
        "command": f"/bin/sh -c 'mkdir -p /srv/diary && echo dear >/srv/diary/entry && exec {_SLEEP}'",
        "data": "/srv/diary",
    },
    # These three need the cache that the mounts of the previous release have.
    "notes": {
        **_OF_ROWS,
        "source": "./ledgers",
        "command": "/usr/bin/python3 commits.py NODE /srv/rows/notes.db WORKDIR",
    },
    "worker": {**_OF_ROWS, "command": _SLEEP, "copies": "all"},
    "mapper": {"command": shlex.join(["/usr/bin/python3", "-c", _MAPPER]), "volumes": ["index:/srv/index"]},
}


def add_container_options(site: Stores) -> None:
    """Add an image from an archive and a job, and give `web` the options that the Compose file lacks."""
    (site.folder / "orders.ini").write_text("database = {secret.DATABASE_URL}\n")
    services = site.document["services"]
    services["search"] = search(site.folder)
    services["job"] = {"extends": "web", "entrypoint": "/bin/true", "schedule": "0 3 * * *"}
    services["web"]["volumes"].append("uploads:/direct:direct")
    services["web"] |= {
        "links": ["search:finder"],
        "scratch": ["/run/orders"],
        "configs": {"/etc/orders.ini": {"template": "./orders.ini"}},
    }


def add_programs(site: Stores) -> None:
    """Add the services that run without a container, with their volumes."""
    shutil.copytree(LEDGERS, site.folder / "ledgers")
    shutil.copytree(DOCS / "examples/guestbook", site.folder / "guestbook")
    site.document["users"] = ["shop"]
    site.document["packages"] = [*yaml.safe_load(EXAMPLE)["packages"], "python3-redis"]
    site.document["volumes"] |= {name: {} for name in _VOLUMES}
    site.document["services"] |= _PROGRAMS


def add_stranger(site: Stores) -> None:
    """Add a service beside the diary.  It is new, so it gets an account of its own."""
    site.document["services"]["stranger"] = {**_BOUND, "command": _SLEEP}


def remove_programs(site: Stores) -> None:
    """Undo add_programs() and add_stranger() in the file."""
    del site.document["users"], site.document["packages"]
    for name in _VOLUMES:
        del site.document["volumes"][name]
    for name in (*_PROGRAMS, "stranger"):
        del site.document["services"][name]


def ask_for_disks(site: Stores) -> None:
    """Edit the file as the refusal of `up` says."""
    site.document["volumes"] |= {"rows": {"disk": "200M"}, "index": {"disk": "100M"}}
    site.document["services"]["worker"] = {**_OF_ROWS, "command": _SLEEP, "with": "notes"}


@dataclass
class Guest:
    """A visitor of the guestbook.  `entries`: those that it has acknowledged."""

    world: World
    entries: list[str] = field(default_factory=list)

    @contextmanager
    def signing(self) -> Iterator[None]:
        """Add entries.  Some are acknowledged before the block, and after it."""
        ended = threading.Event()

        def keep_signing() -> None:
            while not ended.wait(_BETWEEN_ENTRIES):
                entry = os.urandom(8).hex()
                if self.world.customer.visitor.curl(_GUESTBOOK_URL, "--data", entry).served:
                    self.entries.append(entry)

        with ThreadPoolExecutor(1) as pool:
            thread = pool.submit(keep_signing)
            try:
                self.await_entries()
                yield
                self.await_entries()
            finally:
                ended.set()
        thread.result()

    def await_entries(self) -> None:
        wanted = len(self.entries) + 10
        eventually(lambda: len(self.entries) >= wanted, within=60, what="the guestbook takes entries")

    def require_all_entries(self) -> None:
        acknowledged = set(self.entries)
        primary = self.world.site.machine(self.world.database_primary())
        stored = primary.said("cd / && runuser -u postgres -- psql -At orders -c 'select text from entries'")
        assert acknowledged - set(stored.split()) == set()

    def runs(self) -> list[str]:
        """What systemd calls the present run of each copy."""
        show = "systemctl show --value --property=InvocationID sirikata-service-guestbook"
        return [self.world.site.machine(node).said(show) for node in NODES]

    def releases(self) -> set[str]:
        """What the copies say of their release; empty for one that does not answer."""
        health = "curl -fsS --max-time 10 http://localhost:8001/health"
        answers = [self.world.site.machine(node).sudo(health).out for node in NODES]
        return {json.loads(answer)["release"] if answer else "" for answer in answers}
