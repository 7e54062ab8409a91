"""A hundred services beside as many `systemd:` units and `Dummy` resources; and many members."""

import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from .. import lanes
from ..integration.lab import Cluster, Home, eventually, machine
from ..measured import Row
from .processor import idle

COUNT = 100
PRIMITIVE = (
    '<primitive id="peer-{name}{n}" {agent}><operations>'
    '<op id="peer-{name}{n}-monitor" name="monitor" interval="10s" timeout="100s"/></operations></primitive>'
)
# The units run the same command as the services; Dummy runs nothing.
PEERS = {
    "systemd units": 'class="systemd" type="peer{n}"',
    "ocf:heartbeat:Dummy": 'class="ocf" provider="heartbeat" type="Dummy"',
}
WRITE_UNITS = rf"""
for n in $(seq 0 {COUNT - 1}); do
  printf '[Service]\nType=exec\nExecStart=/usr/bin/sleep 100000\n' >/run/systemd/system/peer$n.service
done
systemctl daemon-reload"""


@pytest.fixture
def many(home: Home) -> Iterator[Cluster]:
    """A new cluster for each peer: the history of earlier resources slows Pacemaker down."""
    lanes.alone()
    home.ok("up", "many", timeout=900)
    yield Cluster(home, "many")
    home.ok("down", "many", "cluster.destroy", "many")


def timed(what: Callable[[], object]) -> float:
    started = time.monotonic()
    what()
    return time.monotonic() - started


def started(cluster: Cluster, word: str) -> int:
    said = cluster.machine(0).sudo("crm_mon -1 --output-as=text --include=none,resources").out
    return sum(word in line and "Started" in line for line in said.splitlines())


def test_services(many: Cluster, table: list[Row], tmp_path: Path) -> None:
    path = tmp_path / "services.yaml"
    path.write_text("".join(f"s{n:03}: {{command: /usr/bin/sleep 100000}}\n" for n in range(COUNT)))
    table.append(
        (f"{COUNT} services added by one apply", timed(lambda: many.ok("service.apply", str(path))), "")
    )
    table.append((f"processor time a second for {COUNT} idle services", idle(many), "of all nodes"))
    table.append((f"{COUNT} services removed", timed(lambda: many.ok("service.remove-all")), ""))


@pytest.mark.parametrize("peer", PEERS)
def test_plain_resources(many: Cluster, table: list[Row], peer: str) -> None:
    for index in range(3):
        many.machine(index).said(WRITE_UNITS)
    node = many.machine(0)
    primitives = [PRIMITIVE.format(n=n, name=peer[:3], agent=PEERS[peer].format(n=n)) for n in range(COUNT)]
    xml = f"<resources>{''.join(primitives)}</resources>"

    def add() -> None:
        done = node.sudo("cibadmin --modify --allow-create --scope resources --xml-pipe", stdin=xml.encode())
        assert done.exit == 0, done
        node.said("crm_resource --wait")

    def remove() -> None:
        node.said("crm_attribute --type rsc_defaults --name target-role --update Stopped")
        eventually(lambda: started(many, "peer") == 0, within=300, what="all are stopped")
        node.said("cibadmin --delete-all --force --xpath \"//resources/primitive[starts-with(@id, 'peer')]\"")
        node.said("crm_attribute --type rsc_defaults --name target-role --delete")

    table.append((f"{COUNT} {peer} added", timed(add), "by cibadmin"))
    assert started(many, "peer") == COUNT
    table.append((f"processor time a second for {COUNT} idle {peer}", idle(many), "of all nodes"))
    table.append((f"{COUNT} {peer} removed", timed(remove), ""))


@pytest.mark.parametrize("size", [8, 16])
def test_forming_many_members(home: Home, table: list[Row], size: int) -> None:
    """Their corosync.conf has them all; the Puppet runs before it are not counted."""
    lanes.alone()
    name = f"crowd{size}"
    done = home.ok("up", name, f"--size={size}", timeout=900)
    formed = next(line for line in done.err.splitlines() if line.startswith("form the cluster: done in"))
    table.append((f"forming {size} members, while Puppet's server starts", float(formed.split()[-2]), ""))
    table.append((f"fab up: nothing -> {size} nodes", done.seconds, ""))
    machine("purge", Cluster(home, name).id)
