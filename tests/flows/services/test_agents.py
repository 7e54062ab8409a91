"""The parameters of agents, checked on the nodes before anything changes."""

from typing import Any

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.fencing.configuration import Configured
from fabfile.core.fencing.device import Fencing
from fabfile.flows.fencing import phase as fencing_phase
from fabfile.flows.services import add, agents
from tests.builders import service, spec
from tests.flows.simulated import Cluster

METADATA = """<resource-agent name="redis"><shortdesc>Redis server</shortdesc><parameters>
<parameter name="port"><content type="integer" default="6379"/></parameter>
<parameter name="config" required="1"><shortdesc>The file</shortdesc>
<content type="string" default=""/></parameter>
</parameters><actions><action name="start" timeout="120s"/><action name="stop" timeout="20"/>
<action name="monitor" timeout="1m"/><action name="monitor" role="Promoted" timeout="30s"/></actions>
</resource-agent>
"""


def answer(code: int = 0, said: str = "") -> str:
    return f"{METADATA}=== validation\n{code}\n{said}\n"


@pytest.mark.parametrize(
    ("command", "said", "text"),
    [
        ("ocf:heartbeat:redis prt=1 config=/a", answer(), "has no parameter 'prt'. Did you mean 'port'?"),
        ("ocf:heartbeat:redis port=x config=/a", answer(3), "port must be an integer, got 'x'"),
        ("ocf:heartbeat:redis config=/a", answer(5, "no redis-cli"), "refused by the agent: no redis-cli"),
        ("ocf:heartbeat:redis config=", answer(), "lacks config=…"),
        ("ocf:heartbeat:redis config=/a", answer(1, "ERROR: no /a"), "refused by the agent: ERROR: no /a"),
        ("ocf:heartbeat:redis", answer(), "lacks config=…, which ocf:heartbeat:redis requires: The file"),
        (
            "ocf:heartbeat:redis config=/a",
            answer(6, "ocf-exit-reason:no file /a"),
            "is refused by the agent: no file /a",
        ),
    ],
)
def test_a_wrong_parameter_is_refused(command: str, said: str, text: str) -> None:
    cluster = Cluster(agent=said)
    with pytest.raises(UsageError) as raised:
        add.add(cluster.session, service("db", command))
    assert text in str(raised.value)
    assert (cluster.spec.services, cluster.ran) == ((), [])


@pytest.mark.parametrize(
    ("fencing", "agent", "options", "is_refused"),
    [
        (False, "Filesystem device=/dev/vdb", {}, True),
        (False, "Filesystem device=UUID=1234", {}, True),
        (False, "Filesystem device=/dev/vdb", {"on": 0, "failover": False}, False),
        (False, "Filesystem device=files:/srv", {}, False),
        (True, "Filesystem device=/dev/vdb", {}, False),
        (False, "mysql device=a", {}, True),
        (False, "mysql device=a", {"copies": "promotable"}, True),
        (False, "nginx device=a", {"copies": "all"}, False),
        (False, "IPaddr2 device=a", {}, False),
    ],
)
def test_an_agent_moves_between_nodes_only_with_fencing(
    fencing: bool, agent: str, options: dict[str, Any], is_refused: bool
) -> None:
    metadata = answer().replace('"config"', '"device"')
    cluster = Cluster(spec=spec(fencing=fencing), agent=metadata)
    wanted = service("disk", f"ocf:heartbeat:{agent}", **options)
    if is_refused:
        with pytest.raises(UsageError, match="on two nodes at once"):
            add.add(cluster.session, wanted)
        assert cluster.spec.services == ()
    else:
        assert add.add(cluster.session, wanted).running


@pytest.mark.parametrize("is_fenced", [False, True], ids=["without fencing", "with that of another tool"])
def test_up_falls_short_while_a_saved_agent_can_run_twice(is_fenced: bool) -> None:
    saved = spec(fencing=False, services=(service("db", "ocf:heartbeat:mysql"),))
    properties = {"stonith-enabled": str(is_fenced).lower()}
    configured = Configured(devices={}, others=("sbd",), properties=properties, priority=False)
    facts = fencing_phase.Facts(configured, Fencing())
    assert len(fencing_phase.shortfalls(saved, facts)) == (0 if is_fenced else 1)


def test_a_longer_time_limit_is_recommended() -> None:
    cluster = Cluster(agent=answer())
    assert add.add(cluster.session, service("db", "ocf:heartbeat:redis config=/a", start_timeout=30)).running
    assert cluster.report.warnings == [
        "db: ocf:heartbeat:redis recommends 120 s to start: --start-timeout=120"
    ]


def test_the_agent_decides_on_a_value_that_its_meta_data_do_not_allow() -> None:
    cluster = Cluster(agent=answer())
    assert add.add(cluster.session, service("db", "ocf:heartbeat:redis port=auto config=/a")).running
    [warning] = cluster.report.warnings
    assert "port must be an integer" in warning


def test_files_may_be_missing_until_another_service_provides_them() -> None:
    cluster = Cluster(agent=answer(5, "no /a")).with_services(service("disk"))
    assert add.add(cluster.session, service("db", "ocf:heartbeat:redis config=/a", after="disk")).running


def test_the_longest_advice_for_an_action_counts() -> None:
    services = [service("db", "ocf:heartbeat:redis"), service("web")]
    advised = agents.advised_timeouts(Cluster(agent=answer()).session, services)
    assert advised == {"db": {"start": 120, "stop": 20, "monitor": 60}}


def test_the_agents_of_the_nodes_are_listed_with_their_parameters() -> None:
    found = agents.available(Cluster(agent=f"=== agent ocf:heartbeat:redis\n{METADATA}\n").session, "redis")
    assert {name: (each.about, [*each.parameters]) for name, each in found.items()} == {
        "ocf:heartbeat:redis": ("Redis server", ["port", "config"])
    }
