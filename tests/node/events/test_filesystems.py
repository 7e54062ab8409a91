"""Which file systems are watched, and when they are nearly full."""

import subprocess
from pathlib import Path

import pytest

from fabfile.node.events.probing import filesystems, probes
from fabfile.node.events.probing.filesystems import Usage

MOUNTINFO = r"""22 1 254:1 / / rw,relatime shared:1 - ext4 /dev/vda1 rw
23 22 0:21 / /sys/firmware/efi/efivars rw shared:2 - efivarfs efivarfs rw
24 22 0:22 / /dev rw - devtmpfs udev rw
25 24 0:23 / /dev/shm rw - tmpfs tmpfs rw
26 22 0:24 / /run/user/1000 rw - tmpfs tmpfs rw
27 22 7:0 / /snap/core/1 ro - squashfs /dev/loop0 ro
28 22 254:1 /srv /var/www rw - ext4 /dev/vda1 rw
29 22 254:16 / /mnt/my\040data rw - xfs /dev/vdb rw
30 22 0:30 / /net rw - autofs systemd-1 rw
31 22 0:31 / /system rw - nfs4 files:/export rw
"""


def test_every_writable_file_system_is_watched_once() -> None:
    assert filesystems.mount_points(MOUNTINFO) == ["/", "/dev/shm", "/mnt/my data", "/system"]


def test_the_usage_is_that_of_df(tmp_path: Path) -> None:
    df = subprocess.run(["df", "--output=pcent,ipcent", tmp_path], capture_output=True, text=True, check=True)
    blocks, inodes = (int(word.rstrip("%").replace("-", "0")) / 100 for word in df.stdout.split()[2:])
    usage = filesystems.usage(str(tmp_path))
    assert usage and (usage.blocks, usage.inodes) == pytest.approx((blocks, inodes), abs=0.02)
    assert filesystems.usage("/proc") is None


@pytest.mark.parametrize(
    ("usage", "texts"),
    [
        (Usage(0.89, 0.89), []),
        (Usage(0.93, 0.1), ["a disk of node0 is nearly full: /mnt is 93% full"]),
        (Usage(0.1, 1), ["a disk of node0 is nearly full: /mnt uses 100% of its inodes"]),
    ],
)
def test_a_disk_is_nearly_full_from_ninety_percent(usage: Usage, texts: list[str]) -> None:
    dangers = probes.disk_dangers("node0", {"/": Usage(0.5), "/mnt": usage})
    assert [danger.text for danger in dangers] == texts
