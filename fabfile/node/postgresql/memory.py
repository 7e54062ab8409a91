"""memory ID: writes the memory settings that fit this node, before each start of a database.

The proportions follow "Resource Consumption" in PostgreSQL's manual.
"""

import os
from pathlib import Path

from .. import files

_MIB = 1 << 20
# A local machine sees the memory of the whole host, which it shares with all other machines.
_LOCAL_MACHINE = 2048  # MiB
# For the cluster's own programs, the Puppet master and a small application.
_RESERVED = 1536  # MiB


def settings(memory: int, databases: int) -> dict[str, int]:
    """The settings in MiB, on a node whose `memory` in MiB serves so many databases."""
    usable = max(memory - _RESERVED, memory // 4)
    share = usable // databases
    return {
        "shared_buffers": max(share // 4, 32),
        "effective_cache_size": max(share // 2, 64),
        "maintenance_work_mem": min(max(share // 16, 16), 1024),
        # A quarter of the memory, if each of 100 connections sorts twice at once.
        "work_mem": min(max(share // 800, 4), 64),
    }


def _node_memory() -> int:
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // _MIB
    limit = files.read_text("/sys/fs/cgroup/memory.max").strip()
    if limit.isdecimal():
        return min(memory, int(limit) // _MIB)
    if files.read_text("/run/systemd/container").strip() == "systemd-nspawn":
        return min(memory, _LOCAL_MACHINE)
    return memory


def main(arguments: list[str]) -> int:
    [database_id] = arguments
    folders = list(Path("/etc/postgresql").glob("*/*/conf.d"))
    lines = ["# Written by sirikata-cluster at each start.  Later files override it.\n"]
    for name, size in settings(_node_memory(), len(folders)).items():
        lines.append(f"{name} = {size}MB\n")
    for folder in folders:
        if folder.parent.name == database_id:
            files.replace(str(folder / "00-memory.conf"), "".join(lines).encode())
    return 0
