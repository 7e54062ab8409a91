"""The listener on the host and the agent on the nodes, which fence local machines, against each other."""

import fcntl
import importlib.util
import os
import shutil
import socket
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.paths import DATA, ROOT

from .rig import CLUSTER, HERE, Rig, soon

GOLDEN = ROOT / "tests/core/corosync/golden"


@pytest.fixture
def rig(tmp_path: Path) -> Iterator[Rig]:
    rig = Rig(tmp_path)
    rig.lay_out()
    rig.start()
    yield rig
    rig.end()


def test_off_succeeds_once_the_machine_is_off_and_is_logged(rig: Rig) -> None:
    assert rig.agent("status", "node1").exit == 0
    assert rig.agent("off", "node1").exit == 0
    assert rig.agent("status", "node1").exit == 2
    assert rig.log().split("\t", 1)[1] == f"{HERE}\toff\tnode1\toff\n"


def test_a_reboot_succeeds_once_the_machine_is_off(rig: Rig) -> None:
    assert rig.agent("reboot", "node1").exit == 0
    assert rig.calls() == ["reboot node1"]


def test_on_returns_the_power(rig: Rig) -> None:
    rig.set_power("node1", False)
    assert rig.agent("on", "node1").exit == 0
    assert rig.agent("status", "node1").exit == 0


def test_the_target_may_be_a_plug_or_a_nodename(rig: Rig) -> None:
    assert rig.agent("status", plug="node1").exit == 0
    assert rig.agent("status", nodename="node1").exit == 0


def test_the_monitor_and_the_list_succeed_while_the_listener_lives(rig: Rig) -> None:
    assert rig.agent("monitor").exit == 0
    assert rig.agent("list").out.split() == sorted([HERE, "node1", "node2"])
    rig.end()
    refused = rig.agent("monitor", timeout="1")
    assert refused.exit == 1
    assert "does not answer" in refused.err


def test_a_removed_machine_counts_as_off(rig: Rig) -> None:
    (rig.home / "removed.node9").touch()
    rig.group("node9").mkdir()
    assert rig.agent("off", "node9").exit == 0


@pytest.mark.parametrize(
    ("options", "why"),
    [
        ({"key": "ff" * 16}, "the signature is wrong"),
        ({"cluster": "other-1234"}, f"is that of {CLUSTER}, not of other-1234"),
        ({"port": "node7"}, "no node node7"),
        ({"port": "puppet"}, "no node puppet"),
    ],
    ids=["secret", "cluster", "name", "master"],
)
def test_what_is_not_the_clusters_own_is_refused_and_logged(
    rig: Rig, options: dict[str, str], why: str
) -> None:
    refused = rig.agent("off", **{"port": "node1", **options})
    assert refused.exit == 1
    assert why in refused.err
    assert rig.calls() == []
    assert why in rig.log()


def test_the_agent_itself_refuses_a_path_as_the_name_of_a_machine(rig: Rig) -> None:
    refused = rig.agent("off", port="../node1")
    assert refused.exit == 1
    assert "not the name of a machine" in refused.err
    assert (rig.calls(), rig.log()) == ([], "")


def test_the_request_of_one_machine_in_the_name_of_another_is_refused(rig: Rig) -> None:
    connection = rig.connect("127.0.0.2")
    connection.send(connection.request("node2", "off", HERE))
    assert connection.answer() == "refused the request of node2 comes from the address of node1"
    assert "comes from the address of node1" in rig.log()


def test_a_node_whose_host_was_renamed_asks_by_its_name_in_the_cluster(rig: Rig) -> None:
    rig.add("node0", "127.0.0.1")  # which the agent connects from
    shutil.rmtree(rig.folder / "clusters" / CLUSTER / HERE)
    assert f"the request of {HERE} comes from the address of node0" in rig.agent("off", "node1").err
    corosync = rig.folder / "bin" / "corosync-cmapctl"
    corosync.parent.mkdir()
    said = (GOLDEN / "3.1.9-online" / "cmapctl").read_text()
    corosync.write_text(f'#!/bin/sh\n[ "$*" = nodelist. ] && cat <<END\n{said}\nEND\n')
    corosync.chmod(0o755)
    assert rig.agent("off", "node1").exit == 0


def test_a_stranger_is_not_talked_to(rig: Rig) -> None:
    with socket.create_connection(("127.0.0.1", rig.port), 60, source_address=("127.0.0.99", 0)) as stranger:
        assert stranger.recv(100) == b""
    soon(lambda: "127.0.0.99\t-\t-\trefused" in rig.log(), "it is logged")


def test_a_request_that_is_sent_again_is_refused_and_logged(rig: Rig) -> None:
    first = rig.connect("127.0.0.2")
    line = first.request("node1", "off", "node2")
    first.send(line)
    assert first.answer() == "off"
    again = rig.connect("127.0.0.2")
    again.send(line)
    assert "was sent before" in again.answer()
    assert rig.calls() == ["off node2"]
    assert "was sent before" in rig.log()


@pytest.mark.parametrize("line", ["off node1\n", "\n", "x " * 512, "é é é é é é\n"])
def test_what_is_not_a_request_is_refused(rig: Rig, line: str) -> None:
    connection = rig.connect()
    connection.send(line)
    assert connection.answer().startswith("refused")
    assert rig.calls() == []


@pytest.mark.parametrize("answer", ["", "off\n", "MARK off \n", "MARK on", "x" * 100000 + "\n"])
def test_an_answer_that_is_not_signed_for_this_request_is_a_failure(rig: Rig, answer: str) -> None:
    """Each with the signature of the listener's answer to an earlier request."""
    earlier = rig.connect()
    earlier.send(earlier.request(HERE, "off", "node1"))
    mark = earlier.signed_answer()[0]
    with socket.create_server(("127.0.0.1", 0)) as server:

        def serve() -> None:
            connection, _ = server.accept()
            with connection:
                connection.sendall(f"sirikata-fencing {earlier.nonce}\n".encode())
                connection.recv(1000)
                connection.sendall(answer.replace("MARK", mark).encode())

        thread = threading.Thread(target=serve)
        thread.start()
        address = f"127.0.0.1:{server.getsockname()[1]}"
        done = rig.agent("off", "node1", address=address)
        thread.join()
    assert done.exit == 1
    assert done.err.startswith("fence_sirikata_local: ")
    assert done.err.count("\n") == 1


def test_what_the_host_cannot_do_is_a_failure_in_its_words(rig: Rig) -> None:
    (rig.folder / "broken").touch()
    failed = rig.agent("off", "node1")
    assert (failed.exit, "its lock is held" in failed.err) == (1, True)
    assert rig.agent("status", "node1").exit == 1
    assert "failed: machine: its lock is held" in rig.log()


def test_of_two_that_fence_each_other_one_survives(rig: Rig) -> None:
    pair = {"node1": rig.connect("127.0.0.2"), "node2": rig.connect("127.0.0.3")}

    def shoot(asker: str, target: str) -> str:
        pair[asker].send(pair[asker].request(asker, "reboot", target))
        return pair[asker].answer()

    with ThreadPoolExecutor() as pool:
        answers = sorted(pool.map(shoot, ("node1", "node2"), ("node2", "node1")))
    assert answers[0] == "off"
    assert answers[1].startswith("refused")
    assert len(rig.calls()) == 1


def test_a_machine_that_was_cut_and_booted_since_it_asked_is_not_obeyed(rig: Rig) -> None:
    connection = rig.connect("127.0.0.2")
    rig.set_power("node1", False)
    rig.set_power("node1", True)
    connection.send(connection.request("node1", "off", "node2"))
    assert connection.answer().startswith("refused node1 was cut")


def test_a_request_whose_agent_hung_up_is_not_carried_out(rig: Rig) -> None:
    first, second = rig.connect("127.0.0.2"), rig.connect("127.0.0.2")
    (rig.folder / "hold").touch()
    first.send(first.request("node1", "off", "node2"))
    soon((rig.folder / "begun").exists, "the first is carried out")
    second.send(second.request("node1", "off", HERE))
    second.socket.shutdown(socket.SHUT_WR)
    (rig.folder / "hold").unlink()
    assert first.answer() == "off"
    soon(lambda: "hung up, before its turn" in rig.log(), "it is logged")
    assert rig.calls() == ["off node2"]


def test_connections_that_stay_silent_keep_no_other_machine_waiting(rig: Rig) -> None:
    silent = [rig.connect("127.0.0.2") for _ in range(8)]
    with socket.create_connection(("127.0.0.1", rig.port), 60, source_address=("127.0.0.2", 0)) as ninth:
        assert ninth.recv(100) == b""
    assert rig.agent("off", "node1").exit == 0
    assert [connection.answer().partition(" ")[0] for connection in silent] == ["refused"] * 8


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a port of root's")
def test_connections_of_other_accounts_do_not_keep_the_agent_of_their_machine_waiting(rig: Rig) -> None:
    silent = [rig.connect() for _ in range(8)]
    assert rig.agent("off", "node1").exit == 0
    assert [connection.answer().partition(" ")[0] for connection in silent] == ["refused"] * 8


def test_the_listener_ends_with_the_last_machine(rig: Rig) -> None:
    for name in (HERE, "node1", "puppet"):
        rig.set_power(name, False)
    assert rig.agent("monitor").exit == 0
    rig.set_power("node2", False)
    soon(rig.ended, "it ended")
    assert not rig.lives()


def test_the_listener_does_not_end_while_a_machine_is_being_started(rig: Rig) -> None:
    with (rig.folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        for name in (HERE, "node1", "node2", "puppet"):
            rig.set_power(name, False)
        with pytest.raises(AssertionError):
            soon(rig.ended, "it ended", within=2)
        rig.set_power("node1", True)
    assert rig.lives()


def test_the_log_does_not_grow_without_bound(tmp_path: Path) -> None:
    spec = importlib.util.spec_from_file_location("power", DATA / "local" / "power.py")
    assert spec and spec.loader
    power = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(power)
    log = power.Log(tmp_path / "log")
    for _ in range(250):
        log.write("x" * 10_000)
    assert sum(path.stat().st_size for path in tmp_path.iterdir()) < 2_100_000


@pytest.mark.parametrize(
    ("options", "why"),
    [
        ({"address": "nowhere"}, "must be HOST:PORT"),
        ({"cluster": ""}, "'cluster' is missing"),
        ({"key": "12"}, "cannot read the cluster's secret"),
        ({"key": "word"}, "cannot read the cluster's secret"),
        ({"timeout": "soon"}, "must be seconds"),
        ({"port": ""}, "'nodename' is missing"),
    ],
)
def test_the_agent_names_the_option_that_is_wrong(rig: Rig, options: dict[str, str], why: str) -> None:
    done = rig.agent("off", **{"port": "node1", **options})
    assert done.exit == 1
    assert why in done.err


def test_the_agents_meta_data_declares_its_options_and_actions(rig: Rig) -> None:
    root = ElementTree.fromstring(rig.agent("metadata").out)
    assert {p.get("name") for p in root.iter("parameter")} >= {"action", "address", "cluster", "port"}
    assert {a.get("name") for a in root.iter("action")} >= {"on", "off", "reboot", "status", "monitor"}
    assert rig.agent("validate-all").exit == 0
    assert rig.agent("explode").exit == 1
