"""The slices of the units that run the user's programs: systemd.slice(5).

The firewall of own hosts closes every port whose socket belongs to one of them: templates/firewall/.  Unlike
the control group of a unit, that of a slice exists before a program starts, and outlasts its restarts.
"""

from glob import glob

SERVICES = "sirikata_services.slice"
# For the services that strangers may reach at their floating address.
ADDRESSED = "sirikata_addressed.slice"

ROOT = "/sys/fs/cgroup"


def groups(units: str, root: str = ROOT) -> list[str]:
    """The folders of the control groups of those units, in any slice.  `units`: a pattern of glob(7)."""
    return sorted(glob(f"{root}/*.slice/{units}"))
