"""Loop devices: loop(4).  losetup(8) would open the image again, and so write without the lock."""

import errno
import fcntl
import os
import stat
import struct
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from ... import files

_CONTROL = "/dev/loop-control"
_GET_FREE = 0x4C82
_CONFIGURE = 0x4C0A
_AUTOCLEAR = 4
_DIRECT_IO = 16
_SECTOR = 512
# struct loop_config, of which we set `fd`, `block_size` and `info.lo_flags`.
_CONFIG = struct.Struct("=II52xI240x")


@contextmanager
def attached(image: int) -> Iterator[str]:
    """Yields the path of a device for that descriptor.  It is freed after its last use.  Raises OSError."""
    config = _CONFIG.pack(image, _SECTOR, _AUTOCLEAR | _DIRECT_IO)
    while True:
        path = _free_device()
        with open(path, "r+b", buffering=0) as device:
            try:
                fcntl.ioctl(device, _CONFIGURE, config)
            except OSError as error:
                if error.errno == errno.EBUSY:  # another program was faster
                    continue
                raise
            yield path
            return


def _free_device() -> str:
    _make_node(_CONTROL, stat.S_IFCHR, "10:237")
    with open(_CONTROL, "rb", buffering=0) as control:
        name = f"loop{fcntl.ioctl(control, _GET_FREE)}"
    _make_node(f"/dev/{name}", stat.S_IFBLK, files.read_text(f"/sys/block/{name}/dev"))
    return f"/dev/{name}"


def _make_node(path: str, kind: int, numbers: str) -> None:
    """Containers, such as local nodes, start without these devices."""
    major, minor = map(int, numbers.split(":"))
    with suppress(FileExistsError):
        os.mknod(path, kind | 0o600, os.makedev(major, minor))
