"""Addresses of services: chosen, refused if somebody has them, and kept in the network of the machines."""

from dataclasses import replace

import pytest

from fabfile.core.errors import UsageError
from fabfile.flows import loop
from fabfile.flows.services import add, apply, network, phase
from tests.builders import service, spec
from tests.flows.simulated import Cluster

WEB = service("web", user="service-web", address="auto")


def test_auto_chooses_an_address_once() -> None:
    cluster = Cluster()
    assert add.add(cluster.session, WEB).address == "198.18.0.100"
    assert cluster.spec.services == (replace(WEB, address="198.18.0.100"),)
    ran = len(cluster.ran)
    add.add(cluster.session, WEB)
    assert [file for file, _ in cluster.ran[ran:]] == ["pacemaker/until"]


def test_each_service_of_a_file_gets_an_address_of_its_own() -> None:
    cluster = Cluster()
    apply.apply(cluster.session, [WEB, service("db", address="auto"), service("api", address="198.18.0.100")])
    assert [each.address for each in cluster.spec.services] == [
        "198.18.0.101",
        "198.18.0.102",
        "198.18.0.100",
    ]
    assert apply.apply(cluster.session, [WEB], keep_others=True).empty


@pytest.mark.parametrize(
    ("sights", "text"),
    [
        (
            {"node0": "used the machine with the MAC address 02:00:c6:12:01:0b"},
            "in use by the machine with the MAC address 02:00:c6:12:01:0b",
        ),
        (
            {"node0": "used the machine with the MAC address 02:00:c6:12:01:0b", "node1": "here"},
            "is an address of node1",
        ),
        (dict.fromkeys(("node0", "node1", "node2"), "away"), "beside 198.18.0.10 .node0., 198.18.0.11"),
        (dict.fromkeys(("node0", "node1", "node2"), "no 198.18.0.50 is odd"), "address 198.18.0.50 is odd"),
        ({"node0": "no right", "node1": "away", "node2": "away"}, "198.18.0.50 cannot move: right"),
    ],
)
def test_an_address_that_no_service_can_have_is_refused(sights: dict[str, str], text: str) -> None:
    cluster = Cluster(sights=sights)
    with pytest.raises(UsageError, match=text):
        add.add(cluster.session, replace(WEB, address="198.18.0.50"))
    assert (cluster.spec.services, cluster.ran) == ((), [])


def test_a_node_outside_of_the_network_is_named_in_a_warning() -> None:
    cluster = Cluster(sights={"node2": "away"})
    add.add(cluster.session, replace(WEB, address="198.18.0.50"))
    assert cluster.report.warnings == [
        "node2 has no interface in the network of 198.18.0.50, so web cannot run there"
    ]


def test_a_node_to_which_an_address_cannot_move_is_named_in_a_warning() -> None:
    cluster = Cluster(sights={"node2": "no right"})
    add.add(cluster.session, replace(WEB, address="198.18.0.50"))
    assert cluster.report.warnings == ["web cannot run on node2, where 198.18.0.50 cannot move: right"]


def test_a_service_cannot_bind_to_an_address_that_the_network_translates() -> None:
    cluster = Cluster(sights=dict.fromkeys(("node0", "node1", "node2"), "nat"))
    with pytest.raises(UsageError, match="cannot bind to it"):
        add.add(cluster.session, replace(WEB, address="198.18.0.50", command="/bin/web ADDRESS"))
    assert add.add(cluster.session, replace(WEB, address="198.18.0.50")).running


def test_after_a_change_of_network_the_last_number_stays() -> None:
    cluster = Cluster(spec=spec(services=(service("web", address="198.18.7.104"),)))
    loop.take(cluster.session, network.PHASE)
    loop.take(cluster.session, phase.PHASE)
    assert cluster.present["web"].address == cluster.spec.services[0].address == "198.18.0.104"
