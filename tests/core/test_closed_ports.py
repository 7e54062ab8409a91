"""Which ports count as closed by another firewall, and the advice."""

import socket
import subprocess
from dataclasses import replace

from fabfile.core import closed_ports
from fabfile.core.closed_ports import Reach
from fabfile.core.result import Result
from tests.builders import node, service, spec


def test_domains_and_published_ports_are_for_visitors() -> None:
    assert closed_ports.public_ports(spec()) == []
    web = service(domains=["a.org"], port=8000, publish=["2222:22"])
    assert closed_ports.public_ports(replace(spec(), services=(web,))) == [80, 443, 2222]


def test_a_node_reports_its_listeners_and_its_failed_connections() -> None:
    nodes = [replace(node(index), address=f"127.0.0.{index + 1}") for index in range(2)]
    with socket.create_server(("127.0.0.1", 0)) as own, socket.create_server(("127.0.0.2", 0)) as other:
        ports = [own.getsockname()[1], other.getsockname()[1]]
        question = closed_ports.question(nodes[0], nodes, ports)
        out = subprocess.run(["sh", "-c", question.script], capture_output=True, text=True, check=True).stdout
    reach = question.read(Result(0, out, ""))
    assert reach.listening & set(ports) == {ports[0]}
    assert reach.failed == {("127.0.0.2", ports[0])}


def test_a_port_without_a_listener_is_not_closed() -> None:
    second = node(1)
    failed = frozenset({(second.address, 12443), (second.address, 24007)})
    reaches = {
        "node0": Reach(listening=frozenset({12443, 24007}), failed=failed),
        "node1": Reach(listening=frozenset({12443, 12444})),
    }
    assert closed_ports.closed_to_peers(second, reaches, [12443, 12444, 24007]) == [12443]
    assert closed_ports.closed_to_peers(node(0), reaches, [12443, 12444, 24007]) == []


def test_ufw_is_named_only_where_it_is_switched_on() -> None:
    reaches = {"node0": Reach(listening=frozenset()), "node1": Reach(listening=frozenset(), has_ufw=True)}
    assert "ufw" not in closed_ports.public_warning({"node0": [443]}, reaches)
    text = closed_ports.public_warning({"node0": [443], "node1": [80]}, reaches)
    assert text.endswith("For ufw on node1, run there: sudo ufw allow 80,443/tcp")
