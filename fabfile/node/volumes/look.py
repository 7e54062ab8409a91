"""volumes.look [MAX_AGE]: prints the state of this node's volumes as JSON.

MAX_AGE: seconds for which a size that was counted earlier is good enough.
"""

import glob
import json
import os
import pwd
import shutil
import sys
import time
from dataclasses import asdict, replace

from .. import actions, files
from ..commands import run
from ..shared.backups import Repository
from ..shared.contract import SLOWEST_HEALING
from ..shared.messages import VolumeState
from ..shared.volumes import layout
from ..shared.volumes.settings import Settings
from ..shared.volumes.state import State
from . import backups, brick, contents, disk, health, locks, mount, settings, settle, sizes, sqlite, verdict
from .disks import use

# The most files that are tested for a split brain.  Those stay in the index when all others are healed.
_SAMPLE = 20
_SEARCH = 2  # seconds for their paths
# The ids that Debian gives to people.
_LOGIN_IDS = range(1000, 60000)


def state(known: Settings, max_age: float, *, sample: int | None = None) -> State:
    """With `sample`, only that many of the pending files are asked which replicas they blame."""
    count = len(known["holders"])
    pending = [] if brick.is_outdated() else brick.pending()
    roots = mount.mounted()
    works = layout.MOUNT in roots and all(map(mount.works, roots))
    found = State(
        is_formatted=brick.is_formatted(),
        is_outdated=brick.is_outdated(),
        has_data=brick.has_data(),
        works=works,
        connected=tuple(mount.connected(count, roots)) if works else (),
        pending=len(pending),
        blamed=tuple(brick.blamed(pending[:sample], count)),
    )
    if found.is_formatted:
        found = replace(
            found,
            disk=shutil.disk_usage(layout.BRICK).total,
            free=disk.free(layout.BRICK, known["reserve"]),
            weakness=disk.weakness(layout.BRICK),
        )
    if progress := verdict.progress(known):
        last = verdict.read()
        found = replace(
            found, comparison=progress, disputed=tuple(last.disputed), comparison_error=last.error
        )
    if not works:
        return found

    # GlusterFS heals only while it reaches all replicas.
    can_heal = bool(found.blamed) and len(found.connected) == count
    volumes = {}
    for name, repository in known["volumes"].items():
        try:
            if _exists(name):
                volumes[name] = _volume(name, repository, max_age if found.has_data else None)
        except OSError:
            # Each replica that it reaches lacks changes which the other one has.
            works = False
    if not works:
        return replace(found, works=False, still_usable=volumes)
    return replace(
        found,
        stalled=max(_stalled(pending if can_heal else []) - _time_for_images(pending), 0),
        has_weak_locks=locks.are_weak(count),
        split=tuple(_split(pending)) if can_heal else (),
        volumes=volumes,
    )


def _split(pending: list[str]) -> list[str]:
    """The paths of some files in a split brain.  The healer merges folders by itself."""
    return [path for path in brick.paths_of(pending[:_SAMPLE], _SEARCH) if mount.is_split(path)]


def _exists(name: str) -> bool:
    """Raises OSError if that is unknown: an absent volume is restored."""
    try:
        os.stat(layout.files_of(name))
    except FileNotFoundError:
        return bool(use.size(name))
    return True


def _time_for_images(pending: list[str]) -> float:
    """The seconds for which the healing of disks may show no progress."""
    return sum(size for gfid, size in brick.images().items() if gfid in pending) / SLOWEST_HEALING


def _stalled(pending: list[str]) -> float:
    """The seconds since a file has last left the index, while others wait there."""
    path = f"{layout.RUNTIME}/pending"
    if not pending:
        files.remove(path)
        return 0
    before = files.read_text(path).split()
    if before and set(before).issubset(pending):
        return time.time() - os.path.getmtime(path)
    os.makedirs(layout.RUNTIME, exist_ok=True)
    files.replace(path, " ".join(pending).encode())
    return 0


def _disk(name: str, size: int) -> VolumeState:
    locked = files.read_bytes(layout.locks_file(name))
    if not locked:
        compared = files.read_text(layout.settling_file(name))
        return VolumeState(disk=size, is_settling=bool(compared), compared=int(compared or 0))
    usage = shutil.disk_usage(f"{layout.DISKS}/{name}")
    _, is_claimed = use.users(name)
    return VolumeState(
        disk=size, locked=tuple(json.loads(locked)), size=usage.used, free=usage.free, is_claimed=is_claimed
    )


def _volume(name: str, repository: Repository | None, max_age: float | None) -> VolumeState:
    if size := use.size(name):
        found = _disk(name, size)
    elif max_age is None:
        found = VolumeState()
    else:
        found = VolumeState(size=sizes.known(name, max_age=max_age), databases=sqlite.known(name, max_age))
    if repository:
        record = backups.record(name, repository)
        found = replace(
            found, backed_up=record["time"], backup_error=record["error"], paused=record["paused"]
        )
    owner = contents.owner(name)
    own_ids = {account.pw_name: account.pw_uid for account in pwd.getpwall()}
    if owner is None or own_ids.get(owner.name, owner.uid) == owner.uid:
        return found

    own_id = own_ids[owner.name]
    is_idle = run("pgrep", "--uid", str(own_id)).code == 1
    can_renumber = is_idle and own_id not in _LOGIN_IDS and owner.uid not in own_ids.values()
    return replace(found, misnumbered=owner.name, owner_id=owner.uid, can_renumber=can_renumber)


def main(arguments: list[str]) -> int:
    known = settings.read()
    paths = [*glob.glob(f"{layout.ETC}/*"), *(f"/etc/systemd/system/{unit}" for unit in layout.UNITS)]
    checksums = actions.checksums([*paths, layout.DISK_UNIT_FILE])
    active = tuple(actions.active_units(layout.UNITS))
    is_cached = mount.is_cached()
    is_settling = settle.is_running()

    if known:
        found = state(known, float(arguments[0]))
        dangers = health.dangers(known, found, time.time())
        found = replace(found, problems=tuple(danger.text for danger in dangers))
    else:
        found = State(is_formatted=brick.is_formatted(), has_data=brick.has_data())
    answer = replace(found, files=checksums, active=active, is_cached=is_cached, is_settling=is_settling)
    json.dump(asdict(answer), sys.stdout)
    return 0
