"""The resource agent that moves addresses, with the laboratory's API and metadata, and a Linux of its own."""

import json
import socket
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import boto3
import pytest

from fabfile import flows
from fabfile.core.errors import UsageError
from fabfile.node.ec2 import address_agent
from fabfile.node.ec2.client import ApiError, Client
from fabfile.node.ec2.metadata import Metadata
from tests.ec2lab.addresses import mac_of
from tests.ec2lab.iam import PROFILE
from tests.ec2lab.laboratory import Laboratory
from tests.ec2lab.life import Timing

from .tools import MASTERLESS, Cluster, launch_other, metadata_of

OK, ERROR, FORBIDDEN, NOT_HERE, CONFIGURATION, NOT_RUNNING = 0, 1, 4, 5, 6, 7
OUTSIDE = "10.255.255.1"


@dataclass
class Member:
    """A node of the cluster, whose Linux has the addresses in `has`."""

    lab: Laboratory
    index: int
    address: str
    metadata: str
    state: Path
    run: Callable[["Member", tuple[str, ...], str], tuple[int, str, str]]
    has: set[str] = field(default_factory=set)

    def does(self, action: str, ip: str = "", *words: str) -> int:
        return self.run(self, (action, *words), ip)[0]

    def says(self, *words: str, ip: str = "") -> str:
        return "".join(self.run(self, words, ip)[1:])

    def ip(self, *words: str) -> str:
        """The program `ip`, as far as the agent uses it."""
        if words[:2] == ("-json", "link"):
            return json.dumps(
                [{"ifname": "lo", "address": "00:00"}, {"ifname": "eth0", "address": mac_of(self.address)}]
            )
        if words[0] == "-json":
            known = [{}, {"local": words[-1], "prefixlen": 32}] if words[-1] in self.has else []
            return json.dumps([{}, {"ifname": "eth0", "addr_info": known}] if known else [{}])
        (self.has.add if words[1] == "add" else self.has.discard)(words[2].removesuffix("/32"))
        return ""

    @property
    def interface(self) -> Any:
        (found,) = [e for e in self.lab.account.instances() if e.private_ip == self.address]
        return found.nics[0]

    @property
    def assigned(self) -> list[str]:
        return [each["PrivateIpAddress"] for each in self.interface.private_ip_addresses[1:]]


@dataclass
class Pair:
    """Two nodes of a cluster."""

    cluster: Cluster
    first: Member
    second: Member
    subnet: str

    @property
    def lab(self) -> Laboratory:
        return self.cluster.lab


def _members(lab: Laboratory, tmp_path: Path, monkeypatch: Any, capsys: Any, **ec2: Any) -> Iterator[Pair]:
    cluster = Cluster(lab, replace(MASTERLESS, ec2=replace(MASTERLESS.ec2, instance_profile=PROFILE, **ec2)))
    nodes = cluster.boot()
    corosync = tmp_path / "corosync.conf"
    corosync.write_text(
        "cluster_name: web\n" + "".join(f"    ring0_addr: {node.address}\n" for node in nodes)
    )

    def run(member: Member, words: tuple[str, ...], ip: str) -> tuple[int, str, str]:
        with monkeypatch.context() as patch:
            patch.setattr("fabfile.node.ec2.metadata.URL", member.metadata)
            patch.setattr("fabfile.node.ec2.interface._ip", member.ip)
            patch.setattr("fabfile.node.ec2.addresses.STATE_FOLDER", str(member.state))
            patch.setattr("fabfile.node.corosync.CONFIGURATION", str(corosync))
            patch.setattr("fabfile.node.ec2.interface.POLL_INTERVAL", 0.01)
            for name, value in {"ip": ip, "endpoint": lab.url, "CRM_meta_timeout": "3000"}.items():
                patch.setenv(f"OCF_RESKEY_{name}", value)
            earlier_calls = len(lab.calls)
            code = address_agent.main(list(words))
        outcomes = {call.outcome for call in lab.calls[earlier_calls:]}
        assert not outcomes & {"InvalidAction", "UnknownParameter", "MissingParameter"}
        return (code, *capsys.readouterr())

    with ExitStack() as stack:
        members = [
            Member(
                lab,
                node.index,
                node.address,
                stack.enter_context(metadata_of(lab, node.address)),
                tmp_path / node.name,
                run,
            )
            for node in nodes
        ]
        lab.forget_calls()
        yield Pair(cluster, members[0], members[1], members[0].address.rpartition(".")[0])


@pytest.fixture
def pair(lab: Laboratory, tmp_path: Path, monkeypatch: Any, capsys: Any) -> Iterator[Pair]:
    """Two nodes in one subnet."""
    yield from _members(lab, tmp_path, monkeypatch, capsys, zones="one")


@pytest.fixture
def spread(lab: Laboratory, tmp_path: Path, monkeypatch: Any, capsys: Any) -> Iterator[Pair]:
    """Two nodes in two zones."""
    yield from _members(lab, tmp_path, monkeypatch, capsys)


def elastic(lab: Laboratory) -> str:
    client = boto3.client("ec2", endpoint_url=lab.url, region_name="eu-central-1")
    return str(client.allocate_address(Domain="vpc")["PublicIp"])


def test_an_address_of_the_subnet_moves_and_stays_assigned_after_a_stop(pair: Pair) -> None:
    ip, first, second = f"{pair.subnet}.60", pair.first, pair.second
    assert first.does("monitor", ip) == NOT_RUNNING
    assert [first.does("start", ip), first.does("start", ip), first.does("monitor", ip)] == [OK] * 3
    assert (first.assigned, first.has, pair.lab.counts()["AssignPrivateIpAddresses"]) == ([ip], {ip}, 1)
    assert [first.does("stop", ip), first.does("stop", ip)] == [OK] * 2
    assert (first.assigned, first.has, first.does("monitor", ip)) == ([ip], set(), NOT_RUNNING)
    assert second.does("start", ip) == OK
    assert (first.assigned, second.assigned, second.has) == ([], [ip], {ip})


def test_a_node_that_lost_its_address_to_another_one_notices_it(pair: Pair) -> None:
    ip = f"{pair.subnet}.60"
    assert [pair.first.does("start", ip), pair.second.does("start", ip)] == [OK, OK]
    assert (pair.first.does("monitor", ip), pair.second.does("monitor", ip)) == (NOT_RUNNING, OK)


def test_a_start_waits_until_the_network_has_followed(pair: Pair) -> None:
    ip = f"{pair.subnet}.60"
    pair.lab.timing = Timing(address=30)
    assert pair.first.does("start", ip) == ERROR
    pair.lab.timing = Timing(address=0.3)
    assert pair.second.does("start", ip) == OK
    assert pair.second.does("monitor", ip) == OK


def test_an_elastic_address_moves_beside_the_public_address_of_the_node(spread: Pair) -> None:
    ip, first, second = elastic(spread.lab), spread.first, spread.second
    public = first.interface.public_ip
    assert [first.does("start", ip), first.does("start", ip), first.does("monitor", ip)] == [OK] * 3
    assert (len(first.assigned), first.has, first.interface.public_ip) == (1, set(first.assigned), public)
    assert second.does("start", ip) == OK
    assert (first.does("monitor", ip), second.does("monitor", ip)) == (NOT_RUNNING, OK)
    assert [first.does("stop", ip), second.does("stop", ip)] == [OK, OK]
    assert (first.assigned, second.assigned, first.has, second.has) == ([], [], set(), set())
    (address,) = spread.lab.account.ec2.addresses
    assert (address.public_ip, address.association_id) == (ip, None), "it stays the account's"


def test_what_a_power_failure_leaves_of_an_elastic_address_is_removed_when_the_node_is_back(
    spread: Pair,
) -> None:
    ip, first, second = elastic(spread.lab), spread.first, spread.second
    assert first.does("start", ip) == OK
    first.has.clear()
    assert second.does("start", ip) == OK
    assert len(first.assigned) == 1
    assert (first.does("monitor", ip), first.assigned) == (NOT_RUNNING, [])
    assert second.does("monitor", ip) == OK


def test_a_route_of_the_users_own_is_left_alone(spread: Pair) -> None:
    ec2, vpc = spread.lab.account.ec2, spread.lab.account.vpc
    (table,) = [each for each in ec2.route_tables.values() if each.vpc_id == vpc.id]
    gateway = ec2.create_internet_gateway()
    ec2.create_route(table.id, f"{OUTSIDE}/32", gateway_id=gateway.id)
    said = spread.first.says("look", OUTSIDE)
    assert said == f"{OUTSIDE} used a route in {table.id}, which leads elsewhere\n"


def test_an_address_outside_of_the_vpc_is_reached_by_every_route_table(spread: Pair) -> None:
    ec2, vpc = spread.lab.account.ec2, spread.lab.account.vpc
    ec2.create_route_table(vpc.id)
    gateway = ec2.create_route_table(vpc.id)
    gateway._associations["rtbassoc-1"] = "igw-1"
    tables = [each for each in ec2.route_tables.values() if each.vpc_id == vpc.id and each is not gateway]

    def targets() -> set[str]:
        return {
            r.interface.id for t in tables for r in t.routes if r.destination_cidr_block == f"{OUTSIDE}/32"
        }

    first, second = spread.first, spread.second
    assert [first.does("start", OUTSIDE), first.does("monitor", OUTSIDE)] == [OK, OK]
    assert (targets(), len(gateway.routes)) == ({first.interface.id}, 1)
    assert [first.does("stop", OUTSIDE), second.does("start", OUTSIDE), second.does("monitor", OUTSIDE)] == [
        OK
    ] * 3
    assert (targets(), second.interface.source_dest_check) == ({second.interface.id}, False)
    assert spread.lab.counts()["ReplaceRoute"] == len(tables) == 2
    tables.append(ec2.create_route_table(vpc.id))
    assert second.does("monitor", OUTSIDE) == OK
    assert len([r for t in tables for r in t.routes if r.destination_cidr_block == f"{OUTSIDE}/32"]) == 3


def test_a_stop_never_fails_and_a_monitor_operation_takes_no_silence_for_an_answer(pair: Pair) -> None:
    ip = f"{pair.subnet}.60"
    public = elastic(pair.lab)
    for each in (ip, OUTSIDE, public):
        assert pair.first.does("start", each) == OK
    pair.lab.iam.profiles.clear()
    assert pair.first.does("monitor", OUTSIDE) == OK
    with socket.socket() as silent:  # which accepts no connections
        silent.bind(("127.0.0.1", 0))
        pair.first.metadata = f"http://127.0.0.1:{silent.getsockname()[1]}"
        assert [pair.first.does("monitor", each) for each in (ip, OUTSIDE, public)] == [OK] * 3
        assert [pair.first.does("stop", each) for each in (ip, OUTSIDE, public)] == [OK] * 3
    assert pair.first.has == set()


def test_what_can_move_nowhere_is_refused_with_the_reason(spread: Pair) -> None:
    other = spread.second.address.rpartition(".")[0] + ".100"
    assert spread.first.does("start", other) == NOT_HERE
    for ip, text in {"8.8.8.8": "not an elastic address", "fd00::5": "only IPv4", "x": "must be"}.items():
        assert spread.first.does("validate-all", ip) == CONFIGURATION
        assert text in spread.first.says("start", ip=ip)


def test_a_look_names_who_has_an_address(pair: Pair) -> None:
    stranger = launch_other(pair.cluster)
    (taken,) = [each.address for each in pair.lab.living() if each.id == stranger]
    public, free = elastic(pair.lab), f"{pair.subnet}.60"
    pair.second.does("start", free)
    said = pair.first.says("look", taken, pair.second.address, free, public, OUTSIDE).splitlines()
    assert said[0].startswith(f"{taken} used eni-") and said[0].endswith(f" of {stranger}")
    assert said[1].startswith(f"{pair.second.address} used eni-") and said[1].endswith(" (web)")
    assert said[2:] == [f"{free} free", f"{public} nat", f"{OUTSIDE} free"]
    assert not {"CreateRoute", "AssociateAddress"} & {c.action for c in pair.lab.calls if c.outcome == "ok"}


@pytest.mark.parametrize("missing", ["ec2:AssignPrivateIpAddresses", "ec2:DescribeNetworkInterfaces"])
def test_a_profile_without_the_right_is_named_with_the_next_step(pair: Pair, missing: str) -> None:
    ip, policy = f"{pair.subnet}.60", json.loads(flows.policies.node_policy("web"))
    for statement in policy["Statement"]:
        actions = statement["Action"]
        statement["Action"] = [
            a for a in ([actions] if isinstance(actions, str) else actions) if a != missing
        ]
    known = pair.lab.iam.profiles[PROFILE]
    pair.lab.iam.profiles[PROFILE] = replace(known, policy=policy)
    reason = f"the nodes' instance profile web-nodes does not allow {missing}."
    reason += " To allow it: fab ec2.profile-create web\n"
    if "Assign" in missing:  # which has no dry run
        assert pair.first.run(pair.first, ("start",), ip) == (FORBIDDEN, "", f"ocf-exit-reason:{reason}")
    else:
        assert pair.first.says("look", ip) == f"{ip} no {reason}"


@pytest.mark.parametrize(
    ("action", "parameters", "code"),
    [
        ("AssignPrivateIpAddresses", {"NetworkInterfaceId": "eni-1", "DryRun": "true"}, "UnknownParameter"),
        ("UnassignPrivateIpAddresses", {"NetworkInterfaceId": "eni-1", "DryRun": "true"}, "UnknownParameter"),
        ("DescribeInstances", {"Filter.1.Values.1": "x"}, "UnknownParameter"),
        ("StopInstances", {}, "MissingParameter"),
        ("StopInstance", {}, "InvalidAction"),
    ],
)
def test_the_laboratory_refuses_requests_that_ec2_does_not_define(
    pair: Pair, action: str, parameters: dict[str, str], code: str
) -> None:
    client = Client(metadata=Metadata(pair.first.metadata), endpoint=pair.lab.url)
    with pytest.raises(ApiError, match=code):
        client.call(action, parameters)


def test_without_an_instance_profile_the_next_step_is_to_create_one(pair: Pair) -> None:
    for instance in pair.lab.account.instances():
        instance.iam_instance_profile = None
    assert "no instance profile. To create one: fab ec2.profile-create web" in pair.first.says(
        "look", OUTSIDE
    )


def test_pacemaker_can_read_what_the_agent_says_about_itself(pair: Pair) -> None:
    tree = ElementTree.fromstring(pair.first.says("meta-data"))
    assert {each.get("name") for each in tree.iter("parameter")} == {"ip", "cidr_netmask", "endpoint"}
    actions = {each.get("name") for each in tree.iter("action")}
    assert actions == {"start", "stop", "monitor", "validate-all", "meta-data"}
    assert pair.first.does("promote") == 3


def test_an_unused_address_is_chosen_by_where_the_nodes_are(pair: Pair) -> None:
    provider, nodes = pair.cluster.provider, pair.cluster.nodes()
    last = provider.unused_address(nodes, ())
    pair.first.does("start", last)
    assert provider.unused_address(nodes, ()) not in (last, *(each.address for each in nodes))
    assert pair.first.says("look", last) == f"{last} free\n"


def test_between_zones_an_address_outside_of_the_vpc_is_chosen(spread: Pair) -> None:
    provider, nodes = spread.cluster.provider, spread.cluster.nodes()
    assert provider.unused_address(nodes, ()) == OUTSIDE
    spread.first.does("start", OUTSIDE)
    assert provider.unused_address(nodes, ()) == "10.255.255.2"
    everything = {
        f"{start}.{host}" for start in ("10.255.255", "172.31.255", "192.168.255") for host in range(256)
    }
    with pytest.raises(UsageError, match="must be an address here"):
        provider.unused_address(nodes, everything)


def test_nothing_of_a_released_address_is_left(spread: Pair) -> None:
    own, public = spread.first.address.rpartition(".")[0] + ".60", elastic(spread.lab)
    for ip in (own, public, OUTSIDE):
        assert spread.first.does("start", ip) == OK
    spread.cluster.provider.release_addresses({own, public, OUTSIDE}, spread.cluster.report)
    assert (spread.first.assigned, spread.lab.account.ec2.addresses[0].association_id) == ([], None)
    assert spread.cluster.report.warnings == []
    routes = [each for table in spread.lab.account.ec2.route_tables.values() for each in table.routes]
    assert OUTSIDE not in str([each.destination_cidr_block for each in routes])


def test_routes_end_with_the_machines(spread: Pair) -> None:
    from tests.builders import service

    spread.first.does("start", OUTSIDE)
    spread.cluster.spec = replace(spread.cluster.spec, services=(service("web", address=OUTSIDE),))
    spread.cluster.terminate()
    routes = [each for table in spread.lab.account.ec2.route_tables.values() for each in table.routes]
    assert OUTSIDE not in str([each.destination_cidr_block for each in routes])
