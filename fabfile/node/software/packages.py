"""The Debian packages of the user's: installed without starting their daemons, and removed again.

packages check|apply WANTED NEEDED

Both are lists with commas.  NEEDED are packages that the cluster itself uses, apart from those of databases
and the proxy.  `check` exits with 0 if `apply` has nothing to do.
"""

import os
import re
import sys
from collections.abc import Collection

from .. import files
from ..commands import run
from ..shared.contract import ETCD_FOLDER, PROXY_FOLDER

# The packages that this program has installed.  It removes no others.
RECORD = "/etc/sirikata-cluster/packages"
# During an installation, all packages from before it.
BEFORE = "/etc/sirikata-cluster/packages.before"
INSTALL = "/usr/local/lib/sirikata-cluster/install-packages"
NO_MAIN_CLUSTER = "/etc/postgresql-common/createcluster.d/sirikata-cluster.conf"
APT = ("apt-get", "-q", "-y", "-o", "DPkg::Lock::Timeout=600", "-o", "APT::Get::AutomaticRemove=false")
# Packages that the cluster uses on a node that has this folder.
_USED_WITH = {
    ETCD_FOLDER: (
        r"postgresql-(common|(client-)?\d+)|patroni|python3-etcd|etcd-server|pgbackrest|locales|procps"
    ),
    PROXY_FOLDER: "haproxy",
}
_UNIT = re.compile(r"^(?:/usr)?/lib/systemd/system/([^/@\n]+\.(?:service|socket))$", re.MULTILINE)


def main(arguments: list[str]) -> int:
    action = arguments[0]
    wanted = set(arguments[1].split(",")) - {""}
    needed = set(arguments[2].split(","))
    present = installed()
    missing = wanted - present
    dropped = _read(RECORD) - wanted
    if action == "check":
        return 1 if missing or dropped or os.path.exists(BEFORE) else 0

    os.environ |= {"DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
    try:
        _install(missing, present)
        _remove((dropped & present) - needed - in_use(dropped))
    except OSError as error:
        print(error, file=sys.stderr)
        return 1
    _write(RECORD, _read(RECORD) & wanted)
    return 0


def installed() -> set[str]:
    rows = run("dpkg-query", "--show", "--showformat=${Package} ${db:Status-Status}\n").out.splitlines()
    return {row.split()[0] for row in rows if row.endswith(" installed")}


def in_use(packages: set[str]) -> set[str]:
    """Those of the packages that a database or the proxy runs from."""
    patterns = [pattern for folder, pattern in _USED_WITH.items() if os.path.isdir(folder)]
    return {name for name in packages if any(re.fullmatch(pattern, name) for pattern in patterns)}


def _install(packages: set[str], present: set[str]) -> None:
    """Install packages, and disable the daemons of all that came with them, also after an interruption."""
    if not packages and not os.path.exists(BEFORE):
        return
    if not os.path.exists(BEFORE):
        _write(BEFORE, present)
    _write(RECORD, _read(RECORD) | packages)
    if any(name.startswith(("postgresql", "postgis")) for name in packages):
        # An extension depends on the server, whose package would create a database of its own.
        os.makedirs(os.path.dirname(NO_MAIN_CLUSTER), exist_ok=True)
        files.replace(NO_MAIN_CLUSTER, b"create_main_cluster = false\n")

    # With this variable, systemctl enables units but starts none (systemd.io, "Known Environment Variables").
    offline = dict(os.environ, SYSTEMD_OFFLINE="1")
    result = run(INSTALL, *sorted(packages), env=offline) if packages else None

    run("systemctl", "daemon-reload")
    for unit in units_of(installed() - _read(BEFORE)):
        run("systemctl", "disable", "--now", "--quiet", "--", unit)
    files.remove(BEFORE)
    if result and not result.ok:
        raise OSError(result.err.strip())


def units_of(packages: Collection[str]) -> list[str]:
    """The services and sockets that packages ship."""
    return _UNIT.findall(run("dpkg-query", "--listfiles", *packages).out) if packages else []


def _remove(packages: set[str]) -> None:
    """Remove packages, except those that others depend on."""
    removable = [name for name in sorted(packages) if removed_with(_simulate_removal(name)) <= packages]
    if removable:
        result = run(*APT, "remove", *removable)
        if not result.ok:
            raise OSError(result.reason)


def _simulate_removal(package: str) -> str:
    return run(*APT, "--simulate", "remove", package).out


def removed_with(simulation: str) -> set[str]:
    """The packages that go or come in a simulation of apt-get(8)."""
    return set(re.findall(r"^(?:Remv|Inst) ([^\s:]+)", simulation, re.MULTILINE))


def _read(path: str) -> set[str]:
    return set(files.read_text(path).split())


def _write(path: str, packages: set[str]) -> None:
    if packages:
        files.replace(path, "".join(f"{name}\n" for name in sorted(packages)).encode())
    else:
        files.remove(path)
