"""Each step of a deployment, a backup and a restore fails in turn, and the other services are unharmed."""

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NamedTuple

import pytest

from . import troubled
from .lab import Done, eventually
from .registry import busybox, layer, save
from .stores import FAULTS, Stores
from .troubled import kept_row, places

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(2400)]

site = troubled.site

REACHED = "/run/lock/step-reached"
FILLER = "/var/tmp/filler"
# Only root can take the last blocks of ext4, which df(1) does not count.
FILL = f"""
for size in 1G 32M 1M 16K; do
  while fallocate --offset="$(stat -c %s {FILLER} 2>/dev/null || echo 0)" --length=$size {FILLER}; do :; done
done 2>/dev/null
"""
# What happens instead of a program.  Its work is done in the first case, so it leaves the most behind.
WAYS = {
    "an error": '"$real" "$@"; echo "an injected error" >&2; exit 1',
    "a full disk": f'{FILL}\n"$real" "$@"; code=$?; rm -f {FILLER}; exit $code',
}


class Step(NamedTuple):
    """A program that the nodes run, with a pattern of the shell for its arguments."""

    program: str
    arguments: str


@contextmanager
def failing(site: Stores, step: Step, way: str) -> Iterator[None]:
    """Asserts that the block reaches the step."""
    real = f"/usr/local/lib/real-{step.program}/{step.program}"
    script = f"""#!/bin/sh
real={real}
case "$*" in {step.arguments}) ;; *) exec "$real" "$@" ;; esac
touch {REACHED}
{WAYS[way]}
"""
    path = f"$(PATH=/usr/bin:/usr/sbin command -v {step.program})"
    # Only one node builds images.
    machines = [
        site.machine(node) for node in site.nodes if site.machine(node).sudo(f'[ "{path}" ]').exit == 0
    ]
    for machine in machines:
        keep = f'p={path}; install -D "$p" {real}; cp -P "$p" "$p.old"'
        cover = f'{keep}; install /dev/stdin "$p.new"; mv "$p.new" "$p"'
        assert machine.sudo(cover, script.encode()).exit == 0
    try:
        yield
    finally:
        reached = [
            machine.sudo(f'p={path}; mv "$p.old" "$p"; rm {REACHED}').exit == 0 for machine in machines
        ]
    assert any(reached), f"no node has run {step}"


def fail_each(site: Stores, steps: list[Step], command: Callable[[], Done]) -> None:
    """A step may need no room, so the command may succeed on a full disk."""
    for step in steps:
        for way in WAYS:
            with failing(site, step, way):
                done = command()
            print(f"{step}, {way}: exit {done.exit}: {done.err.strip()[-300:]!r}")
            assert done.exit != 0 or way == "a full disk", done
            require_sentences(done)
            require_running(site)
    require_restarts(site)


def require_sentences(done: Done) -> None:
    assert "Traceback" not in done.err, done
    assert "unexpected" not in done.err, done


def require_running(site: Stores) -> None:
    """Without the help of a command.  The status may name the failure itself, such as that of a backup."""
    site.cluster.ok("cluster.status", "--wait=150")


def require_restarts(site: Stores) -> None:
    """`search` has a container on every node."""
    for service in ("search", "rows"):
        site.cluster.ok("service.restart", service)
    assert places(site, "search") == site.nodes


def test_staging_an_image_fails(site: Stores) -> None:
    def deploy() -> Done:
        files = {"busybox": busybox(), "noise": os.urandom(1 << 20)}
        save(site.folder / "box.tar", [layer(files)], Cmd=["/busybox", "sleep", "infinity"])
        site.document["services"]["box"]["image"] = "./box.tar"
        return site.fab("up")

    steps = [Step("skopeo", "*copy*"), Step("umoci", "*unpack*"), Step("sync", "*containers*.new")]
    fail_each(site, steps, deploy)
    site.up()


def new_version(site: Stores) -> Done:
    (site.folder / "app/version").write_text(os.urandom(8).hex())
    return site.fab("up")


def test_staging_a_source_or_building_an_image_fails(site: Stores) -> None:
    steps = [
        Step("tar", "--extract*context"),
        Step("buildah", "*--layers*"),
        Step("buildah", "*push*"),
        Step("sync", "*/opt/sirikata-cluster*"),
    ]
    fail_each(site, steps, lambda: new_version(site))
    site.up()


@pytest.mark.parametrize("key", ["build", "migrate"])
def test_the_build_or_the_migration_of_a_source_fails(site: Stores, key: str) -> None:
    app = site.document["services"]["app"]
    for command in ("false", f"{FILL}\nhead -c 1M /dev/urandom >>{FILLER}; rm {FILLER}; false"):
        site.document["services"]["app"] = app | {key: command.replace("$", "$$")}
        done = new_version(site)
        site.document["services"]["app"] = app
        for node in site.nodes:
            site.machine(node).said(f"rm -f {FILLER}")
        assert done.exit == 1, done
        require_sentences(done)
        require_running(site)
    require_restarts(site)
    site.up()


def test_a_backup_fails(site: Stores) -> None:
    site.cluster.ok("volume.backup", "rows")  # which installs rsync on the node of the disk
    steps = [Step("rsync", "*--archive*"), Step("restic", "backup*"), Step("restic", "forget*")]
    fail_each(site, steps, lambda: site.cluster.fab("volume.backup", "rows"))
    fail_each(site, [Step("pgbackrest", "*' backup'*")], lambda: site.cluster.fab("postgresql.backup", "db"))
    site.cluster.ok("volume.backup", "rows")
    site.cluster.ok("postgresql.backup", "db")
    site.cluster.ok("cluster.status", "--check")


def test_the_restore_of_a_disk_fails_and_its_files_stay(site: Stores) -> None:
    assert site.run("rows", "echo kept >/srv/rows/note").exit == 0
    site.cluster.ok("volume.backup", "rows")
    steps = [Step("mkfs.ext4", "*"), Step("restic", "*' restore'*"), Step("restic", "backup*")]
    fail_each(site, steps, lambda: site.cluster.fab("volume.restore", "rows"))
    assert site.run("rows", "cat /srv/rows/note").out == "kept\n"
    site.cluster.ok("volume.restore", "rows")


def test_the_restore_of_a_database_fails_and_its_rows_stay(site: Stores) -> None:
    fail_each(
        site, [Step("pgbackrest", "*' restore'*")], lambda: site.cluster.fab("postgresql.restore", "db")
    )
    assert kept_row(site) == "42"


@pytest.mark.last
def test_after_all_that_every_service_fails_over(site: Stores) -> None:
    single = ("notes", "rows", "box", "built", "app")
    for service in single:
        site.cluster.ok("service.move", service, "1")

    victim = site.victim("node1")
    assert FAULTS["power cut"].make(victim)
    try:
        for service in single:
            eventually(lambda service=service: places(site, service), within=40, what=f"{service} fails over")
    finally:
        FAULTS["power cut"].lift(victim)
    require_running(site)
