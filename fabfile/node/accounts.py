"""The accounts of services.  A node creates one whose name starts with `service-` when it first needs it."""

import os
import pwd
import stat

from .commands import run
from .shared.contract import ACCOUNT_PREFIX

# systemd's "Users, Groups, UIDs and GIDs" leaves these unused, and SSSD maps no directory to them.  There are
# so many that a name can decide its id: all nodes and all restores agree without asking each other.
_IDS = range(2_100_000_000, 2_140_000_000)
_HOMES = "/var/lib"
# Every own account is in this group, to which data folders are closed: privacy.py.
_COMMON_GROUP = "sirikata-services"
COMMON_GROUP_ID = _IDS.stop


class Unavailable(Exception):
    """This node has no such account, and cannot create it."""


def number(name: str) -> int:
    """The id of a service's own account, and of its group."""
    import hashlib  # slow to load

    return _IDS[int.from_bytes(hashlib.sha256(name.encode()).digest()) % len(_IDS)]


def find(user: str) -> pwd.struct_passwd | None:
    """The account with that name or number; None if this node has none."""
    try:
        return pwd.getpwuid(int(user)) if user.isdecimal() else pwd.getpwnam(user)
    except KeyError:
        return None


def provide(user: str) -> pwd.struct_passwd:
    """The account of a user, which is created with its home if it is a service's own.  Raises Unavailable."""
    account = find(user)
    if account is None and user.startswith(ACCOUNT_PREFIX):
        account = _create(user)
    if account is None:
        raise Unavailable(f"no such user on this node: {user}")
    if is_own(account):
        if COMMON_GROUP_ID not in os.getgrouplist(account.pw_name, account.pw_gid):
            name = account.pw_name
            _declare(name, f"g {_COMMON_GROUP} {COMMON_GROUP_ID}", f"m {name} {_COMMON_GROUP}")
        give_folder(account.pw_dir, account)
    return account


def is_own(account: pwd.struct_passwd) -> bool:
    return account.pw_uid in _IDS


def _create(name: str) -> pwd.struct_passwd | None:
    # systemd-sysusers would choose another id, which only this node knows.
    if holder := find(str(number(name))):
        if holder.pw_name == name:  # another process has just created it
            return holder
        raise Unavailable(f"{holder.pw_name} has the id of {name} on this node: choose another user")
    _declare(name, f'u {name} {number(name)} "Service of the cluster" {_HOMES}/{name}')
    return find(name)


def _declare(name: str, *lines: str) -> None:
    """Apply lines of sysusers.d(5) about an account."""
    result = run("systemd-sysusers", "--inline", *lines)
    if not result.ok:
        raise Unavailable(f"cannot create the user {name}: {result.reason}")


def give_folder(path: str, account: pwd.struct_passwd) -> None:
    """Let a service's own account have a folder that is missing, empty, or that of another such account.

    Other folders keep their owner, since they may be the system's.  A new one is closed to other accounts.
    Raises OSError.
    """
    if not is_own(account):
        return
    # The account could make such a path lead to any folder.
    if account.pw_uid in owners_along(path):
        if not os.path.isdir(path):
            run("mkdir", "--parents", "--mode=700", "--", path, account=account)
        return

    umask = os.umask(0o022)
    try:
        os.makedirs(path, 0o700, exist_ok=True)
    finally:
        os.umask(umask)
    status = os.stat(path)
    is_shared = status.st_mode & stat.S_ISVTX
    is_unused = not is_shared and set(os.listdir(path)) <= {"lost+found"}
    if status.st_uid in _IDS or is_unused:
        # The folder itself changes last, so that an interrupted change is resumed.
        owner = f"{account.pw_uid}:{account.pw_gid}"
        run("chown", "-R", "--no-dereference", f"--from={status.st_uid}", owner, "--", os.path.realpath(path))


def owners_along(path: str) -> set[int]:
    """The owners of a path and of the folders above it, before and after its links are followed."""
    owners = set()
    for part in (os.path.normpath(path), os.path.realpath(path)):
        while part != os.path.dirname(part):
            if os.path.lexists(part):
                owners.add(os.lstat(part).st_uid)
            part = os.path.dirname(part)
    return owners
