"""Has Pacemaker's fencer and controller collect the agents that have ended.

Pacemaker 2.1.5 can lose the SIGCHLD of an agent, and its fence device then stays blocked.  `up` sends the
same signal: templates/fencing/wake.sh has the details.
"""

import os
import signal
from contextlib import suppress

from ..files import read_text

PROCESSES = "/sys/fs/cgroup/system.slice/pacemaker.service/cgroup.procs"
_DAEMONS = ("pacemaker-fence", "pacemaker-contr")  # the kernel keeps 15 characters of a name


def daemons() -> dict[int, str]:
    """The names of Pacemaker's daemons, by their process ids."""
    names = {int(pid): read_text(f"/proc/{pid}/comm").strip() for pid in read_text(PROCESSES).split()}
    return {pid: name for pid, name in names.items() if name.startswith("pacemaker")}


def wake_daemons() -> None:
    """Send the signal.  A daemon that has missed none ignores it."""
    for pid, name in daemons().items():
        if name in _DAEMONS:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCHLD)
