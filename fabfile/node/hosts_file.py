"""Keeps the names of the nodes in the /etc/hosts of an own host, whatever its owner or cloud-init write.

The order of the lines does not help, since a lookup returns the addresses of all lines with that name:
hosts(5), host.conf(5).  So other lines lose these names, until the host is released.
"""

import os
import re
from collections.abc import Mapping

from . import files
from .shared.contract import SAVED_HOSTS

HOSTS = "/etc/hosts"
# templates/adhoc/release.sh.j2 knows these marks, too.
_BEGIN = "# sirikata-cluster begin\n"
_END = "# sirikata-cluster end\n"
_HIDDEN = "# sirikata-cluster hides: "
_REST = " # sirikata-cluster keeps"


def repaired(hosts: str, block: str) -> str:
    """The file with that block of ours, and without other addresses for the names in it."""
    addresses: dict[str, str] = {}
    for line in block.splitlines():
        address, *names = line.split() or [""]
        addresses |= dict.fromkeys(names, address)
    # A server that was installed before the cluster may have this name in its certificate.
    addresses.pop("localhost", None)

    if hosts and not hosts.endswith("\n"):
        hosts += "\n"
    before, *after = re.split(f"^{_BEGIN}.*?^{_END}", hosts, flags=re.DOTALL | re.MULTILINE)
    return (
        _without_names(before, addresses) + _BEGIN + block + _END + _without_names("".join(after), addresses)
    )


def _without_names(text: str, addresses: Mapping[str, str]) -> str:
    lines = []
    for line in text.splitlines(keepends=True):
        if not line.endswith(f"{_REST}\n"):
            lines.append(_hidden(line.removeprefix(_HIDDEN), addresses))
    return "".join(lines)


def _hidden(line: str, addresses: Mapping[str, str]) -> str:
    """A line that contradicts those addresses becomes a comment, and a line with its other names."""
    address, *names = line.partition("#")[0].split() or [""]
    others = [name for name in names if addresses.get(name.lower(), address) == address]
    if others == names:
        return line
    rest = f"{address} {' '.join(others)}{_REST}\n" if others else ""
    return f"{_HIDDEN}{line}{rest}"


def keep() -> None:
    """Repair the file, if this is an own host."""
    block = files.read_text(SAVED_HOSTS)
    if block:
        hosts = os.fsdecode(files.read_bytes(HOSTS))
        files.replace(HOSTS, os.fsencode(repaired(hosts, block)))


def main(_arguments: list[str]) -> int:
    keep()
    return 0
