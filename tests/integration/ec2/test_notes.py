"""EC2 tells other homes of saved data while a cluster has no instances."""

import secrets
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile import flows
from fabfile.core.errors import UsageError
from fabfile.core.services.data import Folder, Removal
from fabfile.effects.store.store import Store
from fabfile.flows.data import removals as data_removals
from fabfile.library import Cluster as Library
from fabfile.library import read_cluster_file
from tests.builders import service
from tests.ec2lab.laboratory import Laboratory

from .tools import Cluster, Warnings, a_spec

FILES = service("files", on=1, failover=False, data="/srv/files")
SPEC = replace(a_spec(2), services=(FILES,))
SAVED = Removal(id="20260131T180000.0Z", service="files", folder=Folder(1, FILES.data), archive="bob@desk:/a")


def leave_note(report: Warnings) -> None:
    data_removals.leave_note(flows.session.unsaved(SPEC, report), SPEC.id, [SAVED])


def test_a_note_replaces_a_longer_one_and_is_deleted_without_a_trace(lab: Laboratory) -> None:
    provider = Cluster(lab, SPEC).provider
    groups = provider.api.find("describe_security_groups")
    provider.leave_note("web-shop-3f2a", "of another name")
    for text in (secrets.token_hex(500), "short"):
        provider.leave_note(SPEC.id, text)
        assert provider.notes() == {SPEC.id: text}

    provider.leave_note(SPEC.id, "")
    provider.leave_note("web-shop-3f2a", "")
    assert provider.api.find("describe_security_groups") == groups


def test_a_stale_home_launches_nothing(lab: Laboratory) -> None:
    leave_note(Warnings())
    Store(SPEC.name).save_spec(SPEC)
    Store(SPEC.name).update_state(attempts=1)
    with pytest.raises(UsageError, match="saved in bob@desk:/a"):
        Library(SPEC.name).up()
    assert lab.instances() == []


def test_an_empty_home_creates_no_second_cluster(lab: Laboratory, tmp_path: Path) -> None:
    leave_note(Warnings())
    path = tmp_path / "cluster.yaml"
    path.write_text("name: web\nprovider: ec2\nec2: {keypair: lab-key}\n")
    with pytest.raises(UsageError, match=f"{SPEC.id} is down"):
        Library(SPEC.name).apply(read_cluster_file(str(path)))
    assert (lab.instances(), Store(SPEC.name).exists) == ([], False)


def test_without_the_permission_to_tag_there_is_a_warning(lab: Laboratory) -> None:
    lab.forbid("ec2:CreateTags")
    leave_note(report := Warnings())
    [warning] = report.warnings
    assert "fab ec2.policy" in warning and "fab up web" in warning
