"""The previous release makes containers with all kinds of state, and encrypted backups of them."""

import itertools
import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from tests.releases.record import is_in_history, unpack

from .lab import FAB, Cluster, Home, call, machine
from .stores import KEYS
from .test_images import answer, seen
from .test_upgrade import PREVIOUS_RELEASE, Visitor
from .wiki import Wiki, wiki

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(4800)]


@contextmanager
def visiting(site: Wiki) -> Iterator[Visitor]:
    """Each entry is a row and a file."""
    visitor = Visitor()
    entrance = site.sites()[0]
    ended = threading.Event()

    def write() -> None:
        for number in itertools.count():
            if ended.wait(0.5):
                print(f"{len(visitor.entries)} of {number} requests have succeeded")
                return
            if answer(entrance, "/pages", f"entry-{number}".encode()):
                visitor.entries.append(f"entry-{number}")

    thread = threading.Thread(target=write)
    thread.start()
    try:
        visitor.await_writes()
        yield visitor
        visitor.await_writes()
    finally:
        ended.set()
        thread.join()


def pages(site: Wiki) -> set[str]:
    content = site.sites()[1].json("/pages")
    return set(content["rows"]).intersection(content["files"])


def add_backups_and_keys(site: Wiki) -> None:
    site.cluster.home.environment["BACKUP_KEY"] = "a key of sufficient length"
    site.document["backup"] = {"to": str(site.folder / "backups"), "key": "BACKUP_KEY"}
    shutil.copytree(Path(__file__).with_name("ledgers"), site.folder / "ledgers")
    site.document |= {"users": ["shop"], "packages": ["python3-redis"]}
    site.services["keys"] = dict(KEYS)


def create_with_previous_release(site: Wiki) -> None:
    """That release also backs up a first page and a first key."""
    sources = site.folder / "release"
    sources.mkdir()
    unpack(PREVIOUS_RELEASE, sources)

    def former_fab(*words: str) -> None:
        done = call([str(FAB), *words], cwd=sources, env=site.cluster.home.env, timeout=2400)
        assert done.exit == 0, done

    file = site.folder / "cluster.yaml"
    file.write_text(yaml.safe_dump(site.document))
    former_fab("up", f"--file={file}")
    site.sites()[0].json("/pages", b"early")
    former_fab("service.run", site.cluster.name, "queue", "redis-cli set early kept")
    former_fab("volume.backup", site.cluster.name, "uploads")
    for node in site.nodes:
        site.machine(node).said("systemctl start sirikata-backups.service")


def test_the_upgrade_loses_no_write_and_the_former_backups_restore(
    home: Home, suite: str, tmp_path: Path
) -> None:
    if not is_in_history(PREVIOUS_RELEASE):
        pytest.skip(f"the history of this clone does not have {PREVIOUS_RELEASE}")
    home.ok("local.prepare", "--outbound")
    with wiki(home, tmp_path, suite=suite, outbound=True) as site:
        add_backups_and_keys(site)
        create_with_previous_release(site)
        site.await_writes(site.nodes)
        site.await_well()
        before = datetime.now(UTC)

        print(site.fab("plan"))
        with visiting(site) as visitor:
            print(site.up())
        site.await_well()
        assert site.steps() == []
        assert pages(site) >= {"early", *visitor.entries}
        assert site.lost_keys(before.timestamp()) == []

        site.push("2")
        site.up()
        assert seen(site, "version") == {"2"}
        site.cluster.ok("service.rollback", "web")
        assert seen(site, "version") == {"1"}

        site.cluster.ok("postgresql.backup", "db")
        assert machine("purge", site.cluster.id).exit == 0
        heir = replace(site.cluster.home, path=tmp_path / "heir")
        del heir.environment["TOKEN"]
        site.cluster = Cluster(heir, site.cluster.name)
        try:
            site.up("--restore", f"--time={before.isoformat(timespec='seconds')}")
            assert pages(site) == {"early"}
            assert site.said("queue", "redis-cli get early") == "kept"
        finally:
            site.cluster.fab("down", "--delete-data")
