"""A world becomes smaller."""

from fabfile.core.services.change import halted
from fabfile.flows.facts import pacemaker
from fabfile.flows.services import apply
from fabfile.flows.sirikata import presets, shrink
from tests.flows import simulated


def test_object_hosts_stay_stopped_from_the_removal_of_a_space_until_they_are_applied() -> None:
    cluster = simulated.Cluster()

    def stopped() -> set[str]:
        session = cluster.session
        return halted(pacemaker.cib(session, session.running()))

    large = presets.planned(cluster.session, "world", {"spaces": "3"})
    cluster.with_services(*(item.service for item in large))
    shrink.remove(cluster.session, ["space3"])
    assert "space3" not in cluster.present
    assert stopped() == {"oh1"}

    # As after an interruption, the world is planned anew.
    small = [item.service for item in presets.planned(cluster.session, "world", {"spaces": "2"})]
    apply.apply(cluster.session, small, keep_others=True)
    assert list(cluster.spec.services) == small
    assert stopped() == set()
