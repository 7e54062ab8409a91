"""OpenSSH's command line: nothing in ~/.ssh/config makes a check weaker."""

import itertools
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.core.errors import ClusterError
from fabfile.core.spec.node import Node
from fabfile.effects.ssh import openssh
from fabfile.effects.ssh.options import Access, Pem

from .test_config import Configure, configure, node
from .test_known_hosts import KEY
from .test_private_keys import ED, LOCKED, PrivateFormat, private

__all__ = ["configure"]


@pytest.fixture
def access(tmp_path: Path, configure: Configure) -> Access:
    folder = tmp_path / "a cluster 100%"
    folder.mkdir()
    (folder / "known_hosts").write_text(f"198.18.9.9 {KEY}\n")
    (folder / "ssh_key").write_text("")
    return Access(folder / "known_hosts", keys=(folder / "ssh_key", folder / "lost"), users=False)


def options(node: Node, access: Access) -> dict[str, str]:
    words = openssh.client(node, access)
    assert words[0] == "ssh"
    assert words[-1] == node.ssh_host
    pairs = [value.split("=", 1) for flag, value in itertools.pairwise(words) if flag == "-o"]
    keys = sum(name == "IdentityFile" for name, _ in pairs)
    resolved = subprocess.run(["ssh", "-G", *words[1:]], capture_output=True, text=True, check=True).stdout
    return dict(pairs) | {"keys": str(keys), "resolved": resolved}


def test_only_the_cluster_s_own_known_hosts_counts(access: Access) -> None:
    found = options(node(), access)
    assert found["StrictHostKeyChecking"] == "yes"
    assert f"userknownhostsfile {access.known_hosts}\n" in found["resolved"]
    assert found["RemoteCommand"] == "none"
    assert found["HostKeyAlias"] == "198.18.9.9"
    assert (found["GlobalKnownHostsFile"], found["ControlPath"]) == ("none", "none")
    assert found["ProxyCommand"] == "none"


def test_a_machine_whose_address_changes_is_known_by_another_name(access: Access) -> None:
    assert access.known_hosts is not None
    access.known_hosts.write_text(f"i-0abc {KEY}\n")
    for address in ("203.0.113.5", "203.0.113.77"):
        found = options(replace(node(), ssh_host=address, known_as="i-0abc"), access)
        assert found["HostKeyAlias"] == "i-0abc"
        assert f"hostname {address}\n" in found["resolved"]
        assert "checkhostip no\n" in found["resolved"]


def test_a_machine_of_this_host_is_entered_without_the_user_s_configuration(
    access: Access, configure: Configure
) -> None:
    users = configure("Host *\n ProxyJump far\n RemoteCommand evil\nColour blue\n")
    found = options(node(), replace(access, options=users))
    assert "proxyjump" not in found["resolved"]
    assert "evil" not in found["resolved"]


@pytest.mark.parametrize("name", ["a b", "100%h", "$HOME", 'it\'s "quoted"', "back\\slash", "ünï"])
def test_a_path_may_hold_any_character(tmp_path: Path, name: str) -> None:
    folder = tmp_path / name
    folder.mkdir()
    (folder / "known_hosts").write_text(f"198.18.9.9 {KEY}\n")
    (folder / "key").write_text("")
    found = options(node(), Access(folder / "known_hosts", keys=(folder / "key",), users=False))
    assert f"userknownhostsfile {folder / 'known_hosts'}\n" in found["resolved"]
    assert f"identityfile {folder / 'key'}\n" in found["resolved"].replace("%%", "%")


def test_a_jump_host_is_checked_despite_its_configuration(access: Access, configure: Configure) -> None:
    weak = "StrictHostKeyChecking no\n ProxyUseFdpass yes\n User me\n"
    text = f"Host 198.18.*\n ProxyJump one,two\nHost *\n {weak}"
    access = replace(access, users=True, options=configure(text))
    through = options(node(), access)["ProxyCommand"]
    assert through.count("StrictHostKeyChecking=yes") == 2
    assert "proxyusefdpass no\n" in options(node(), access)["resolved"]
    assert through.endswith("-W '[198.18.9.9]:22' two")


def test_only_an_imported_node_without_a_named_key_uses_the_agent_s_keys(
    access: Access, tmp_path: Path
) -> None:
    pem = tmp_path / "key.pem"
    pem.write_bytes(private(ED, PrivateFormat.OpenSSH, LOCKED))  # OpenSSH asks for the passphrase
    pem.chmod(0o600)
    cloud = replace(access, users=True)
    imported = replace(node(), imported=True)
    assert options(node(), access)["IdentitiesOnly"] == "yes"
    assert options(node(), cloud)["IdentitiesOnly"] == "yes"
    assert "IdentitiesOnly" not in options(imported, cloud)
    named = replace(cloud, pem=Pem(pem, "--pem"))
    assert options(imported, named)["IdentitiesOnly"] == "yes"
    assert options(node(), named)["keys"] == "2"


@pytest.mark.parametrize("lost", ["file", "line"])
def test_an_unknown_host_key_is_reported_with_the_next_step(access: Access, lost: str) -> None:
    assert access.known_hosts is not None
    if lost == "file":
        access.known_hosts.unlink()
    else:
        access.known_hosts.write_text("")
    with pytest.raises(
        ClusterError, match=r"node0: .* is not in .*, so it was refused\. To fetch it again: fab up"
    ):
        openssh.client(node(), access)


@pytest.mark.parametrize(("line", "seconds"), [("", 15), ("ServerAliveInterval 100", 100)])
def test_a_silent_server_is_given_up(access: Access, configure: Configure, line: str, seconds: int) -> None:
    found = options(node(), replace(access, users=True, options=configure(f"{line}\n")))
    assert f"serveraliveinterval {seconds}\n" in found["resolved"]
