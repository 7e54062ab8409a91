"""The processor time that an idle cluster of three nodes takes."""

import time

from ..integration.lab import Cluster

IDLE = 20  # seconds for which it is counted


def _used(cluster: Cluster) -> float:
    """Seconds of processor time that the nodes have taken so far."""
    used = 0
    for index in range(3):
        shown = cluster.machine(index).said("cat /sys/fs/cgroup/cpu.stat")
        used += int(next(line.split()[1] for line in shown.splitlines() if line.startswith("usage_usec")))
    return used / 1e6


def idle(cluster: Cluster, seconds: float = IDLE) -> float:
    """Seconds of processor time a second."""
    before = _used(cluster)
    time.sleep(seconds)
    return (_used(cluster) - before) / seconds
