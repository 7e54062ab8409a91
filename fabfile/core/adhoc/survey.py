"""Facts about an ad-hoc host, collected without changing anything.

`requirements` judges it.  The script runs as root.  Man pages: dpkg-query(1), systemctl(1), getent(1),
proc_net(5).
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

import msgspec

from ...node.shared.contract import VOLUMES_FOLDER
from ..templates import script
from .membership import HOME


@dataclass(frozen=True, kw_only=True)
class Survey:
    """The facts that `survey_script` found on a host.

    os             /etc/os-release's ID, as `release` is its VERSION_ID: `debian` and `13`; `system` its
                   PRETTY_NAME
    architecture   Debian's name for it: `amd64`
    hostname       the name that its owner has given it
    systemd, apt   whether systemd is process 1; whether apt-get is there
    dpkg           what dpkg reports as broken, or empty
    addresses      its global IPv4 and IPv6 addresses
    clock          seconds since the epoch, at the start of the script
    free           megabytes on `/` and on /var
    storage        the type and the options of the file system that would have a replica of volumes
    member         the id of the cluster that it is a member of, empty if none
    joined         whether its state before is recorded, and its release has not begun
    firewall       whether it has the firewall of a cluster
    cluster_name   in corosync.conf; `corosync_active`: whether it runs, as `puppetserver_active`
    agent_server   the `server` in puppet.conf, whose path is `agent_conf`
    ports          the processes that hold UDP 5405 and TCP 8140: `("udp", 5405): "corosync"`
    names          the addresses to which each name of the standard input resolves there
    silent         those names of which the TCP port that was to be tried did not respond
    """

    os: str = ""
    release: str = ""
    system: str = ""
    architecture: str = ""
    hostname: str = ""
    systemd: bool = False
    apt: bool = False
    dpkg: str = ""
    addresses: tuple[str, ...] = ()
    clock: float = 0.0
    free: tuple[int, int] = (0, 0)
    storage: str = ""
    member: str = ""
    joined: bool = False
    firewall: bool = False
    corosync_active: bool = False
    cluster_name: str = ""
    agent_conf: str = ""
    agent_server: str = ""
    puppetserver_active: bool = False
    ports: Mapping[tuple[str, int], str] = field(default_factory=dict)
    names: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    silent: tuple[str, ...] = ()


def survey_script() -> str:
    """Collects facts.  Standard input: lines `NAME` to resolve, or `NAME PORT` to try its TCP port, too."""
    return script("adhoc/survey.sh", home=HOME, volumes=VOLUMES_FOLDER)


def parse_survey(text: str) -> Survey:
    """The output of `survey_script`: lines of a field and its value, those of some fields repeated."""
    lines: dict[str, list[str]] = {}
    for line in text.splitlines():
        key, _, value = line.partition(" ")
        lines.setdefault(key, []).append(value.strip())
    # A process may end before its name is read.
    ports = [[*line.split(" ", 2), ""][:3] for line in lines.pop("ports", ())]
    names = [line.split() for line in lines.pop("names", ())]
    first = {key: values[0] for key, values in lines.items()}
    found = first | {
        "addresses": lines.get("addresses", ()),
        "free": first.get("free", "0 0").split(),
        "ports": {(protocol, int(port)): holder for protocol, port, holder in ports},
        "names": {name: tuple(addresses) for name, *addresses in names},
        "silent": lines.get("silent", ()),
    }
    return msgspec.convert(found, Survey, strict=False)
