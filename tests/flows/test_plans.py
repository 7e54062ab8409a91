"""The plan of each phase: facts, and the steps that follow from them."""

from dataclasses import replace
from hashlib import sha256
from typing import Any

import pytest

from fabfile.core.corosync import config
from fabfile.core.corosync.device import DeviceView
from fabfile.core.corosync.status import MemberStatus
from fabfile.core.errors import NodeError
from fabfile.core.fencing import configuration
from fabfile.core.fencing.device import Device, Fencing
from fabfile.core.firewall import State as FirewallState
from fabfile.core.firewall import files as firewall_files
from fabfile.core.pacemaker.status import ClusterStatus, MemberState, ResourceState
from fabfile.core.preview import Preview, Step
from fabfile.core.services import plan as planner
from fabfile.core.spec.ec2 import Ec2Options
from fabfile.core.spec.request import new_request
from fabfile.flows import settings
from fabfile.flows.fencing import phase as fencing
from fabfile.flows.machines import firewall, names
from fabfile.flows.machines import phase as machines
from fabfile.flows.membership import phase as membership
from fabfile.flows.membership import release, remove, votes
from fabfile.flows.pacemaker import capabilities
from fabfile.flows.phase import Operation, steps_of
from fabfile.flows.puppet import phase as puppet
from fabfile.flows.services import network
from fabfile.flows.services import phase as services
from tests.builders import adhoc, nodes, service, spec

from .fakes import opened

PAIR = spec(size=2)


def lines(operations: list[Operation]) -> list[str]:
    return Preview(tuple(steps_of(operations))).lines()


@pytest.mark.parametrize(
    ("existing", "stated", "steps"),
    [
        ({"size": 5}, {}, []),
        ({}, {"size": 3, "link": "off"}, []),
        ({}, {"size": 5}, ["node3: add it", "node4: add it"]),
        ({}, {"size": 2}, ["node2: move its services away, and terminate its machine"]),
        ({}, {"link": "10.1.0.0/24"}, ["demo: change link: (unset) -> 10.1.0.0/24"]),
        ({"link": "own"}, {"link": "off"}, ["demo: change link: own -> (unset)"]),
        ({"provider": "ec2", "ec2": Ec2Options(ttl="8h")}, {}, []),
        (
            {"provider": "ec2", "ec2": Ec2Options(ttl="8h")},
            {"ec2.ttl": "8h"},
            ["demo: restart its lifetime: 8h"],
        ),
        (
            {"provider": "ec2"},
            {"ec2.instance_profile": "web"},
            ["demo: change instance-profile: (unset) -> web"],
        ),
    ],
)
def test_stated_options_are_saved(
    monkeypatch: pytest.MonkeyPatch, existing: dict[str, Any], stated: dict[str, Any], steps: list[str]
) -> None:
    monkeypatch.setattr(settings, "problems_of", lambda session, target: [])  # it asks the provider
    session = opened(spec(**existing))
    wanted = settings.requested(session, new_request("demo", stated), force=True, shrink=True)
    removals = remove.plan(session.spec, wanted.leaving)
    assert lines(settings.phase(wanted).operations(session) + removals) == steps


@pytest.mark.parametrize(
    ("facts", "steps"),
    [
        ({}, []),
        ({"boots": [Step("node1", "boot it")]}, ["node1: boot it"]),
        ({"silent": ["puppet"]}, ["puppet: reach it"]),
        ({"offline": ["node1"]}, ["node1: check its machine and network"]),
        ({"error": "EC2 is silent"}, ["demo: repair its machines, since EC2 is silent"]),
    ],
)
def test_machines_run_and_answer(facts: dict[str, Any], steps: list[str]) -> None:
    assert lines(machines.plan(PAIR, machines.Facts(**facts), bring_back=print)) == steps


MEMBER = MemberStatus(active=True, version=4, quorate=True, members=(1, 2))
ADDRESSES = {node.name: node.address for node in nodes(2)}
FORMED = membership.Facts(
    nodes=nodes(2),
    version=4,
    statuses={"node0": MEMBER, "node1": MEMBER},
    addresses={"node0": ADDRESSES, "node1": ADDRESSES},
    online=["node0", "node1"],
)


@pytest.mark.parametrize(
    ("facts", "steps"),
    [
        ({}, []),
        ({"new": ["node1"]}, ["node1: provision it, and make it a member"]),
        ({"version": None}, ["demo: activate the present corosync.conf"]),
        ({"nodes": nodes(2, link="10.1.0.1")}, ["demo: remove the second link"]),
        ({"statuses": {"node0": MEMBER}}, ["node1: join the cluster"]),
        (
            {"statuses": {"node0": MEMBER, "node1": replace(MEMBER, members=(2,))}},
            ["node1: join the cluster"],
        ),
        (
            {"statuses": {"node0": MEMBER, "node1": replace(MEMBER, version=3)}},
            ["node1: update corosync.conf"],
        ),
        (
            {"addresses": {"node0": ADDRESSES | {"node1": "198.18.0.99"}, "node1": ADDRESSES}},
            ["node0: update the members' addresses"],
        ),
        ({"online": ["node0"]}, ["node1: bring it online"]),
    ],
)
def test_all_nodes_are_members_with_the_same_configuration(facts: dict[str, Any], steps: list[str]) -> None:
    assert lines(membership.plan(PAIR, replace(FORMED, **facts), meanwhile=print)) == steps


def test_hosts_files_have_all_names_and_may_have_others() -> None:
    facts = names.Facts(["10.0.0.1 node0"], {"node0": ["::1 localhost", "10.0.0.1 node0"], "node1": []})
    assert lines(names.plan(PAIR, facts)) == ["node1: repair /etc/hosts", "  10.0.0.1 node0"]


def test_the_firewall_keeps_admitting_a_node_that_is_off() -> None:
    cluster = replace(adhoc(), firewall=True)
    members = nodes()
    files = firewall_files(cluster, members[0], [*(node.address for node in members), "192.0.2.9"], [])
    checksums = {path: sha256(text.encode()).hexdigest() for path, (text, _) in files.items()}
    current = FirewallState(files=checksums, is_active=True, has_table=True)
    states = {"node0": current, "node1": FirewallState(files={})}
    facts = firewall.Facts(nodes=members, states=states, sources={"node2": ("192.0.2.9",)})

    assert lines(firewall.plan(cluster, facts)) == ["node1: set up the firewall"]
    assert "node0: update the firewall" in lines(firewall.plan(cluster, replace(facts, sources={})))
    assert lines(firewall.plan(adhoc(), facts)) == ["node0: remove the firewall"]


@pytest.mark.parametrize(
    ("master", "facts", "steps"),
    [
        ("", {"drift": {"node0": ()}}, []),
        ("db0", {}, []),
        ("db0", {"master": ["/etc/a"]}, ["db0: configure the Puppet server", "  /etc/a"]),
        ("", {"archives": ["Sirikata 4f1c"]}, ["puppet: get the archive of Sirikata 4f1c"]),
        ("", {"uncertified": ["puppet"]}, ["puppet: get its certificate signed"]),
        ("", {"drift": {"node0": ["/etc/a"]}}, ["node0: update it from its Puppet master", "  /etc/a"]),
        (
            "",
            {"drift": {"node0": NodeError("node0", "is silent")}},
            ["node0: update it from its Puppet master", "  node0: is silent"],
        ),
    ],
)
def test_puppet_runs_only_for_a_difference(master: str, facts: dict[str, Any], steps: list[str]) -> None:
    assert lines(puppet.plan(spec(puppet_master=master), puppet.Facts(**facts))) == steps


@pytest.mark.parametrize(
    ("tie_breaker", "voting", "steps"),
    [
        (False, ("node0", "node1"), []),
        (True, ("node0", "node1"), ["node0: restart corosync, whose tie-breaking rule is outdated"]),
        (False, ("node0",), ["demo: set up a quorum device beside the Puppet master"]),
    ],
)
def test_all_members_count_the_same_votes(
    tie_breaker: bool, voting: tuple[str, ...], steps: list[str]
) -> None:
    conf = config.render(PAIR, nodes(2), config_version=4)
    device = DeviceView(host="own", address="198.18.0.2", voting=voting, silent=())
    facts = votes.Facts(conf, {"node0": replace(MEMBER, tie_breaker=tie_breaker)}, device)
    assert lines(votes.plan(spec(size=2, quorum_device="own"), facts)) == steps


TARGETS = {"node0": "node0", "node1": "node1"}
OFFERED = Fencing(
    devices=(Device(id="fencing", agent="fence_x", parameters={}, targets=TARGETS, timeout=20),)
)
IMPOSSIBLE = Fencing(problems=("the hosts have no devices",))
FENCED = configuration.wanted(OFFERED, PAIR.node_names)
UNFENCED = configuration.configured("<cib/>")


def status(*, active: bool, failed: bool = False, standby: bool = False) -> ClusterStatus:
    """A cluster with a fence device in that state."""
    device = ResourceState(
        id="power",
        agent="stonith:fence_x",
        role="Started" if active else "Stopped",
        target="",
        active=active,
        failed=failed,
        managed=True,
        blocked=False,
        nodes=(),
    )
    member = MemberState(name="node0", online=True, standby=standby)
    return ClusterStatus(
        quorate=True,
        coordinator="node0",
        fencing=True,
        maintenance=False,
        nodes=(member,),
        resources=(device,),
        failures=(),
    )


RETRY = ["power: test the fence device, and start it"]


@pytest.mark.parametrize(
    ("wanted", "facts", "steps"),
    [
        (True, fencing.Facts(FENCED, OFFERED, status(active=True)), []),
        (True, fencing.Facts(UNFENCED, OFFERED), ["demo: enable fencing"]),
        (True, fencing.Facts(FENCED, OFFERED, status(active=False)), RETRY),
        (True, fencing.Facts(FENCED, OFFERED, status(active=False, standby=True)), []),
        (True, fencing.Facts(FENCED, OFFERED, status(active=True, failed=True, standby=True)), RETRY),
        (True, fencing.Facts(UNFENCED, IMPOSSIBLE), []),
        (False, fencing.Facts(FENCED, OFFERED), ["demo: disable fencing"]),
        (False, fencing.Facts(replace(FENCED, others=("theirs",)), OFFERED), []),
    ],
)
def test_fencing_is_as_wanted_where_it_is_possible(
    wanted: bool, facts: fencing.Facts, steps: list[str]
) -> None:
    assert lines(fencing.plan(replace(PAIR, fencing=wanted), facts)) == steps


def test_a_cluster_that_cannot_fence_is_warned() -> None:
    [warning] = fencing.warnings(PAIR, fencing.Facts(UNFENCED, IMPOSSIBLE))
    assert "the hosts have no devices" in warning


def test_only_nodes_of_the_specification_lose_capabilities() -> None:
    present = {"node0": frozenset({"gpu"}), "node7": frozenset({"gpu"})}
    assert lines(capabilities.plan(PAIR, present)) == ["node0: lose the capability gpu"]


def test_the_configuration_of_replaced_machines_is_restored_once() -> None:
    assert lines(release.plan(PAIR, waiting=True)) == ["demo: restore Pacemaker's configuration"]
    assert release.plan(PAIR, waiting=False) == []


@pytest.mark.parametrize(
    ("address", "facts", "steps"),
    [
        ("198.18.0.104", network.Facts("198.18.0"), []),
        ("198.18.7.104", network.Facts("198.18.0"), ["web: change its address to 198.18.0.104"]),
        ("198.18.7.104", network.Facts("198.18.0", {network.resource_id("198.18.7.104")}), []),
        ("198.18.7.104", network.Facts(), []),
        ("fd00::5", network.Facts("198.18.0"), []),
    ],
)
def test_an_unused_address_follows_the_network(address: str, facts: network.Facts, steps: list[str]) -> None:
    assert lines(network.plan(spec(services=(service(address=address),)), facts)) == steps


@pytest.mark.parametrize(
    ("present", "actions"),
    [
        ({"web": service()}, []),
        ({"web": service(command="'/bin/true'"), "theirs": service("theirs")}, []),
        ({}, ["add"]),
        ({"web": service(command="/bin/false")}, ["change and restart"]),
        ({"web": service(on=1)}, ["change"]),
    ],
)
def test_services_are_compared_by_their_options(present: dict[str, Any], actions: list[str]) -> None:
    facts = services.Facts(planner.Goal(services=[service()]), planner.Facts(present=present))
    operations = services.PHASE.plan(spec(services=(service(),)), facts)
    assert [step.action for step in steps_of(operations)] == actions
