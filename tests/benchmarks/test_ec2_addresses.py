"""How long a client gets no answer at each kind of address, in the EC2 simulator."""

import shlex
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import pairwise
from statistics import median

import pytest

from .. import lanes
from ..campaign.client import Client
from ..integration.lab import Machine, eventually, machine
from ..integration.test_ec2 import NAME, Cloud, laboratory
from ..measured import Row
from . import test_address

__all__ = ["laboratory"]

SERVER = ("/usr/bin/python3 -m http.server 8080", "--ready=tcp:8080")
CLIENT = """\
while sleep 0.1; do
  curl --silent --fail --max-time 0.3 --output /dev/null "$0" && cut -d' ' -f1 /proc/uptime >>/run/answers
done
"""
STEADY = 20  # answers after which an outage has ended


@pytest.fixture(scope="module")
def cloud(laboratory: Cloud) -> Cloud:
    """Three nodes in one subnet, where all kinds of address can move."""
    lanes.alone()
    options = (f"--group={NAME}", "--instance-profile=web-nodes", "--zones=one")
    laboratory.home.ok("ec2.security-create", NAME, "--open=8080/tcp")
    laboratory.home.ok("cluster.create", NAME, "3", "own", "lab-key", *options)
    laboratory.home.ok("cluster.nodes.boot", NAME, timeout=900)
    laboratory.tell("set_timing", address="1.5")
    return laboratory


@contextmanager
def asking(client: Machine, address: str) -> Iterator[None]:
    client.said(shlex.join(["systemd-run", "--unit=client", "sh", "-c", CLIENT, f"http://{address}"]))
    try:
        yield
    finally:
        client.said("systemctl stop client")


def silence(client: Machine, act: Callable[[], object]) -> float:
    """The longest time between two answers, from before the act until they come steadily again."""

    def answers() -> list[float]:
        return [float(line) for line in client.said("cat /run/answers").split()]

    client.said(": >/run/answers")
    eventually(answers, within=20, what="the address answers")
    act()
    expected = len(answers()) + STEADY
    eventually(lambda: len(answers()) > expected, within=120, what="it answers again")
    return max(later - earlier for earlier, later in pairwise(answers()))


def outages(cloud: Cloud, kind: str, measure: Callable[[Callable[[], object]], float]) -> list[Row]:
    """Move the service three times and cut the power of its node."""
    holder = cloud.machine("node0")
    moves = [measure(partial(cloud.home.ok, "service.move", NAME, "www", index)) for index in "120"]
    lost = measure(partial(machine, "off", holder.cluster_id, holder.name))
    return [
        (f"no answer while a service is moved: {kind}", median(moves), ""),
        (f"no answer after its node loses power: {kind}", lost, ""),
    ]


@contextmanager
def served(cloud: Cloud, wanted: str) -> Iterator[str]:
    """A server on the first node with that `address`; yields its address and port."""
    added = cloud.home.ok("service.add", NAME, "www", *SERVER, f"--address={wanted}", "--on=0")
    yield added.out.split()[-1]
    cloud.home.ok("cluster.status", NAME, "--wait=300")
    cloud.home.ok("service.remove", NAME, "www")


@pytest.mark.parametrize(("kind", "wanted"), [("in the subnet", "auto"), ("outside the VPC", "10.255.255.1")])
def test_a_private_address_follows_its_service(
    cloud: Cloud, table: list[Row], kind: str, wanted: str
) -> None:
    client = cloud.machine("puppet")
    with served(cloud, wanted) as address, asking(client, address):
        table += outages(cloud, kind, partial(silence, client))


def test_an_elastic_address_follows_its_service(cloud: Cloud, table: list[Row]) -> None:
    """The client is on this host, which is the simulator's internet."""
    address = cloud.ec2.allocate_address(Domain="vpc")["PublicIp"]
    with served(cloud, address), Client(address, 8080) as client:
        eventually(lambda: client.answers(0), within=20, what="the address answers")
        table += outages(cloud, "elastic", partial(test_address.silence, client))
