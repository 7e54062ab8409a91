"""The packages that unattended-upgrades must leave alone, compared with the package lists of this host."""

import re
import shutil
import subprocess

import pytest

from tests.paths import MODULE

SOURCES = {
    "corosync",
    "corosync-qdevice",
    "kronosnet",
    "libqb",
    "pacemaker",
    "resource-agents",
    "sbd",
    "glusterfs",
    "redis",
}
# Python modules of Debian 13 that no daemon needs, and whose update restarts nothing.
HARMLESS = {"python3-pacemaker"}


@pytest.mark.skipif(not shutil.which("apt-get"), reason="it needs apt")
def test_unattended_upgrades_leave_all_packages_of_the_cluster_software_and_no_others() -> None:
    dump = ["apt-config", "-c", f"{MODULE}/unattended-upgrades.conf", "dump"]
    settings = subprocess.check_output([*dump, "Unattended-Upgrade::Package-Blacklist"], text=True)
    patterns = re.findall(r':: "(.+)";', settings)
    listing = subprocess.check_output(["apt-cache", "dumpavail"], text=True, errors="replace")
    sources = {}
    for field, value in re.findall(r"^(Package|Source): (\S+)", listing, re.MULTILINE):
        if field == "Package":
            package = value
        sources[package] = value
    if "pacemaker" not in sources:
        pytest.skip("it needs the package lists: apt-get update")

    matches = re.compile("|".join(patterns)).match
    updated = {name for name, source in sources.items() if source in SOURCES and not matches(name)}
    assert updated - HARMLESS == set()
    libraries = [name for name in sources if name.startswith("lib") and matches(name)]
    assert [name for name in libraries if sources[name] not in SOURCES] == []
