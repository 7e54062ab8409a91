"""The record that machines keep of a home."""

from dataclasses import replace

import pytest

from fabfile.core.spec.cluster import ClusterSpec, new_spec
from fabfile.core.spec.fence import Fence
from fabfile.core.spec.host import AdhocOptions, Host
from fabfile.core.team import record
from fabfile.core.team.record import Record

FILES = {"spec.json": b"{}", "secrets/authkey": bytes(range(256))}


def test_a_record_is_read_as_it_was_written() -> None:
    written = Record(revision=7, author="alice@laptop", files=FILES)
    assert record.decode(7, record.encode(written).decode()) == written


@pytest.mark.parametrize("path", ["../x", "secrets/../../x", "/etc/passwd", "secrets/..", "replica.json"])
def test_a_record_with_a_path_outside_of_the_shared_files_is_damaged(path: str) -> None:
    text = record.encode(Record(revision=1, author="", files={**FILES, path: b""})).decode()
    assert record.decode(1, text) is None


def test_a_record_that_was_cut_off_is_damaged() -> None:
    text = record.encode(Record(revision=1, author="", files=FILES)).decode()
    assert {record.decode(1, text[:length]) for length in range(0, len(text) - 8, 7)} == {None}


def test_the_login_key_of_machines_in_a_cloud_stays_in_its_home() -> None:
    assert not record.is_shared("secrets/ssh_key", "ec2")
    assert record.is_shared("secrets/ssh_key.pub", "ec2")


def test_a_record_cannot_name_files_of_this_computer() -> None:
    def with_hosts(*hosts: Host) -> ClusterSpec:
        return replace(new_spec("demo", "adhoc", size=len(hosts)), adhoc=AdhocOptions(hosts=hosts))

    def fenced(name: str, folder: str) -> Host:
        fence = Fence(agent="fence_ipmilan", files={"password_file": f"{folder}/{name}"})
        return Host(host=name, key=f"{folder}/id", fence=fence)

    shared = with_hosts(fenced("a", "/theirs"), fenced("b", "/theirs"))
    hosts = record.with_own_paths(shared, with_hosts(fenced("a", "/mine")), "/home").adhoc.hosts
    assert [host.key for host in hosts] == ["/mine/id", "/mine/id"]
    paths = [host.fence.files["password_file"] for host in hosts if host.fence]
    assert paths == ["/mine/a", "/home/node1-password_file"]
