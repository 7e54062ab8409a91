"""A cluster that an earlier release runs is brought up to date while its services run on."""

import os
from pathlib import Path

import pytest

from tests.releases.record import is_in_history, unpack

from ..integration.checkout import NAME, Checkout
from ..integration.guestbook import Guestbook, ask
from ..integration.lab import FAB, Cluster, Home, call, machine

pytestmark = [
    pytest.mark.usefixtures("real_machines"),
    pytest.mark.skipif(os.geteuid() != 0, reason="sudo would not pass on which image to boot"),
]
# Each number on a line of its own: a second process would begin anew.
COUNT = "/bin/sh -c 'n=0; while :; do n=$((n+1)); echo $n; sleep 0.1; done'"
NEIGHBOUR = """\
  neighbour:
    command: /usr/bin/sleep infinity
    ready: tcp:8000
    after: [web]
"""


@pytest.mark.parametrize(
    "commit",
    ["7b5083f", "577fbf9", "92cf168", "53fac68b", "ab75f813", "0d76e6e5", "55fc269b", "af73e265", "f752bcfd"],
)
def test_an_upgrade_interrupts_no_service(home: Home, tmp_path: Path, commit: str) -> None:
    if not is_in_history(commit):
        pytest.skip(f"the history of this clone does not have {commit}")
    unpack(commit, tmp_path)
    # Told which image to boot, that release neither builds one nor removes what it takes for old.
    image = machine("image", "trixie", timeout=1800).out.splitlines()[-1]
    environment = {**home.env, "SIRIKATA_LOCAL_IMAGE": image}
    cluster = Cluster(home, "old")
    try:
        for command in (
            ["up", "old", "--size=2"],
            ["service.add", "old", "count", COUNT, "--log=/srv/count"],
        ):
            done = call([str(FAB), *command], cwd=tmp_path, env=environment)
            assert done.exit == 0, done
        node = cluster.machine(cluster.ok("service.status", "count").out.splitlines()[0].split()[-1])
        process = "systemctl show --property=MainPID,NRestarts sirikata-service-count"
        before = node.said(process)
        assert "2 of 2 nodes online" in cluster.ok("up").out
        assert node.said(process) == before
        assert node.said("awk '$1 != NR' /srv/count") == ""
        assert "no changes" in cluster.ok("up").err
    finally:
        home.fab("down", "old", "cluster.destroy", "old")


def test_what_92cf168_started_is_upgraded_without_a_restart_and_starts_again(
    home: Home, tmp_path: Path
) -> None:
    commit = "92cf168"
    if not is_in_history(commit):
        pytest.skip(f"the history of this clone does not have {commit}")
    old = tmp_path / "old"
    old.mkdir()
    unpack(commit, old)
    alice = Checkout(home, old / "docs/examples")
    alice.edit("name: guestbook", f"name: {NAME}")
    web = Guestbook(alice.cluster, alice.folder / "guestbook")
    # Its probe reaches the port of another service, and so proves nothing.
    alice.edit("  web:\n", NEIGHBOUR + "  web:\n")

    try:
        done = call([str(FAB), "up", f"--file={alice.file}"], cwd=old, env=home.env, timeout=3000)
        assert done.exit == 0, done
        assert ask(web.url, b"from the earlier release")
        before = web.processes()

        [restart] = [step for step in alice.steps() if step["effect"] or step["consent"]]
        assert (restart["action"].startswith("restart Patroni"), restart["consent"]) == (True, "")
        alice.up()
        assert web.processes() == before
        assert alice.steps() == []
        assert ask(web.url)["entries"] == ["from the earlier release"]
        alice.cluster.ok("cluster.status", "--check")

        restarted = alice.cluster.ok("service.restart", "neighbour")
        assert alice.cluster.runs_on("neighbour"), restarted
        assert "port 8000 belongs to the service web" in " ".join(alice.cluster.status()["warnings"])
    finally:
        home.fab("down", NAME, "--delete-data", "cluster.destroy", NAME)
