"""Hosts as small as docs/production.md allows: their memory and their disk end."""

from pathlib import Path

from .lab import SUDO, Machine, call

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
  exit
fi
mkdir "$4"
echo "$3" >"$4/memory.limit_in_bytes"
echo 0 >"$4/memory.swappiness"
find "$group" -name cgroup.procs -exec cat {} + | while read -r pid; do
  echo "$pid" >"$4/cgroup.procs" || [ ! -e "/proc/$pid" ]
done
"""


def _old_group(host: Machine) -> str:
    """Below that of this process, whose own limit still holds."""
    lines = Path("/proc/self/cgroup").read_text().splitlines()
    own = next((line.rpartition(":")[2] for line in lines if ":memory:" in line), "")
    return f"/sys/fs/cgroup/memory{own}/sirikata-{host.cluster_id}.{host.name}"


def shrink(host: Machine) -> None:
    """Limit a running machine, until it is switched off.  It reports that size, as a real one would."""
    arguments = [host.cluster_id, host.name, str(MEMORY * MIB), _old_group(host)]
    done = call([*SUDO, "sh", "-ec", _LIMIT, "sh", *arguments])
    assert done.exit == 0, done
    host.said(
        f"sed 's/^MemTotal:.*/MemTotal: {MEMORY * 1024} kB/' /proc/meminfo >/run/meminfo"
        " && mount --bind /run/meminfo /proc/meminfo"
    )

    # The image is not on the machine's disk.
    used = int(host.said("du -xsm / | cut -f1"))
    free = int(host.said("df --output=avail -m / | tail -n1"))
    root_reserve = DISK // 20
    host.said(f"fallocate --length={free - (DISK - root_reserve - used)}M /beyond-the-disk")


def forget(host: Machine) -> None:
    """Remove what shrink() has left on this host, after the machine has gone."""
    call([*SUDO, "rmdir", _old_group(host)])
