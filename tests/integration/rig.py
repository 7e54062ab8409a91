"""Machines booted by hand, as somebody's own hosts: other releases, users, ports, one behind a jump host.

A person who owns them has a home with an SSH key, a configuration and the hosts' keys in it; `fab` runs as
that person.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from tests.ec2lab import stock

from .hosts import Host
from .lab import MACHINE, SUDO, Home, call, eventually, machine, person

_USER_DATA = """#cloud-config
ssh_deletekeys: true
ssh_genkeytypes: [ed25519]
users:
  - name: {user}
    shell: /bin/bash
    lock_passwd: true
    sudo: "ALL=(ALL) NOPASSWD:ALL"
    ssh_authorized_keys: ["{key}"]
write_files:
  - path: /etc/ssh/sshd_config.d/50-port.conf
    content: "Port {port}\\n"
runcmd:
  - [systemctl, restart, ssh]
"""
_AT_REST = """\
  - [systemctl, disable, --quiet, apt-daily.timer, apt-daily-upgrade.timer]
  - [systemctl, stop, apt-daily.timer, apt-daily-upgrade.timer, apt-daily.service, apt-daily-upgrade.service]
"""
# The habits of a provider's Debian: docs/reference/hosts.md lists them.  Each host has single addresses
# behind a router, and only the owner's machine is a neighbour.
_RENTED = """\
hostname: {hostname}
fqdn: {hostname}
manage_etc_hosts: true
timezone: {zone}
disable_root: false
ssh_authorized_keys: ["{key}"]
bootcmd:
  - mount -o remount,noexec /run
  - ip address flush dev eth0 scope global
  - ip link set eth0 mtu 1450
  - ip address add {address}/32 dev eth0
  - ip route add {network}.1 dev eth0
  - ip route add default via {network}.254 dev eth0 onlink
  - ip address add {address6}/128 dev eth0 nodad
  - ip route add {network6}::1 dev eth0
  - ip route add default via {network6}::254 dev eth0 onlink
  - ip link add eth9 type bridge
  - ip address add {anchor}/16 dev eth9
  - ip link set eth9 up
  - echo 'Banner /etc/issue.net' >/etc/ssh/sshd_config.d/50-banner.conf
"""
_ZONES = ("Europe/Berlin", "Etc/UTC", "America/New_York")
_FIRST_HOST = 10  # the last number of its address


def _network6(address: str) -> str:
    """The first 64 bits of the IPv6 network beside that IPv4 address: RFC 5180 keeps them for tests."""
    _, second, third, _ = address.split(".")
    return f"2001:2:0:{(int(second) - 18) * 256 + int(third) + 1:x}"


@dataclass(frozen=True)
class Own:
    """A host of somebody's: its name, where it is, how its owner logs in."""

    cluster: str
    name: str
    address: str
    suite: str = "trixie"
    user: str = "debian"
    port: int = 22
    behind: str = ""
    # Whether the packages of a Puppet master are there already: they take minutes.
    packages: bool = False
    # Whether it is as providers hand them out.  It then needs Rig.route().
    rented: bool = False
    # Of a rented host.  People count from 1, so by default it has the cluster's name of the next host.
    hostname: str = ""

    @property
    def address6(self) -> str:
        """The public IPv6 address of a rented host."""
        return f"{_network6(self.address)}::{self.address.rpartition('.')[2]}"

    @property
    def machine(self) -> Host:
        return Host(self.cluster, self.name)


@dataclass
class Rig:
    """Hosts by name, and their owner's home."""

    home: Path
    gate: str
    hosts: dict[str, Own] = field(default_factory=dict)

    def __getitem__(self, name: str) -> Host:
        return self.hosts[name].machine

    @property
    def gate6(self) -> str:
        """This machine's IPv6 address, beside `gate`."""
        return f"{_network6(self.gate)}::1"

    def owner(self, folder: Path) -> Home:
        """`fab` as the owner, with a folder of specifications."""
        return Home(folder, {**person(self.home), "SSH_AUTH_SOCK": ""})

    def shut(self, name: str) -> None:
        """What a host behind another answers to SSH never comes back here, so only the jump host gets in."""
        one = self.hosts[name]
        if one.behind:
            one.machine.said(f"ip rule add ipproto tcp sport {one.port} to {self.gate} blackhole")

    def route(self, *allowed: str, internet: str = "") -> None:
        """Let the switch route between rented hosts: only their own addresses, and what nftables allows.

        `internet`: another address of this machine that they may reach.
        """
        hosts = list(self.hosts.values())
        inside = [*SUDO, "ip", "netns", "exec", f"sirikata-{hosts[0].cluster}"]
        router = f"{self.gate.rpartition('.')[0]}.254/24"
        forwarding = ["ipv4.ip_forward=1", "ipv6.conf.all.forwarding=1"]
        forwarding += ["ipv4.conf.all.send_redirects=0", "ipv4.conf.ports.send_redirects=0"]
        sources = ", ".join(own.address for own in hosts)
        sources6 = ", ".join(own.address6 for own in hosts)
        # This host serves their packages.  It passes the firewall, to play a stranger to hosts without one.
        rules = [f"ip saddr {self.gate} accept", f"ip6 saddr {self.gate6} accept"]
        rules += ["icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept"]
        rules += [f"ip saddr != {{ {sources} }} drop", f"ip6 saddr != {{ {sources6} }} drop"]
        rules += [f"ip daddr {self.gate} accept", f"ip6 daddr {self.gate6} accept"]
        rules += ["ct state established,related accept"]
        if internet:
            rules[:0] = [f"ip saddr {internet} accept", f"ip daddr {internet} accept"]
        rules += [f"{match} accept" for match in allowed]
        chain = "\n".join(["type filter hook forward priority 0; policy drop", *rules])
        # IPv6 has no setting against redirects, by which the hosts would get around the router.
        output = "type filter hook output priority 0; icmpv6 type nd-redirect drop;"
        firewall = f"table inet provider {{\nchain forward {{\n{chain}\n}}\nchain output {{ {output} }}\n}}\n"
        # A bridge takes the lowest MAC address of its ports, so a host that boots could cut off the others.
        assert call([*inside, "ip", "link", "set", "ports", "address", "02:00:00:00:00:fe"]).exit == 0
        assert call([*inside, "ip", "address", "add", router, "dev", "ports"]).exit == 0
        router6 = f"{_network6(self.gate)}::254/64"
        assert call([*inside, "ip", "address", "add", router6, "dev", "ports", "nodad"]).exit == 0
        assert call([*inside, "sysctl", *(f"net.{setting}" for setting in forwarding)]).exit == 0
        assert call([*inside, "nft", "--file=-"], stdin=firewall.encode()).exit == 0

    @contextmanager
    def cut(self, name: str, *, only_from_hosts: bool = False) -> Iterator[None]:
        """Let the packets of a host vanish.  Unlike with a pulled cable, no failing ARP warns its clients."""
        own = self.hosts[name]
        nft = [*SUDO, "ip", "netns", "exec", f"sirikata-{own.cluster}.{name}", "nft", "--file=-"]
        others = [other for other in self.hosts.values() if other != own]
        peers = ", ".join(other.address for other in others)
        peers6 = ", ".join(other.address6 for other in others)
        chains = ""
        for hook, link, peer in (("prerouting", "iif", "saddr"), ("postrouting", "oif", "daddr")):
            rules = f"{link} eth0 drop;"
            if only_from_hosts:
                rules = f"ip {peer} {{ {peers} }} drop; ip6 {peer} {{ {peers6} }} drop;"
            chains += f"chain {hook} {{ type filter hook {hook} priority -400; {rules} }}\n"
        done = call(nft, stdin=f"table inet cut {{\n{chains}}}\n".encode())
        assert done.exit == 0, done
        try:
            yield
        finally:
            assert call(nft, stdin=b"delete table inet cut\n").exit == 0

    def reinstall(self, *names: str) -> None:
        """Replace those hosts by new ones at the same addresses, with empty disks and other host keys."""
        for name in names:
            assert machine("remove", self.hosts[name].cluster, name).exit == 0
        key = (self.home / ".ssh" / "id_ed25519.pub").read_text().strip()
        for name in names:
            _boot(self.hosts[name], key)
        for name in names:
            _settle(self, self.hosts[name])

    def know(self, *names: str) -> None:
        """Have the owner's known_hosts hold those hosts' keys, and no others."""
        lines = []
        for name in names:
            one = self.hosts[name]
            key = " ".join(one.machine.said("cat /etc/ssh/ssh_host_ed25519_key.pub").split()[:2])
            lines.append(f"{one.address if one.port == 22 else f'[{one.address}]:{one.port}'} {key}\n")
        path = self.home / ".ssh" / "known_hosts"
        path.write_text("".join(lines))


@contextmanager
def rig(cluster: str, home: Path, *wanted: dict[str, object]) -> Iterator[Rig]:
    """Boot them all, as they would be found: cloud-init done, apt at rest.

    `wanted` are fields of Own but the address.
    """
    machine("purge", cluster)
    network, gate = machine("network", cluster).out.split()
    (home / ".ssh").mkdir(parents=True, mode=0o700)
    key = home / ".ssh" / "id_ed25519"
    assert call(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(key)]).exit == 0
    made = Rig(home, gate)
    try:
        assert machine("archive", cluster).exit == 0  # their internet access
        gate6 = f"{made.gate6}/64"
        assert call([*SUDO, "ip", "address", "add", gate6, "dev", f"skb{network}", "nodad"]).exit == 0
        for number, one in enumerate(wanted, start=_FIRST_HOST):
            own = Own(cluster=cluster, address=f"{gate.rpartition('.')[0]}.{number}", **one)  # type: ignore[arg-type]
            made.hosts[own.name] = own
            _boot(own, key.with_suffix(".pub").read_text().strip())
        _write_config(made)
        for own in made.hosts.values():
            _settle(made, own)
        yield made
    finally:
        machine("purge", cluster)


def _boot(own: Own, key: str) -> None:
    text = _USER_DATA.format(user=own.user, key=key, port=own.port)
    text += _habits(own, key) if own.rented else _AT_REST
    env = ["env", f"PATH={os.environ['PATH']}"]
    if not own.packages:
        env.append(f"SIRIKATA_LOCAL_IMAGE={stock.image(own.suite)}")
    else:
        assert machine("image", own.suite, timeout=1800).exit == 0
    done = call(
        [*SUDO, *env, str(MACHINE), "boot", own.cluster, own.name, own.address, own.suite],
        stdin=text.encode(),
    )
    assert done.exit == 0, done


def _habits(own: Own, key: str) -> str:
    network, _, number = own.address.rpartition(".")
    position = int(number) - _FIRST_HOST
    return _RENTED.format(
        hostname=own.hostname or f"node{position + 1}",
        zone=_ZONES[position % len(_ZONES)],
        key=key,
        address=own.address,
        network=network,
        address6=own.address6,
        network6=_network6(own.address),
        # An address for the provider's own use, at which no other host reaches it.
        anchor=f"10.19.0.{number}",
    )


def _write_config(made: Rig) -> None:
    """An alias for each host; nothing else that would say how to reach it."""
    text = "".join(f"Host {own.name}\n  HostName {own.address}\n" for own in made.hosts.values())
    (made.home / ".ssh" / "config").write_text(text)


def _settle(made: Rig, own: Own) -> None:
    node = own.machine
    eventually(
        lambda: node.sudo("test -e /run/cloud-init/result.json").exit == 0,
        within=180,
        what="cloud-init is done",
    )
    assert '"errors": []' in node.said("cat /run/cloud-init/result.json")
    made.shut(own.name)
