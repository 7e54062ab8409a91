"""Hosts as small as docs/guides/production.md allows: their memory and their disk end."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .lab import SUDO, Machine, call, machine

MIB = 1 << 20
# A machine with 2 GiB reports this much.  The rest belongs to its kernel.
MEMORY = 1950  # MiB
DISK = 8192  # MiB

# A machine has a control group of version 2, but the memory controller may be in version 1.
_LIMIT = """
for root in /sys/fs/cgroup/unified /sys/fs/cgroup; do
  for group in "$root/sirikata-cluster/$1/$2" "$root/system.slice/sirikata-$1.$2.service"; do
    [ ! -d "$group" ] || break 2
  done
done
if [ -e "$group/memory.max" ]; then
  echo "$3" >"$group/memory.max"
  echo 0 >"$group/memory.swap.max"
  echo "$group"
  exit
fi
mkdir "$4"
echo "$4"
echo "$3" >"$4/memory.limit_in_bytes"
echo 0 >"$4/memory.swappiness"
find "$group" -name cgroup.procs -exec cat {} + | while read -r pid; do
  echo "$pid" >"$4/cgroup.procs" || [ ! -e "/proc/$pid" ]
done
"""
# Keeps the machine's /proc/meminfo in step with its control group, until its input ends.
_REPORT = r"""
import os, pathlib, re, select, sys
group, meminfo = map(pathlib.Path, sys.argv[1:3])
total = int(sys.argv[3])
usage = next(filter(os.path.exists, [group / "memory.current", group / "memory.usage_in_bytes"]))
text = meminfo.read_text()
descriptor = os.open(meminfo, os.O_WRONLY)
while not select.select([0], [], [], 0.1)[0]:
    counts = dict(line.split() for line in (group / "memory.stat").read_text().splitlines())
    available = total - int(usage.read_text()) + int(counts["active_file"]) + int(counts["inactive_file"])
    for name, size in {"MemTotal": total, "MemAvailable": max(available, 0), "SwapFree": 0}.items():
        text = re.sub(f"{name}:.*", f"{name}: {size // 1024:20} kB", text)
    os.pwrite(descriptor, text.encode(), 0)
"""


def _old_group(host: Machine) -> str:
    """Below that of this process, whose own limit still holds."""
    lines = Path("/proc/self/cgroup").read_text().splitlines()
    own = next((line.rpartition(":")[2] for line in lines if ":memory:" in line), "")
    return f"/sys/fs/cgroup/memory{own}/sirikata-{host.cluster_id}.{host.name}"


@contextmanager
def shrunk(host: Machine) -> Iterator[None]:
    """Limit a running machine, until it is switched off.  It reports that size, as a real one would."""
    arguments = [host.cluster_id, host.name, str(MEMORY * MIB), _old_group(host)]
    done = call([*SUDO, "sh", "-ec", _LIMIT, "sh", *arguments])
    assert done.exit == 0, done
    host.said("cat /proc/meminfo >/run/meminfo && mount --bind /run/meminfo /proc/meminfo")

    # The image is not on the machine's disk.
    used = int(host.said("du -xsm / | cut -f1"))
    free = int(host.said("df --output=avail -m / | tail -n1"))
    root_reserve = DISK // 20
    host.said(f"fallocate --length={free - (DISK - root_reserve - used)}M /beyond-the-disk")

    rows = [line.split("\t") for line in machine("list", host.cluster_id).out.splitlines()]
    [leader] = [row[3] for row in rows if row[0] == host.name]
    arguments = [done.out.strip(), f"/proc/{leader}/root/run/meminfo", str(MEMORY * MIB)]
    with subprocess.Popen([*SUDO, "python3", "-c", _REPORT, *arguments], stdin=subprocess.PIPE):
        yield


def forget(host: Machine) -> None:
    """Remove what shrunk() has left on this host, after the machine has gone."""
    call([*SUDO, "rmdir", _old_group(host)])
