"""The plan of the phase of alerts."""

import pytest

from fabfile.core.alerts import settings
from fabfile.core.alerts.monitor import Monitor
from fabfile.core.preview import Preview
from fabfile.core.spec.alerts import Alert
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.flows.alerts import phase
from fabfile.flows.alerts.phase import Facts
from fabfile.flows.phase import steps_of
from fabfile.node.events.settings import parse
from tests.builders import spec

HOOKED = spec(alerts=(Alert(id="ops", webhook="OPS"),))
SECRETS = {"OPS": "http://me:pw@localhost:9000/hook"}
CURRENT = {"node0": Monitor(digest=settings.digest(settings.render(HOOKED, SECRETS, "198.18.1.1")))}
UPDATE = ["node0: update the receivers of alerts"]


@pytest.mark.parametrize(
    ("wanted", "facts", "steps"),
    [
        (spec(), Facts(monitors={"node0": Monitor()}), []),
        (spec(), Facts(monitors={}, has_agent=False), ["demo: let Pacemaker report to the timeline"]),
        (spec(), Facts(monitors=CURRENT), UPDATE),
        (HOOKED, Facts(monitors={"node0": Monitor()}, secrets=SECRETS), UPDATE),
        (HOOKED, Facts(monitors=CURRENT, secrets=SECRETS, host="198.18.1.1"), []),
        (HOOKED, Facts(monitors=CURRENT, secrets=SECRETS, host="198.18.2.1"), UPDATE),
        (HOOKED, Facts(monitors=CURRENT), []),
    ],
)
def test_the_nodes_get_the_receivers(wanted: ClusterSpec, facts: Facts, steps: list[str]) -> None:
    assert Preview(tuple(steps_of(phase.plan(wanted, facts)))).lines() == steps


def test_a_missing_secret_is_a_warning_with_the_next_step() -> None:
    [warning] = phase.shortfalls(HOOKED, Facts(monitors=CURRENT))
    assert warning.endswith("fab secrets.set demo OPS")


@pytest.mark.parametrize(
    ("host", "url"), [("", SECRETS["OPS"]), ("198.18.1.1", "http://me:pw@198.18.1.1:9000/hook")]
)
def test_localhost_means_this_host_only_for_local_nodes(host: str, url: str) -> None:
    [receiver] = parse(f"1\n{settings.render(HOOKED, SECRETS, host)}").receivers
    assert receiver.url == url
