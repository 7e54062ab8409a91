"""How ad-hoc hosts are fenced: their devices, and the secrets on this machine."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.errors import Problem
from fabfile.core.result import Result
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.fence import Fence, fence_of
from fabfile.core.spec.host import AdhocOptions, Host
from fabfile.core.spec.node import Node
from fabfile.effects.providers.adhoc.fencing import definition_problems, device, fencing_of
from tests.builders import node, nodes, spec

IPMI = {"agent": "fence_ipmilan", "ip": "10.0.0.5", "username": "admin", "password-file": "secrets/db1"}
WHERE = "/etc/sirikata-cluster/fencing/node1"
GOLDEN = Path(__file__).parents[3] / "core/fencing/golden"


def fenced(secret: Path, **parameters: str) -> Host:
    given = {"ip": "10.0.0.5", **parameters}
    fence = Fence(agent="fence_ipmilan", parameters=given, files={"password_file": str(secret)})
    return Host(host="db0", fence=fence)


def of(*hosts: Host) -> ClusterSpec:
    return spec(provider="adhoc", size=len(hosts), adhoc=AdhocOptions(hosts=hosts))


@pytest.fixture
def secret(tmp_path: Path) -> Path:
    path = tmp_path / "db0"
    path.write_text("hunter2\n")
    path.chmod(0o600)
    return path


def test_an_agent_of_ipmi_gets_the_path_of_the_password_in_place_of_it() -> None:
    found = device("node1", fence_of(IPMI))
    assert (found.id, found.targets) == ("fencing.node1", {"node1": ""})
    assert found.parameters["password"] == f"{WHERE}.password-file"
    assert found.parameters["ipmitool_path"] == "/usr/lib/sirikata-cluster/ipmitool"


def test_an_agent_of_snmp_gets_the_paths_of_its_secrets_in_place_of_them() -> None:
    secrets = {"community-file": "c", "password-file": "a", "snmp-priv-passwd-file": "x"}
    found = device("node1", fence_of({"agent": "fence_apc_snmp", "plug": "7", **secrets})).parameters
    assert found["community"] == f"{WHERE}.community-file"
    assert found["password"] == f"{WHERE}.password-file"
    assert found["snmp_priv_passwd"] == f"{WHERE}.snmp-priv-passwd-file"
    assert found["snmpget_path"] == "/usr/lib/sirikata-cluster/snmpget"


@pytest.mark.parametrize(
    ("key", "parameter", "value"),
    [
        ("password-file", "password_script", f"/bin/cat {WHERE}.password-file"),
        ("passwd-file", "password_script", f"/bin/cat {WHERE}.passwd-file"),
        ("snmp-priv-passwd-file", "snmp_priv_passwd_script", f"/bin/cat {WHERE}.snmp-priv-passwd-file"),
        ("identity-file", "identity_file", f"{WHERE}.identity-file"),
        ("kubeconfig-file", "kubeconfig", f"{WHERE}.kubeconfig-file"),
    ],
)
def test_other_agents_get_a_secret_by_their_own_way(key: str, parameter: str, value: str) -> None:
    found = device("node1", fence_of({"agent": "fence_virsh", "ip": "kvm1", "plug": "vm-1", key: "secret"}))
    assert found.targets == {"node1": "vm-1"}
    assert found.parameters == {"ip": "kvm1", parameter: value}


def test_a_secret_is_read_when_it_is_needed_and_shown_nowhere(secret: Path) -> None:
    found = fencing_of(of(fenced(secret)))
    assert found.files == {"/etc/sirikata-cluster/fencing/node0.password-file": b"hunter2\n"}
    assert [device.id for device in found.devices] == ["fencing.node0"] and not found.problems
    assert "hunter2" not in repr(found) + repr(found.devices)


def test_hosts_that_cannot_be_fenced_are_named_each_with_its_remedy(secret: Path) -> None:
    secret.chmod(0o644)
    found = fencing_of(of(fenced(secret), Host(host="db1"), Host(host="db2")))
    assert (found.devices, found.files) == ((), {})
    assert found.problems == (
        f"node0 (db0) cannot be fenced: {secret} contains a secret, but has mode 0644: chmod 600 {secret}",
        "there is no fence device for node1 (db1), node2 (db2). If you have one, add 'fence:' to its"
        " host in the cluster file, or: fab adhoc.fence demo --file=FILE up demo",
    )


@pytest.mark.parametrize(
    ("content", "text"),
    [
        (None, "is not a file: write the secret to this file, with mode 0600"),
        (" \n", "must contain a secret of 1 to"),
    ],
)
def test_a_file_without_a_secret_is_a_problem(secret: Path, content: str | None, text: str) -> None:
    secret.write_text(content) if content else secret.unlink()
    (problem,) = fencing_of(of(fenced(secret))).problems
    assert text in problem


class Printing:
    """A connection to hosts, of which those have the agent that print its meta-data."""

    def __init__(self, *having: str) -> None:
        self.having = having

    def sudo(self, node: Node, script: str, **options: Any) -> Result:
        xml = (GOLDEN / "fence_ipmilan.trixie.xml").read_text()
        has = node.name in self.having
        return Result(exit=0, out=f"agent fence_ipmilan\n{xml}" if has else "missing fence_ipmilan\n", err="")


def defined(found: ClusterSpec, at: Sequence[Node], *having: str) -> list[Problem]:
    return definition_problems(Printing(*having), found, at)  # type: ignore[arg-type]


def test_a_device_is_checked_where_one_of_the_hosts_has_its_agent(secret: Path) -> None:
    found = of(fenced(secret, usrname="admin"), Host(host="db1"), Host(host="db2"))
    assert defined(found, nodes()) == []
    (problem,) = defined(found, nodes(), "node1", "node2")
    assert (problem.subject, problem.field) == ("db0", "fence/usrname")
    assert "Did you mean 'username'?" in problem.text


def test_secrets_are_checked_before_any_host_is_changed(secret: Path) -> None:
    secret.chmod(0o604)
    (problem,) = defined(of(fenced(secret)), [node()])
    assert (problem.subject, problem.field) == ("db0", "fence/password_file")
