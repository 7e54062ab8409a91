"""Machines that end themselves, in the laboratory: their tags, and the program that looks at them."""

import os
import subprocess
import sys
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest

from fabfile.core.ec2.tags import TAG_ENDS
from fabfile.core.spec.ec2 import NEVER
from fabfile.effects.providers.ec2 import instances
from tests.ec2lab.laboratory import Laboratory
from tests.ec2lab.life import Timing
from tests.paths import ROOT

from .tools import MASTERLESS, Cluster, metadata_of

FINITE = replace(MASTERLESS, ec2=replace(MASTERLESS.ec2, ttl="8h"))
OVER = "2001-01-31T18:00Z"
SYSTEMCTL = '#!/bin/sh\necho "$*" >>"$0.calls"\n'


def ends(cluster: Cluster) -> list[str]:
    return [node.ends for node in cluster.nodes() if not node.gone]


def give_end(cluster: Cluster, end: str) -> None:
    ids = [instance.id for instance in cluster.lab.living()]
    instances.tag(cluster.provider.api, cluster.spec, ids, {TAG_ENDS: end})


def test_what_replaces_a_machine_ends_with_the_others(lab: Laboratory) -> None:
    cluster = Cluster(lab, FINITE)
    cluster.boot()
    (end,) = set(ends(cluster))
    assert end > f"{datetime.now(UTC):%Y-%m-%dT%H:%MZ}"
    give_end(cluster, "2035-01-31T18:00Z")
    lab.kill(lab.living()[0].id)
    cluster.boot()
    assert ends(cluster) == ["2035-01-31T18:00Z"] * 2


def test_a_lifetime_begins_anew_for_all_machines_at_once(lab: Laboratory) -> None:
    cluster = Cluster(lab, FINITE)
    cluster.boot()
    before = ends(cluster)
    lab.forget_calls()
    later = cluster.provider.restart_lifetime("9h")
    assert later and ends(cluster) == [later] * 2 > before
    assert lab.counts()["CreateTags"] == 1
    assert cluster.provider.restart_lifetime(NEVER) == NEVER
    assert ends(cluster) == [NEVER] * 2
    cluster.terminate()
    assert cluster.provider.restart_lifetime("9h") is None


def test_machines_without_a_lifetime_get_none_since_they_look_for_none(lab: Laboratory) -> None:
    cluster = Cluster(lab, MASTERLESS)
    cluster.boot()
    with pytest.raises(ValueError, match="node0, node1"):
        cluster.provider.restart_lifetime("9h")
    assert ends(cluster) == ["", ""]


def test_a_cluster_whose_time_is_over_is_not_booted_until_it_has_another(lab: Laboratory) -> None:
    cluster = Cluster(lab, FINITE)
    cluster.boot()
    give_end(cluster, OVER)
    (problem,) = cluster.provider.preflight()
    assert f"expired at {OVER}" in problem.text
    assert "fab up web --provider=ec2 --ttl=8h" in problem.text
    cluster.provider.restart_lifetime("8h")
    assert not cluster.provider.preflight()
    give_end(cluster, OVER)
    cluster.terminate()
    assert not cluster.provider.preflight(), "nothing is left that would end"


@pytest.mark.parametrize(
    ("end", "calls"), [(OVER, ["poweroff"]), ("2099-01-31T18:00Z", []), (NEVER, []), ("soon", [])]
)
def test_a_machine_is_powered_off_once_its_time_is_over(
    lab: Laboratory, tmp_path: Path, end: str, calls: list[str]
) -> None:
    cluster = Cluster(lab, FINITE)
    cluster.boot()
    give_end(cluster, end)
    done = look(lab, tmp_path)
    assert done.returncode == 0, done.stderr
    assert powered_off(tmp_path) == calls


def test_a_machine_that_cannot_read_its_end_stays_on_and_looks_again(lab: Laboratory, tmp_path: Path) -> None:
    cluster = Cluster(lab, MASTERLESS)
    cluster.boot()
    give_end(cluster, OVER)
    done = look(lab, tmp_path)
    assert done.returncode != 0 and "404" in done.stderr, "its tags are not shown to it"
    assert not powered_off(tmp_path)


def test_an_instance_with_a_lifetime_that_shuts_itself_down_is_terminated(lab: Laboratory) -> None:
    cluster = Cluster(lab, FINITE)
    cluster.boot()
    lab.timing = Timing(0.0, 0.0, 0.0)
    with lab.api.lock:
        lab.life.ended_itself(lab.account.ec2.get_instance(lab.living()[0].id))
    (gone,) = (node for node in cluster.nodes() if node.gone)
    assert "shut itself down" in gone.reason


def look(lab: Laboratory, folder: Path) -> "subprocess.CompletedProcess[str]":
    """Start the program as the first instance does, with a `systemctl` that notes how it was called."""
    (folder / "systemctl").write_text(SYSTEMCTL)
    (folder / "systemctl").chmod(0o755)
    with metadata_of(lab, lab.living()[0].address) as url:
        return subprocess.run(
            [sys.executable, "-I", str(ROOT / "data/programs/cloud-init/lifetime.py"), url],
            capture_output=True,
            text=True,
            check=False,
            env=os.environ | {"PATH": f"{folder}:{os.environ['PATH']}"},
        )


def powered_off(folder: Path) -> list[str]:
    path = folder / "systemctl.calls"
    return path.read_text().splitlines() if path.exists() else []
