"""What `up` plans for the package server and the outbound access of a local cluster."""

import pytest

from fabfile.core.preview import Step
from fabfile.core.spec.access import NetworkAccess
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.flows.machines.access import plan
from fabfile.flows.phase import steps_of


@pytest.mark.parametrize(
    ("outbound", "access", "steps"),
    [
        (True, None, []),
        (False, NetworkAccess(True, "off"), []),
        (True, NetworkAccess(True, "on"), []),
        (False, NetworkAccess(False, "off"), ["serve Debian's archive to its machines"]),
        (True, NetworkAccess(True, "off"), ["turn outbound access on"]),
        (True, NetworkAccess(True, "broken"), ["turn outbound access on"]),
        (False, NetworkAccess(True, "on"), ["turn outbound access off"]),
        (False, NetworkAccess(True, "broken"), ["turn outbound access off"]),
    ],
)
def test_each_difference_is_a_step(outbound: bool, access: NetworkAccess | None, steps: list[str]) -> None:
    spec = ClusterSpec(name="demo", uid="3f2a", size=1, outbound=outbound)
    assert steps_of(plan(spec, access)) == [Step("demo", text) for text in steps]
