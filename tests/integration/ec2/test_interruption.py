"""The program that moves services off a spot instance, with the laboratory's metadata service."""

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.effects.waiting import wait_until
from tests.ec2lab.laboratory import Laboratory
from tests.node.launch import command

from .tools import MASTERLESS, Cluster, metadata_of

# What Pacemaker's program is called here: it notes how it was called, and fails the first time.
CRM_ATTRIBUTE = '#!/bin/sh\necho "$*" >>"$0.calls"\n[ "$(wc -l <"$0.calls")" -gt 1 ]\n'


class Instance:
    """The first instance of a cluster, on which the program runs."""

    def __init__(self, lab: Laboratory, folder: Path, *, spot: bool) -> None:
        spec = replace(MASTERLESS, ec2=replace(MASTERLESS.ec2, spot=spot))
        cluster = Cluster(lab, spec)
        cluster.boot()
        self.lab, self.folder, self.seen = lab, folder, lab.living()[0]
        (folder / "crm_attribute").write_text(CRM_ATTRIBUTE)
        (folder / "crm_attribute").chmod(0o755)

    @contextmanager
    def runs(self) -> "Iterator[subprocess.Popen[str]]":
        path = f"{self.folder}:{os.environ['PATH']}"
        with (
            metadata_of(self.lab, self.seen.address) as url,
            subprocess.Popen(
                [*command("ec2.interruption"), url],
                stdout=subprocess.PIPE,
                text=True,
                env=os.environ | {"PATH": path},
            ) as process,
        ):
            try:
                yield process
            finally:
                process.kill()

    def calls(self) -> list[str]:
        path = self.folder / "crm_attribute.calls"
        return path.read_text().splitlines() if path.exists() else []


def test_with_notice_the_node_goes_into_standby_until_its_next_boot(lab: Laboratory, tmp_path: Path) -> None:
    instance = Instance(lab, tmp_path, spot=True)
    lab.notice(instance.seen.id)
    with instance.runs() as process:
        assert wait_until(lambda: len(instance.calls()) == 2, timeout=20), "it succeeded, the second time"
        assert process.wait(20) == 0
        assert process.stdout
        said = process.stdout.read()
    assert "about to reclaim this instance (terminate at 20" in said
    assert "cannot be put into standby" in said
    assert instance.calls() == ["--name=standby --update=on --lifetime=reboot"] * 2


def test_without_notice_nothing_happens(lab: Laboratory, tmp_path: Path) -> None:
    instance = Instance(lab, tmp_path, spot=True)
    with instance.runs() as process, pytest.raises(subprocess.TimeoutExpired):
        process.wait(1)
    assert not instance.calls()


def test_on_an_instance_that_is_not_reclaimed_it_ends(lab: Laboratory, tmp_path: Path) -> None:
    with Instance(lab, tmp_path, spot=False).runs() as process:
        assert process.wait(20) == 0


def test_the_laboratory_reclaims_when_the_time_is_over(lab: Laboratory, tmp_path: Path) -> None:
    instance = Instance(lab, tmp_path, spot=True)
    lab.notice(instance.seen.id, seconds=0)
    assert lab.instances()[0].reason == "Server.SpotInstanceTermination"
