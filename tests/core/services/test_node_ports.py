"""The ports that services name on their nodes, and the choice for `port: auto`."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.services import node_ports, reach
from fabfile.core.spec.application import Application
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.service import Service
from tests.builders import spec

WEB = Service("web", "/bin/true", port="auto", domains=["example.org"])


def port_beside(*saved: Service) -> int:
    [web] = node_ports.chosen(replace(spec(), services=saved), [WEB])
    return web.port


def test_a_new_cluster_chooses_the_same_port_unless_a_key_names_it() -> None:
    usual = port_beside()
    assert port_beside(Service("api", "/bin/true", ready="tcp:9000")) == usual
    assert port_beside(Service("api", "/bin/true", ready=f"tcp:{usual}")) == usual + 1
    assert port_beside(Service("api", "/bin/true", open_ports=[f"{usual}-{usual + 4}"])) == usual + 5
    assert port_beside(Service("api", "", image="nginx", port=usual)) == usual


def test_a_chosen_port_stays_and_a_written_one_does_not() -> None:
    assert port_beside(replace(WEB, port=30001)) == 30001
    assert port_beside(replace(WEB, port=8000, auto_port=False)) == port_beside()


def test_without_a_free_port_it_is_refused() -> None:
    with pytest.raises(UsageError, match="no free port from 30000 to 32767"):
        port_beside(Service("game", "/bin/true", open_ports=["20000-40000"]))


def two_applications(first: dict[str, Any], second: dict[str, Any]) -> ClusterSpec:
    services = (Service("a-web", "/bin/true", **first), Service("b-web", "/bin/true", **second))
    owners = tuple(Application(name=name, ids=(f"{name}-web",)) for name in "ab")
    return replace(spec(), services=services, applications=owners)


@pytest.mark.parametrize(
    ("first", "second", "collides"),
    [
        ({"ready": "tcp:8000"}, {"health": "http://ADDRESS:8000/up"}, True),
        ({"ready": "tcp:8000"}, {"image": "nginx", "publish": ["8000:80"]}, True),
        ({"open_ports": ["7000-7010/udp"]}, {"open_ports": ["7010"]}, True),
        ({"open_ports": ["7000/udp"]}, {"ready": "tcp:7000"}, False),
        ({"ready": "tcp:8000"}, {"ready": "tcp:db.example.org:8000"}, False),
        ({"ready": "tcp:8000"}, {"ready": "tcp:8000", "image": "nginx"}, False),
        ({"ready": "tcp:8000"}, {"ready": "tcp:ADDRESS:8000", "address": "10.0.0.9"}, False),
    ],
)
def test_ports_collide_between_applications_unless_they_did_before(
    first: dict[str, Any], second: dict[str, Any], collides: bool
) -> None:
    cluster = two_applications(first, second)
    assert [problem.subject for problem in reach.problems(cluster, spec())] == ["b-web"] * collides
    assert reach.problems(cluster, cluster) == []
