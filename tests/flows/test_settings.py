"""The flags of `up` that a running cluster refuses."""

from dataclasses import replace

import pytest

from fabfile import UsageError
from fabfile.core.spec.request import new_request
from fabfile.flows import settings
from tests.builders import adhoc, service
from tests.flows.simulated import Cluster


@pytest.mark.parametrize("option", ["firewall", "close_ports"])
def test_the_port_of_a_guarded_service_stays_closed(option: str) -> None:
    web = service(domains=["shop.example.org"], port=8000, allow_from=["192.0.2.0/24"])
    cluster = Cluster(spec=replace(adhoc(), firewall=True, close_ports=True, services=(web,)))
    with pytest.raises(UsageError, match="cannot guard port 8000"):
        settings.requested(cluster.session, new_request(cluster.spec.name, {option: False}))
