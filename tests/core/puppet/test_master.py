"""The files of a cluster on its Puppet master."""

import io
import shutil
import subprocess
import tarfile
from typing import Any

import pytest
import yaml

from fabfile.core.puppet import master as puppet
from fabfile.core.puppet.files import File, Layout, digest, pack
from fabfile.core.spec.fence import Fence
from fabfile.core.spec.host import AdhocOptions, Host
from fabfile.flows.puppet.master import modules

from .values import DATA, SECRETS, spec

TREE = {
    "environment/manifests/site.pp": b"",
    "modules/sirikata_cluster/manifests/init.pp": b"class",
    "master/x": b"",
}


def test_secrets_are_readable_by_the_server_only() -> None:
    files = {
        file.path: file for file in puppet.cluster_files(spec(), Layout(), SECRETS, "totem {\n}\n", TREE)
    }
    token = files["/etc/puppet/clusters/web-1/token"]
    key = files["/etc/puppet/clusters/web-1/files/authkey"]
    assert (token.content.decode().strip(), key.content) == (SECRETS.token, SECRETS.authkey)
    assert {(file.mode, file.group) for file in (token, key)} == {(0o640, "puppet")}
    holders = [file.path for file in files.values() if SECRETS.token.encode() in file.content]
    assert holders == [token.path]


def test_a_cluster_has_its_own_environment_and_module() -> None:
    paths = [file.path for file in puppet.cluster_files(spec(), Layout(), SECRETS, "", TREE)]
    assert "/etc/puppet/code/environments/web_1/manifests/site.pp" in paths
    assert "/etc/puppet/code/environments/web_1/modules/sirikata_cluster/manifests/init.pp" in paths
    assert not [path for path in paths if path.endswith("/x")]


def test_a_clusters_files_need_no_restart_and_an_own_masters_settings_do() -> None:
    assert not any(file.restart for file in puppet.cluster_files(spec(), Layout(), SECRETS, "", TREE))
    assert all(file.restart for file in puppet.own_files(spec()))


def test_secrets_do_not_show() -> None:
    assert SECRETS.token not in repr(SECRETS)


def test_hiera_data_name_types_only_when_there_are_some() -> None:
    assert yaml.safe_load(puppet.hiera_data(spec())) == {"sirikata_cluster::provider": "local"}
    data = yaml.safe_load(puppet.hiera_data(spec(types=("default", "redis", "cdn"))))
    assert data["sirikata_cluster::types"] == {"node1": "redis", "node2": "cdn"}


def test_hiera_data_name_the_packages_of_the_agents_that_fence_hosts() -> None:
    hosts = tuple(Host(host=name, fence=Fence(agent=f"fence_{name}")) for name in ("idrac", "ilo4", "own"))
    data = yaml.safe_load(puppet.hiera_data(spec(provider="adhoc", adhoc=AdhocOptions(hosts=hosts))))
    assert data["sirikata_cluster::fence_packages"] == {"fence-agents-ipmilan": ["ipmitool"]}


@pytest.mark.parametrize(
    ("changes", "fails_fast"),
    [
        ({"size": 2}, True),
        ({"size": 3}, False),
        ({"size": 2, "fencing": False}, False),
        ({"size": 2, "provider": "ec2"}, False),
        (
            {"size": 2, "provider": "adhoc", "adhoc": AdhocOptions(hosts=(Host(host="a"), Host(host="b")))},
            False,
        ),
    ],
    ids=["two", "three", "switched off", "no profile", "no devices"],
)
def test_only_of_two_nodes_that_are_fenced_one_reboots_without_its_pacemaker(
    changes: dict[str, Any], fails_fast: bool
) -> None:
    data = yaml.safe_load(puppet.hiera_data(spec(**changes)))
    assert data.get("sirikata_cluster::fail_fast", False) == fails_fast


def test_a_pack_holds_modes_and_groups_and_is_the_same_each_time() -> None:
    files = [File(path="/etc/x/token", content=b"t", mode=0o640, group="puppet", restart=True)]
    folders = ["/etc/x", "/etc/y"]
    packed = pack(files, folders)
    assert packed == pack(files, folders)
    with tarfile.open(fileobj=io.BytesIO(packed)) as tar:
        member = tar.getmember("root/etc/x/token")
        texts = {name: tar.extractfile(name).read().decode() for name in ("files", "folders", "restart")}  # type: ignore[union-attr]
    assert (member.mode, member.uname, member.gname) == (0o640, "root", "puppet")
    assert texts["files"] == texts["restart"] == "/etc/x/token\n"
    assert texts["folders"] == "/etc/x\n/etc/y\n"


@pytest.mark.skipif(not shutil.which("puppet-lint"), reason="needs puppet-lint")
def test_the_manifests_are_clean() -> None:
    manifests = sorted(map(str, DATA.rglob("*.pp")))
    done = subprocess.run(["puppet-lint", *manifests], cwd=DATA, capture_output=True, text=True, check=False)
    assert done.stdout == ""


def test_the_host_and_this_tool_name_the_module_by_the_same_digest() -> None:
    script = f"LC_ALL=C.UTF-8 HERE={DATA.parent}/local; . {DATA.parent}/local/layer.bash; layer_digest"
    printed = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=True).stdout
    assert printed == digest(modules())


def test_another_content_or_another_name_is_another_digest() -> None:
    assert (
        len({digest(files) for files in ({"a": b"1"}, {"a": b"2"}, {"b": b"1"}, {"a": b"1", "b": b""})}) == 4
    )
