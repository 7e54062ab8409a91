"""The volumes and scratch folders of a service, which systemd mounts for its unit alone: systemd.exec(5).

The modules of volumes are loaded only for services that have one.
"""

import os
import time
from contextlib import suppress
from functools import cache
from typing import NamedTuple

from .. import ocf
from ..commands import run
from ..containers.layout import PID
from ..shared.volumes import layout
from . import processes
from .parameters import Invalid, Missing, Service, megabytes, parameter
from .state import State

# Seconds for which a start waits for the volumes, as after a boot.
PATIENCE = 20.0


class Mount(NamedTuple):
    """`root` is the mount of this node through which the service reaches the volume."""

    volume: str
    path: str
    is_read_only: bool
    root: str


def mounts(service: Service) -> list[Mount]:
    found = []
    for word in parameter("volumes").split():
        volume, _, rest = word.partition(":")
        path, _, mode = rest.partition(":")
        modes = mode.split(":")
        root = layout.DIRECT if "direct" in modes and _is_cached() else layout.MOUNT
        found.append(Mount(volume, absolute(service, "volumes", path), "ro" in modes, root))
    return found


def _is_cached() -> bool:
    from ..volumes import mount

    return mount.is_cached()


def roots(service: Service) -> list[str]:
    """The mounts of this node that a service uses."""
    return sorted({mount.root for mount in mounts(service)})


def scratch(service: Service) -> dict[str, str]:
    """The mode of each scratch folder, by its path; empty for the default."""
    modes = {}
    for word in parameter("scratch").split():
        path, _, mode = word.partition(":")
        modes[absolute(service, "scratch", path)] = mode
    return modes


def covers(service: Service, path: str) -> bool:
    """Whether only the service sees a path."""
    folders = [*(mount.path for mount in mounts(service)), *scratch(service)]
    return any(f"{path}/".startswith(f"{folder}/") for folder in folders)


def absolute(service: Service, name: str, path: str) -> str:
    """Without links, which systemd would follow."""
    if service.is_container:
        return os.path.normpath(path)
    if os.path.isabs(path):
        return os.path.realpath(path)
    if not service.release_folder:
        raise Invalid(f"{name}: not an absolute path: {path}")
    release = os.path.realpath(service.release_folder)
    resolved = os.path.realpath(f"{release}/{path}")
    if not resolved.startswith(f"{release}/"):
        raise Invalid(f"{name}: {path} leads out of the release")
    return resolved


def prepare(service: Service, seconds: float = PATIENCE) -> None:
    """Make the mount points, and the volumes fit for the service.  Raises Missing, Invalid."""
    volumes = mounts(service)
    for path in [*(mount.path for mount in volumes), *scratch(service)]:
        if os.path.lexists(path) and not os.path.isdir(path):
            raise Missing(f"a volume or a scratch folder cannot replace the file {path}")
        make_mount_point(path)
    if volumes:
        _prepare_volumes(service, volumes, seconds)


def make_mount_point(path: str) -> None:
    umask = os.umask(0o022)
    try:
        os.makedirs(path, exist_ok=True)
    finally:
        os.umask(umask)


def close_data(service: Service) -> None:
    """Keep other services out of its data folder, if that exists and its file system has ACLs."""
    if not parameter("data"):
        return
    from .. import accounts, privacy

    account = None if service.is_container else service.account
    with suppress(OSError):
        privacy.close(parameter("data"), account.pw_gid if account and accounts.is_own(account) else None)


def await_volumes(service: Service, seconds: float = PATIENCE) -> None:
    """Raise Missing unless this node reaches the volumes of a service in time.

    It takes any time to settle their files and to mount their disks, but only once in a process.
    """
    deadline = time.monotonic() + seconds
    if mounts(service):
        _await_mount(layout.MOUNT, seconds)
        _settle(frozenset(mount.volume for mount in mounts(service)))
    if layout.DIRECT in roots(service):
        _start_direct_mount()
        _await_mount(layout.DIRECT, deadline - time.monotonic())
    for volume, _, _, root in mounts(service):
        _cancel_copy(volume)
        _claim_disk(volume)
        if not os.path.isdir(source(volume, root)):
            raise Missing(f"volumes: this node reaches no current replica of {volume}")


def source(volume: str, root: str) -> str:
    """The folder of this node that a service gets as a volume."""
    from ..volumes.disks import use

    return use.files_of(volume, root)


def _cancel_copy(volume: str) -> None:
    """A copy to or from a disk would lack what is written from now on."""
    from ..volumes import untouched, users

    # In this order, a copy that begins at any moment either finds this user or loses its mark.
    users.join(volume)
    untouched.unmark(volume)


@cache
def _claim_disk(volume: str) -> None:
    """If a volume is a replicated disk, have it mounted until this process ends."""
    from ..actions import Failure
    from ..volumes.disks import use

    try:
        if use.size(volume):
            use.claim(volume)
    except Failure as error:
        raise Missing(f"volumes: {error}") from error


def disk_properties(service: Service) -> dict[str, str]:
    """The settings by which a unit keeps its replicated disks mounted."""
    if not mounts(service):
        return {}
    from ..volumes.disks import use

    return use.properties([mount.volume for mount in mounts(service) if use.size(mount.volume)])


def _start_direct_mount() -> None:
    if not run("systemctl", "start", "--no-block", "--", layout.DIRECT_UNIT).ok:
        raise Missing("volumes: this node cannot start its direct mount. To install it, run `fab up`")


def _await_mount(root: str, seconds: float) -> None:
    from ..volumes import mount

    if not mount.await_working(seconds, root):
        raise Missing("volumes: this node reaches no majority of their replicas")


@cache
def _settle(volumes: frozenset[str]) -> None:
    from ..actions import Failure
    from ..volumes import settle
    from ..volumes.disks import use

    try:
        if plain := [volume for volume in volumes if not use.size(volume)]:
            settle.await_settled(plain)
    except Failure as error:
        raise Missing(f"volumes: {error}") from error


def _prepare_volumes(service: Service, volumes: list[Mount], seconds: float) -> None:
    from ..actions import Failure
    from ..volumes import contents

    await_volumes(service, seconds)
    account = service.unprivileged_account
    for volume, path, is_read_only, _ in volumes:
        try:
            contents.fill_once(volume, path)
            if account and account.pw_uid and not is_read_only:
                contents.claim(volume, account)
        except Failure as error:
            raise Missing(f"volumes: {error}") from error


def properties(service: Service) -> dict[str, str]:
    """The settings of a unit.  It cannot start if the mount has gone since, which then lacks the sources."""
    words: dict[str, list[str]] = {}
    for volume, path, is_read_only, root in mounts(service):
        setting = "BindReadOnlyPaths" if is_read_only else "BindPaths"
        words.setdefault(setting, []).append(f"{source(volume, root)}:{path}")
    account = service.account
    owner = f",uid={account.pw_uid},gid={account.pw_gid}" if account else ""
    size = f",size={megabytes(parameter('scratch_size')):.0f}M" if parameter("scratch_size") else ""
    for path, mode in scratch(service).items():
        words.setdefault("TemporaryFileSystem", []).append(f"{path}:mode={mode or '0700'}{owner}{size}")
    return {setting: " ".join(values) for setting, values in words.items()}


def check(service: Service, state: State) -> None:
    """Raise Failed if the service has a mount whose program has ended: only a start gets the new one."""
    if not parameter("volumes"):
        return
    from ..volumes import mount

    used = set()
    if service.is_container:
        used = set(mount.devices(service.container_value(PID)).values())
    else:
        for pid in sorted(processes.pids(state))[:1]:
            devices = mount.devices(pid)
            used = {devices[volume.path] for volume in mounts(service) if volume.path in devices}
    if used - {mount.device(root) for root in layout.MOUNTS}:
        raise ocf.Failed("volumes: their mount has ended since the service has started")
