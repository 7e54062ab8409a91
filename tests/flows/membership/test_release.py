"""All machines get another release of Debian: what they ran is kept until the new ones run it."""

from dataclasses import dataclass, field
from types import SimpleNamespace

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.result import Result
from fabfile.core.spec.node import Node
from fabfile.flows import loop
from fabfile.flows import session as flows_session
from fabfile.flows.membership import release
from fabfile.flows.services import phase as services
from fabfile.flows.session import Session
from tests.builders import service, spec
from tests.flows import simulated

CONSTRAINT = '<rsc_location id="theirs" rsc="web" node="node1" score="7"/>'


@dataclass
class Cluster(simulated.Cluster):
    """Machines with a release each, by name; `taken`: what Pacemaker got back."""

    releases: dict[str, str] = field(
        default_factory=lambda: dict.fromkeys(("node0", "node1", "node2"), "old")
    )
    taken: bytes = b""
    access: SimpleNamespace = field(default_factory=lambda: SimpleNamespace(options=None))

    def run(self, node: Node, script: str) -> Result:
        self.connect(node)
        return Result(0, f"{self.releases[node.name]}\n", "")

    def secret_path(self, name: str) -> str:
        return f"/home/{name}"

    def sudo(
        self, node: Node, script: str, *, stdin: bytes = b"", check: bool = True, timeout: float = 0
    ) -> Result:
        self.taken = stdin or self.taken
        return super().sudo(node, script, stdin=stdin, check=check, timeout=timeout)


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Cluster:
    """One of Debian 12, whose machines end when they are to."""
    found = Cluster(constraints=CONSTRAINT).with_services(service("web"))
    found.spec = spec(suite="bookworm", services=found.spec.services)

    def end(session: Session, kinds: object) -> None:
        assert found.secrets, "what it ran is kept first"
        assert session.spec.suite == "bookworm", "until its machines are gone, `up` repairs the old ones"
        found.releases = dict.fromkeys(found.releases, "trixie")

    monkeypatch.setattr(flows_session, "_open", lambda spec, *_: found.session)
    monkeypatch.setattr(release.terminate, "terminate", end)
    ready = SimpleNamespace(spec=spec(provider="ec2"), preflight=lambda: [])
    monkeypatch.setattr(release, "provider_for", lambda *_: ready)
    return found


def test_new_machines_run_what_the_old_ones_ran(cluster: Cluster) -> None:
    release.clear(cluster.session, "trixie")
    assert cluster.spec.suite == "trixie"
    assert release.restore(cluster.session) == ["restored Pacemaker's configuration"]
    assert b'id="theirs"' in cluster.taken
    assert b'<primitive id="web"' in cluster.taken
    assert release.restore(cluster.session) == []


def test_what_is_kept_is_that_of_the_old_machines_also_after_an_interruption(cluster: Cluster) -> None:
    release.clear(cluster.session, "trixie")
    kept = dict(cluster.secrets)
    cluster.releases["node1"], cluster.constraints = "bookworm", ""
    cluster.spec = spec(suite="bookworm", services=cluster.spec.services)
    release.clear(cluster.session, "trixie")
    assert cluster.secrets == kept


def test_a_stopped_service_stays_stopped_on_machines_that_are_given_the_services_again(
    cluster: Cluster,
) -> None:
    cluster.with_services(service("web", depends_on=("mails",)), service("mails"))
    cluster.spec = spec(suite="bookworm", services=cluster.spec.services)
    cluster.stopped.add("mails")
    release.clear(cluster.session, "trixie")

    # With a database, the kept configuration has no services.
    cluster.present, cluster.places, cluster.stopped, cluster.constraints = {}, {}, set(), ""
    loop.take(cluster.session, release.RESTORE_STOPS)
    loop.take(cluster.session, services.PHASE)
    assert (set(cluster.places), cluster.stopped) == ({"web"}, {"mails"})

    loop.take(cluster.session, release.RESTORE_STOPS)
    assert cluster.spec.held_services == ()


def test_machines_that_have_the_release_stay(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster.releases = dict.fromkeys(cluster.releases, "trixie")
    monkeypatch.setattr(release.terminate, "terminate", lambda *_: pytest.fail("they end"))
    release.clear(cluster.session, "trixie")
    assert (cluster.spec.suite, cluster.secrets) == ("trixie", {})


def test_what_pacemaker_refuses_stays_in_a_file_that_is_named(cluster: Cluster) -> None:
    release.clear(cluster.session, "trixie")
    cluster.refuses = simulated.CONFIGURE
    assert release.restore(cluster.session) == []
    (warning,) = cluster.report.warnings
    assert "They are in /home/configuration.xml" in warning
    assert cluster.secrets


@pytest.mark.parametrize("wanted", ["sid", "bookworm"])
def test_no_cluster_gets_an_older_or_an_unknown_release(wanted: str) -> None:
    with pytest.raises(UsageError):
        release.clear(Cluster().session, wanted)
