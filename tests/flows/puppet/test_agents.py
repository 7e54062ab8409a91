"""Runs of the nodes' agents, watched to their end."""

from pathlib import Path
from typing import cast

import pytest

from fabfile.core.errors import ClusterError, NodeFailures
from fabfile.core.result import Result
from fabfile.flows.puppet import agents
from fabfile.tasks.show import puppet as show
from tests.builders import node, nodes, spec
from tests.flows.fakes import Told
from tests.flows.scripted import master, scripted

GOLDEN = Path(__file__).parents[2] / "core" / "puppet" / "golden"


def golden(case: str) -> Result:
    out, err = ((GOLDEN / f"{case}{suffix}").read_text() for suffix in (".out", ".err"))
    return Result(0, out, err)


def test_every_running_node_runs_its_agent() -> None:
    machines = [master(), *nodes(2), node(2, state="stopped", switched_off=True)]
    session, remote = scripted(spec(), machines, {"puppet agent": golden("puppet-8-changed")})
    runs = agents.run_all(session)
    assert {name: run.outcome for name, run in runs.items()} == {"node0": "changed", "node1": "changed"}
    assert remote.scripts_with("puppet agent") == ["node0", "node1"]


def test_a_node_requests_its_certificate_with_the_present_token() -> None:
    session, remote = scripted(
        spec(size=1), [master(), *nodes(1)], {"puppet agent": golden("puppet-8-changed")}
    )
    session.store.save_secret("token", b"5ec2e7")
    agents.run_all(session)
    assert remote.inputs == [b"5ec2e7\n"]


def test_a_node_that_should_run_and_does_not_is_named_after_the_runs(
    capsys: pytest.CaptureFixture[str],
) -> None:
    machines = [master(), *nodes(2), node(2, state="terminated", reason="reclaimed by EC2")]
    session, _ = scripted(spec(), machines, {"puppet agent": golden("puppet-8-changed")})
    with pytest.raises(NodeFailures, match=r"node2: is terminated \(reclaimed .* fab up demo") as caught:
        show.agents(lambda: agents.run_all(session))
    assert caught.value.exit_code == 3
    assert "node1: changed" in capsys.readouterr().out


def test_no_agent_waits_for_a_master_that_does_not_run() -> None:
    machines = [master(state="terminated", reason="reclaimed by EC2"), *nodes()]
    session, remote = scripted(spec(), machines)
    with pytest.raises(ClusterError, match=r"is not running: it is terminated .*\)\. Boot it: fab up demo"):
        agents.run_all(session)
    assert remote.scripts == []


def test_a_run_that_failed_says_why() -> None:
    session, _ = scripted(spec(size=1), [master(), *nodes(1)], {"puppet agent": golden("puppet-7-failed")})
    with pytest.raises(
        NodeFailures, match=r"node0: Puppet failed to apply 1 of its resources.*\n?.*no space"
    ):
        agents.run_all(session)


def test_what_a_run_left_out_is_warned_about() -> None:
    run = golden("puppet-8-changed")
    skipped = Result(0, run.out.replace("skipped: false", "skipped: true"), run.err)
    session, _ = scripted(spec(size=1), [master(), *nodes(1)], {"puppet agent": skipped})
    agents.run_all(session)
    (warning,) = cast(Told, session.report).warnings
    assert warning.startswith("node0: Puppet skipped 1 of its resources, because of their schedule or noop: ")


def test_a_node_without_an_agent_says_so() -> None:
    missing = Result(127, "", "there is no Puppet agent here\n")
    session, _ = scripted(spec(size=1), [master(), *nodes(1)], {"puppet agent": missing})
    with pytest.raises(NodeFailures, match="could not be run: there is no Puppet agent here"):
        agents.run_all(session)


def test_a_master_that_died_during_the_runs_is_the_reason_that_is_given() -> None:
    session, remote = scripted(spec(), [master(), *nodes()], {"puppet agent": golden("puppet-7-failed")})
    gone = [master(state="terminated", reason="reclaimed by EC2"), *nodes()]
    session.provider.machines = gone  # type: ignore[attr-defined]
    with pytest.raises(ClusterError, match=r"is not running: it is terminated \(reclaimed by EC2\)"):
        agents.run(session, nodes())
    assert remote.scripts_with("puppet agent") == ["node0", "node1", "node2"]
