"""The network namespace of a container, and its three ways.

from its node's proxy   a veth pair, which carries nothing else
to other services       their names have loopback addresses, which a relay hands to the node's proxy
to any other host       slirp4netns(1), so the node needs neither forwarding nor rules in its firewall
"""

import os
import subprocess
import zlib
from collections.abc import Collection

from .. import files
from ..actions import Failure, must
from ..commands import run
from ..polling import wait_until
from ..proxy.layout import LINKS_SOCKET
from ..shared.containers import source_address
from ..shared.contract import SERVICES_NETWORK
from . import layout

NAMESPACE = f"{layout.RUNTIME}/network"
LOG = f"{layout.RUNTIME}/network.log"
# It forwards to the first name server of the node.
OUTER_NAME_SERVER = "10.253.1.3"
# As under Docker.  The server has another port, so that the container can listen on port 53 itself.
NAME_SERVER = "127.0.0.11"
NAME_SERVER_PORT = 12446
_OUTBOUND_NETWORK = "10.253.1.0/24"
_POLL_INTERVAL = 0.02  # seconds
_METADATA = "169.254.169.254"
_INSIDE = ("nsenter", f"--net={NAMESPACE}")

_RULES = """
table inet container {{
  set open {{ type ipv4_addr; }}
  chain refusals {{
    type filter hook output priority -150;
    ip daddr {services} ip daddr != @open tcp flags syn reject with tcp reset
  }}
  chain services {{
    type nat hook output priority -100;
    ip daddr {name_server} meta l4proto {{ tcp, udp }} th dport 53 dnat ip to {name_server}:{name_server_port}
    ip daddr {services} meta l4proto tcp dnat ip to {relay}
  }}
  chain output {{
    type filter hook output priority filter;
    ct state established,related accept
    oifname lo accept
    oifname eth0 reject
    ip daddr {{ {closed} }} reject
  }}
  chain input {{
    type filter hook input priority filter;
    iifname eth0 ip saddr != {node} drop
  }}
}}
"""
# The header of the PROXY protocol tells the node's proxy which service has asked for which address and port.
_RELAY_SETTINGS = f"""
global
  user haproxy
  group haproxy
  nbthread 1
  fd-hard-limit 20000

listen services
  bind {layout.RELAY}
  timeout connect 5s
  timeout client 24d
  timeout server 24d
  tcp-request content set-src ipv4({{source}})
  server proxy unix@{LINKS_SOCKET} send-proxy
"""


def create(name: str, *, reaches_metadata: bool) -> int:
    """Make the namespace, which ends with this unit's mounts.  Returns its slot.  Raises Failure."""
    files.replace(NAMESPACE, b"")
    # Docker, too, lets any user listen on any port, and ping.  /proc/sys is read-only on local machines.
    setting = "cd /proc/sys/net/ipv4; echo 0 >ip_unprivileged_port_start && echo 0 65535 >ping_group_range"
    must("unshare", f"--net={NAMESPACE}", "unshare", "--mount-proc", "sh", "-c", setting)

    closed = f"{layout.PREFIX}0/24" if reaches_metadata else f"{layout.PREFIX}0/24, {_METADATA}"
    rules = _RULES.format(
        services=SERVICES_NETWORK,
        relay=layout.RELAY,
        closed=closed,
        node=layout.NODE_ADDRESS,
        name_server=NAME_SERVER,
        name_server_port=NAME_SERVER_PORT,
    )
    must(*_INSIDE, "nft", rules)

    slot = _add_cable(name)
    address = f"{layout.PREFIX}{slot}"
    must("ip", "address", "add", layout.NODE_ADDRESS, "peer", address, "dev", _cable(slot), "scope", "link")
    # Once the cable is gone, the proxy's connections must fail at once.  It would wait for a busy container.
    must("ip", "route", "replace", "unreachable", address, "metric", "4096")
    must(*_INSIDE, "ip", "address", "add", address, "peer", layout.NODE_ADDRESS, "dev", "eth0")
    for device in ("lo", "eth0"):
        must(*_INSIDE, "ip", "link", "set", device, "up")
    return slot


def admit(addresses: Collection[str]) -> None:
    """Let new connections reach those services.  All others answer as a closed port.  Raises Failure."""
    commands = ["flush set inet container open"]
    if addresses:
        commands.append(f"add element inet container open {{ {', '.join(addresses)} }}")
    must(*_INSIDE, "nft", "; ".join(commands))


def _cable(slot: int) -> str:
    return f"container{slot}"


def _add_cable(name: str) -> int:
    """The kernel gives each name to one device.  A container mostly gets the slot that it had before."""
    first = zlib.crc32(name.encode()) % len(layout.SLOTS)
    for slot in list(layout.SLOTS[first:]) + list(layout.SLOTS[:first]):
        peer = ("peer", "name", "eth0", "netns", NAMESPACE)
        result = run("ip", "link", "add", _cable(slot), "up", "type", "veth", *peer)
        if result.ok:
            return slot
        if "File exists" not in result.err:
            raise Failure(f"the container gets no network: {result.reason}")
    raise Failure(f"this node runs {len(layout.SLOTS)} containers already")


def start_outbound() -> "subprocess.Popen[bytes]":
    """Returns when the default route works, or the program has ended."""
    reader, writer = os.pipe()
    # Its sandbox changes the root, which systemd's shared mounts forbid.
    command = ["unshare", "--mount", "--propagation=slave"]
    command += ["slirp4netns", "--configure", "--mtu=65520", f"--cidr={_OUTBOUND_NETWORK}"]
    command += ["--disable-host-loopback", "--enable-sandbox", "--enable-seccomp", f"--ready-fd={writer}"]
    process = _start([*command, "--netns-type=path", NAMESPACE, "eth1"], writer)
    os.close(writer)
    os.read(reader, 1)
    os.close(reader)
    return process


def start_relay(service: str) -> "subprocess.Popen[bytes]":
    """Returns when the relay listens, or has ended."""
    path = f"{layout.RUNTIME}/relay.cfg"
    files.replace(path, _RELAY_SETTINGS.format(source=source_address(service)).encode())
    return start_server(["/usr/sbin/haproxy", "-db", "-f", path], layout.RELAY)


def start_server(command: list[str], endpoint: str) -> "subprocess.Popen[bytes]":
    """Run a program in the namespace.  Returns when it listens at that address and port, or has ended."""
    process = _start([*_INSIDE, *command])
    listing = [*_INSIDE, "ss", "--numeric", "--tcp", "--listening"]
    wait_until(lambda: process.poll() is not None or endpoint in must(*listing), poll=_POLL_INTERVAL)
    return process


def _start(command: list[str], *descriptors: int) -> "subprocess.Popen[bytes]":
    with open(LOG, "ab") as log:
        return subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=log,
            pass_fds=descriptors,
            start_new_session=True,
        )
