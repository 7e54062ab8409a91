"""Programs of Debian that only some tests need on this host."""

import shutil
from pathlib import Path

from .lab import SUDO, call, eventually

# With SYSTEMD_OFFLINE, systemctl starts nothing.
_ENV = [*SUDO, "env", "DEBIAN_FRONTEND=noninteractive", "SYSTEMD_OFFLINE=1"]
_APT = [*_ENV, "apt-get", "-q", "-y", "-o", "DPkg::Lock::Timeout=600"]


def require(program: str, *packages: str) -> str:
    """The path of a program.  If it is missing, those packages are installed; none of their daemons runs."""
    if not shutil.which(program):
        eventually(lambda: call([*_APT, "update"]).exit == 0, within=60, what="apt-get update")
        done = call([*_APT, "install", "--no-install-recommends", *packages])
        assert done.exit == 0, f"{', '.join(packages)} cannot be installed: {done}"
        call([*_ENV, "systemctl", "disable", f"{Path(program).name}.service"])
    path = shutil.which(program)
    assert path, program
    return path
