"""redis.admin ACTION: what the operator's commands do to a Redis on this node: see actions.py."""

import glob
import os
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

from .. import actions, files
from ..actions import Failure, must, remove_folder
from ..backups import restic
from ..commands import run
from ..shared.backups import Repository
from ..shared.redis.layout import unit, unit_file
from . import aof, backups, client, logins, member, record
from .member import ETC, ROOT, USER, Member
from .record import Record

_SNAPSHOT_TIMEOUT = 3600  # seconds


def refusal(text: str) -> str:
    """Why this node's Redis does not accept lines of redis.conf; empty if it does."""
    with tempfile.TemporaryDirectory() as folder:
        files.replace(f"{folder}/redis.conf", text.encode(), 0o600)
        # With nothing to listen on, it ends once it has read the file.
        result = run("redis-server", f"{folder}/redis.conf", "--port", "0", cwd=folder, timeout=20)
    _, is_refused, explanation = result.err.partition("FATAL CONFIG FILE ERROR")
    return " ".join(explanation.replace(">>> ", "").strip().splitlines()[-2:]) if is_refused else ""


def configure(redis_id: str, wanted: Mapping[str, Sequence[Any]]) -> None:
    """Write the files.  Programs that run keep their settings, but the server accepts the new logins."""
    logins.add(redis_id, wanted[f"{ETC}/{redis_id}/server.conf"][0])
    actions.install(wanted, owner=USER)
    must("systemctl", "daemon-reload")


def _make_home(redis_id: str) -> None:
    """It may have been lost with a disk, while the configuration has stayed."""
    os.makedirs(ROOT, exist_ok=True)
    must("install", "-d", "-m", "700", "-o", USER, "-g", USER, "--", f"{ROOT}/{redis_id}")


def name_primary(redis_id: str, primary: str, epoch: int, current_epoch: int) -> None:
    """Give the Sentinel, which does not run, its record."""
    own = Member.load(redis_id)
    _make_home(redis_id)
    text = record.lines(Record(primary, epoch, current_epoch), own.id, own.hosts, own.port)
    actions.install({own.sentinel_file: (text, 0o600)}, owner=USER)


def clear_incoming(redis_id: str) -> str:
    """An empty folder, in which a snapshot is to be put as files/dump.rdb."""
    _make_home(redis_id)
    folder = f"{ROOT}/{redis_id}.transfer"
    remove_folder(folder)
    os.mkdir(folder, 0o700)
    return folder


def fetch(redis_id: str, repository: Repository, snapshot: str) -> None:
    """Make a backup the incoming snapshot."""
    restic.restore(repository, snapshot, clear_incoming(redis_id))


def seed(redis_id: str, *, is_empty: bool) -> None:
    """Give the server, which does not run, its first data: none, or the incoming snapshot."""
    own = Member.load(redis_id)
    _make_home(redis_id)
    aof.set_aside(own)
    folder = own.aof_folder
    remove_folder(folder)
    os.mkdir(folder, 0o700)
    base = f"appendonly.aof.1.base.{'aof' if is_empty else 'rdb'}"
    if is_empty:
        files.replace(f"{folder}/{base}", b"", 0o600)
    else:
        os.rename(f"{ROOT}/{redis_id}.transfer/files/dump.rdb", f"{folder}/{base}")
    files.replace(own.manifest, f"file {base} seq 1 type b\n".encode(), 0o600)
    must("chown", "-R", "--no-dereference", f"{USER}:", "--", folder)
    must("sync", "--file-system", "--", folder)
    files.replace(own.synced_file, b"")
    remove_folder(f"{ROOT}/{redis_id}.transfer")


def snapshot(redis_id: str) -> str:
    """Save the server's data as files/dump.rdb of the folder that is returned."""
    own = Member.load(redis_id)
    with backups.snapshot_lock(redis_id):
        try:
            client.server(own, own.host, _SNAPSHOT_TIMEOUT).call("SAVE")
        except client.Unavailable as error:
            raise Failure(f"{redis_id} cannot save its data: {error}") from error
        folder = clear_incoming(redis_id)
        os.mkdir(f"{folder}/files")
        os.rename(f"{own.home}/dump.rdb", f"{folder}/files/dump.rdb")
    return folder


def start(redis_id: str) -> None:
    must("systemctl", "enable", "--quiet", "--no-reload", "--now", "--", *member.units(redis_id))


def stop(redis_id: str) -> None:
    must("systemctl", "stop", "--", *member.units(redis_id))


def restart(redis_id: str, program: str) -> None:
    """A primary first lets its replicas get every write, and returns as a replica."""
    must("systemctl", "restart", "--", unit(program, redis_id))


def reload_monitor(redis_id: str) -> None:
    """A monitor that does not know this signal ends, and systemd starts it again."""
    must("systemctl", "kill", "--signal=HUP", "--", unit("monitor", redis_id))


def expect_switch(redis_id: str, former: str) -> None:
    """For a minute, a promotion in the place of that host raises no alert."""
    files.replace(Member.load(redis_id).planned_file, former.encode())


def delete(redis_id: str) -> None:
    """Stop everything, and delete the data.  The package stays."""
    run("systemctl", "disable", "--quiet", "--now", "--", *member.units(redis_id))
    for folder in (f"{ROOT}/{redis_id}", *glob.glob(f"{ROOT}/{redis_id}.*"), f"{ETC}/{redis_id}"):
        remove_folder(folder)
    if not member.ids():
        for path in glob.glob(unit_file("*")):
            files.remove(path)
        remove_folder(ETC)
        must("systemctl", "daemon-reload")


def main(arguments: list[str]) -> int:
    os.umask(0o022)
    data = (clear_incoming, seed, snapshot, delete, fetch, backups.back_up)
    return actions.dispatch(
        (refusal, configure, name_primary, start, stop, restart, reload_monitor, expect_switch, *data),
        arguments,
    )
