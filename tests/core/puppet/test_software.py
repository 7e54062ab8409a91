"""The user's software as Hiera data, and the names and paths that are refused."""

from dataclasses import replace

import pytest

from fabfile.core.puppet import software
from fabfile.core.spec.software import KeptEntry, KeptFile, Need, Software, problems
from fabfile.node.shared.contract import SERVED_ARCHIVES
from tests.builders import spec

CONF = KeptFile(
    path="/etc/app/a.conf",
    source="/home/a.conf",
    sudo=True,
    type="web",
    entries=(KeptEntry(path="/etc/app/a.conf", kind="file", mode=0o640, content="abc"),),
)
WANTED = Software(
    needs=(Need("package", "jq"), Need("package", "nginx", "web"), Need("user", "app")), files=(CONF,)
)
CLUSTER = spec(types=("default", "web"), software=WANTED)


def test_a_node_gets_what_is_for_all_nodes_and_for_its_type() -> None:
    nodes = software.by_node(CLUSTER)
    assert [nodes[name]["packages"] for name in nodes] == [["jq"], ["jq", "nginx"], ["jq"]]
    assert (nodes["node0"]["users"], nodes["node0"]["files"]) == (["app"], {})
    assert nodes["node1"]["files"] == {
        CONF.path: {"ensure": "file", "mode": "0640", "owner": "root", "source": f"{SERVED_ARCHIVES}abc"}
    }


def test_the_digest_changes_with_the_software_and_not_with_the_size() -> None:
    assert software.digest(spec()) == ""
    assert software.digest(replace(CLUSTER, size=5)) == software.digest(CLUSTER)
    assert software.digest(replace(CLUSTER, software=replace(WANTED, files=()))) != software.digest(CLUSTER)


@pytest.mark.parametrize(
    ("wanted", "problem"),
    [
        (Software(needs=(Need("package", "corosync-"),)), "not the name of a Debian package"),
        (Software(needs=(Need("package", "a'; reboot"),)), "not the name of a Debian package"),
        (Software(needs=(Need("user", "-o"),)), "not the name of a user"),
        (Software(needs=(Need("class", "Motd"),)), "not the name of a Puppet class"),
        (Software(files=(CONF, KeptFile(path="/etc/app", source="/app"))), "would be kept twice"),
        (Software(files=(replace(CONF, entries=CONF.entries * 501),)), "the limit is 500"),
    ],
)
def test_what_puppet_could_not_apply_is_refused(wanted: Software, problem: str) -> None:
    [found] = problems(wanted)
    assert problem in found
