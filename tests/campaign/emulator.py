"""Moves a host of a rig out of its container into QEMU, where it runs on Debian's own kernel."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from shlex import quote

from ..integration.lab import SUDO, Done, Machine, call, eventually, machine
from ..integration.rig import Rig
from ..machines import install_programs
from .faults import Victim

# What a provider's image has, and one for containers lacks.
_COMPLETE = """set -e
DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends \\
  apparmor e2fsprogs linux-image-cloud-amd64 udev
cd /etc/systemd/system
rm -f systemd-udev* systemd-networkd* apparmor.service
printf '[Match]\\nDriver=virtio_net\\n[Network]\\nAddress={address}/24\\n' >../network/10-main.network
systemctl enable --quiet systemd-networkd apparmor
echo '/dev/vda / ext4 errors=remount-ro 0 1' >/etc/fstab
systemctl stop pacemaker
sync
"""
# Without these, each look at the clock reads an emulated device, QEMU translates a program again for each of
# its processes, and the kernel guards against flaws that this processor lacks.
_FASTER = "tsc=reliable clocksource=tsc norandmaps mitigations=off init_on_alloc=0"
# The folder of its containers is mounted only inside the machine.
_COPY_DISK = """set -e
mount --bind "$(realpath "$1/upper/..")/containers" "$2/var/lib/containers"
mkfs.ext4 -q -d "$2" "$3" 8G
"""


@dataclass
class Emulated(Machine):
    """A host with 2 GiB of memory and 8 GiB of disk.  `folder` has its disk and the log of its console."""

    ssh: Path
    folder: Path
    address: str
    mac: str
    process: "subprocess.Popen[bytes] | None" = None

    def sudo(self, script: str, stdin: bytes = b"") -> Done:
        # A login takes seconds here, so commands share one.
        options = ["ControlMaster=auto", f"ControlPath={self.folder}/ssh", "ControlPersist=600"]
        options += ["ConnectTimeout=60", "ServerAliveInterval=20", "BatchMode=yes"]
        words = [str(self.ssh), *(f"-o{option}" for option in options), f"debian@{self.name}"]
        return call([*words, f"sudo sh -c {quote(script)}"], stdin=stdin)

    def switch_on(self) -> None:
        command = [*SUDO, "ip", "netns", "exec", f"sirikata-{self.cluster_id}", "qemu-system-x86_64"]
        command += ["-accel", "tcg,tb-size=2048", "-smp", "2", "-m", "2048"]
        command += ["-nodefaults", "-display", "none"]
        command += ["-monitor", "stdio", "-serial", "file:console", "-device", "virtio-rng-pci"]
        command += ["-append", f"root=/dev/vda console=ttyS0 {_FASTER}"]
        command += ["-kernel", "vmlinuz", "-initrd", "initrd.img"]
        # All that has reached the image is kept, so a cut loses only the caches of the emulated kernel.
        command += ["-drive", "file=disk.img,format=raw,if=virtio,cache=unsafe"]
        command += [
            "-nic",
            f"tap,ifname=emulated,script=no,downscript=no,model=virtio-net-pci,mac={self.mac}",
        ]
        process = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.process = process

        def accepts_logins() -> bool:
            assert process.poll() is None, "QEMU has ended"
            return self.sudo("true").exit == 0

        eventually(accepts_logins, within=180, what=f"SSH; see {self.folder}/console")

    def reboot(self) -> None:
        """Return when the next boot accepts logins."""
        which_boot = "cat /proc/sys/kernel/random/boot_id"
        former = self.said(which_boot)
        self.sudo("systemctl reboot")
        eventually(lambda: self.sudo(which_boot).out.strip() not in ("", former), within=240, what="it boots")

    def cut_power(self) -> None:
        if self.process:
            self.process.communicate(b"quit\n")
            self.process = None
        call([str(self.ssh), "-S", f"{self.folder}/ssh", "-O", "exit", self.name])


def _run(*command: str) -> None:
    done = call([*SUDO, *command])
    assert done.exit == 0, done


@contextmanager
def emulated(hosts: Rig, name: str, folder: Path) -> Iterator[Emulated]:
    """The host keeps its files, its address and its place on the switch."""
    install_programs({"qemu-system-x86_64": "qemu-system-x86"})
    own = hosts.hosts[name]
    container = own.machine
    container.said(_COMPLETE.format(address=own.address))
    mac = container.said("cat /sys/class/net/eth0/address")

    assert Victim(own.cluster, name, ()).set("cgroup.freeze", 1)
    root = f"/run/sirikata-cluster/root/{own.cluster}/{name}"
    _run("cp", f"{root}/vmlinuz", f"{root}/initrd.img", str(folder))
    state = f"/var/lib/sirikata-cluster/clusters/{own.cluster}/{name}"
    _run("unshare", "--mount", "sh", "-c", _COPY_DISK, "-", state, root, f"{folder}/disk.img")
    assert machine("off", own.cluster, name).exit == 0

    switch = ("ip", "-n", f"sirikata-{own.cluster}")
    _run(*switch, "tuntap", "add", "emulated", "mode", "tap")
    _run(*switch, "link", "set", "emulated", "master", "ports", "up")
    host = Emulated(own.cluster, name, hosts.home / "bin/ssh", folder, own.address, mac)
    try:
        host.switch_on()
        yield host
    finally:
        host.cut_power()
        _run("rm", f"{folder}/disk.img")
