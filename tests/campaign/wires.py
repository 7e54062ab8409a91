"""Delay and loss in the network of rented hosts, by wirefilter(1), which needs nothing from the kernel.

nftables diverts chosen packets into a wire, whose other end leads back into the switch.
"""

import math
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from ..integration.lab import SUDO, call, eventually
from ..machines import install_programs

_RULES = """
table netdev {name} {{
  chain divert {{
    type filter hook {hook} priority 0
    {match} fwd to {name}-in
  }}
  chain lose {{
    type filter hook ingress device {name}-out priority 0
    numgen random mod 100 < {loss} drop
  }}
}}
"""


def between_hosts(cluster: str, round_trip: int, loss: int = 0) -> AbstractContextManager[None]:
    """Delay all that the router forwards.  `round_trip` is in milliseconds, `loss` the percent each way."""
    rules = _RULES.format(name="hosts", hook="egress device ports", match="meta protocol ip", loss=loss)
    return _wire(cluster, "hosts", rules, math.ceil(round_trip / 2))


def between_nodes(
    cluster: str, addresses: Sequence[str], round_trip: int, loss: int
) -> AbstractContextManager[None]:
    """The same for the nodes of a local cluster, which have no router between them."""
    ports = ", ".join(f"p{address.rpartition('.')[2]}" for address in addresses)
    hook = f"ingress devices = {{ {ports} }}"
    match = f"ip daddr {{ {', '.join(addresses)} }}"
    rules = _RULES.format(name="nodes", hook=hook, match=match, loss=loss)
    return _wire(cluster, "nodes", rules, math.ceil(round_trip / 2))


def from_operator(cluster: str, round_trip: int) -> AbstractContextManager[None]:
    """Delay the SSH of this host.  The packages that it serves stay near, like a provider's mirror."""
    rules = _RULES.format(name="operator", hook="ingress device host", match="tcp dport 22", loss=0)
    return _wire(cluster, "operator", rules, round_trip)


@contextmanager
def _wire(cluster: str, name: str, rules: str, delay: int) -> Iterator[None]:
    """wirefilter counts whole milliseconds."""
    install_programs({"vde_switch": "vde-switch", "wirefilter": "vde-wirefilter"})
    inside = [*SUDO, "ip", "netns", "exec", f"sirikata-{cluster}"]

    def run(command: str, stdin: str = "") -> str:
        done = call([*inside, *command.split()], stdin=stdin.encode())
        assert done.exit == 0, done
        return done.out

    with ExitStack() as stack:

        def attach(command: str, device: str) -> None:
            """Both programs end with their input."""
            words = [*inside, "chrt", "--fifo", "1", *command.split()]
            stack.enter_context(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL))
            eventually(lambda: "state UP" in run(f"ip link show {device}"), within=5, what=command)

        hub = Path(stack.enter_context(TemporaryDirectory()), "hub")
        for device in (f"{name}-in", f"{name}-out"):
            run(f"ip tuntap add {device} mode tap")
            stack.callback(run, f"ip link delete {device}")
            run(f"ip link set {device} arp off txqueuelen 10000 up")
        run(f"ip link set {name}-out master ports")
        run(
            f"ip link set {name}-out type bridge_slave learning off flood off mcast_flood off bcast_flood off"
        )

        attach(f"vde_switch --hub --tap {name}-in --sock {hub}", f"{name}-in")
        attach(f"wirefilter -v {hub}:tap://{name}-out -d {delay}", f"{name}-out")
        run("nft --file=-", rules)
        stack.callback(run, f"nft delete table netdev {name}")
        yield
