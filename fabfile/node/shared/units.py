"""Which services run on a node, by the files that systemd has for their units.  That needs no process."""

import re
from collections.abc import Iterable

# The first one that has `system.slice` is systemd's.
CGROUP_ROOTS = ("/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd")
TRANSIENT_UNITS = "/run/systemd/transient"  # systemd.unit(5)
# Patterns of glob(7).  A unit has a control group below that root while it has processes.
SERVICE_GROUPS = "*.slice/sirikata-service-*.service"
JOB_TIMERS = f"{TRANSIENT_UNITS}/sirikata-job@*.timer"

# A shell prints a pattern that matches nothing as it is, with its star.
_PATH = re.compile(r".*/sirikata-(?:service-|job@)([^*]+)\.(?:service|timer)")


def resource_ids(paths: Iterable[str]) -> list[str]:
    """The services and jobs to which those matches of the patterns belong; a numbered copy as ID:NUMBER."""
    matches = [_PATH.fullmatch(path) for path in paths]
    return sorted({match[1] for match in matches if match})
