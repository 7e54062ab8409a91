"""/etc/hosts of a host whose owner uses the names of the nodes for other machines."""

import subprocess

import pytest

from fabfile.core.adhoc.membership import release_program
from fabfile.node.hosts_file import repaired

BLOCK = "192.0.2.10 node0.demo node0\n192.0.2.11 node1.demo node1\n"
OURS = f"# sirikata-cluster begin\n{BLOCK}# sirikata-cluster end\n"
FILES = [
    "127.0.0.1 localhost\n",
    "127.0.1.1 node1 node1\n127.0.0.1 localhost\n",
    "127.0.0.1\tlocalhost Node1 # by the provider\n::1 localhost node1\n\n",
    "10.0.0.1 node1.example.org node1\n10.0.0.2 node2\n192.0.2.10 node0\n",
]


def addresses(hosts: str, name: str) -> set[str]:
    lines = [line.partition("#")[0].lower().split() for line in hosts.splitlines()]
    return {words[0] for words in lines if name in words[1:]}


@pytest.mark.parametrize("hosts", FILES)
def test_a_node_has_only_its_address_and_other_names_keep_theirs(hosts: str) -> None:
    result = repaired(hosts, BLOCK)
    assert addresses(result, "node0") == {"192.0.2.10"}
    assert addresses(result, "node1") == {"192.0.2.11"}
    for name in ("localhost", "node1.example.org", "node2"):
        assert addresses(result, name) == addresses(hosts, name)
    assert repaired(result, BLOCK) == result


@pytest.mark.parametrize("hosts", FILES)
def test_a_release_restores_the_file(hosts: str) -> None:
    program = release_program()
    start = program.index("sed -e '/^# sirikata-cluster begin/")
    sed = program[start : program.index(" /etc/hosts >", start)]
    restored = subprocess.run(
        ["sh", "-c", sed], input=repaired(hosts, BLOCK), capture_output=True, text=True, check=True
    )
    assert restored.stdout == hosts


def test_a_renaming_by_search_and_replace_is_undone_in_our_lines_only() -> None:
    renamed = repaired("127.0.1.1 node1\n", BLOCK).replace("node1", "web")
    assert repaired(renamed, BLOCK) == f"127.0.1.1 web\n{OURS}"


def test_a_name_returns_to_its_owner_when_that_node_has_left() -> None:
    hidden = repaired("127.0.1.1 node1\n", BLOCK)
    assert addresses(repaired(hidden, "192.0.2.10 node0\n"), "node1") == {"127.0.1.1"}


def test_lines_below_ours_stay_there() -> None:
    hosts = f"127.0.0.1 localhost\n{OURS}192.0.2.7 later\n"
    assert repaired(hosts.removesuffix("\n"), BLOCK) == hosts
