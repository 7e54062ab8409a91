"""A cluster's files: what is remembered, and what happens when it cannot be read or written."""

import errno
import hashlib
import os
import pwd
import stat
import sys
from dataclasses import replace
from pathlib import Path
from typing import get_type_hints

import pytest

from fabfile.core.errors import NotFound, StoreError, UsageError
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.ec2 import Ec2Options
from fabfile.core.spec.service import Service
from fabfile.effects.store import files, traces
from fabfile.effects.store.home import HOME_VARIABLE, log_path, names, own
from fabfile.effects.store.store import ClusterState, StateChanges, Store

REAL_HOME = pwd.getpwuid(os.getuid()).pw_dir
CONTENT = b"archive"
SHA256 = hashlib.sha256(CONTENT).hexdigest()
SPEC = ClusterSpec(
    name="demo", uid="3f2a", size=3, services=(Service(id="web", command="/bin/true", env=(("A", "b"),)),)
)


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path / "home"))
    return tmp_path / "home"


def test_a_specification_is_read_as_it_was_saved() -> None:
    Store("demo").save_spec(SPEC)
    assert Store("demo").spec() == SPEC
    assert names() == ["demo"]


def test_an_unknown_cluster_is_reported_with_the_known_ones() -> None:
    Store("demo").save_spec(SPEC)
    with pytest.raises(NotFound, match=r"no cluster 'web' \(known: demo\)"):
        Store("web").spec()


def test_a_name_that_leads_out_of_the_folder_is_refused() -> None:
    with pytest.raises(UsageError):
        Store("../demo")


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        ("", "damaged"),
        ('{"format": 1, "na', "damaged"),
        ("[]", "damaged"),
        ("null", "damaged"),
        ('{"format": 1, "name": "demo", "uid": "../x", "size": 3}', "'../x'"),
        ('{"format": 1, "name": "demo", "uid": "3f2a", "size": true}', "size"),
        (
            (
                '{"format": 1, "name": "demo", "uid": "3f2a", "size": 3, "services": [{"id": "a", "command":'
                ' "/b"}, {"id": "a", "command": "c", "on": 9}]}'
            ),
            "service a: is defined 2 times.*; service a: command must start with.*; service a: no node 9",
        ),
        ('{"format": 99}', "newer"),
        ('{"format": 1, "name": "demo", "size": 3}', "uid"),
        ('{"format": 1, "name": "demo", "uid": "3f2a", "size": "many"}', "size"),
        ('{"format": 1, "name": "demo", "uid": "3f2a", "size": 99}', "1 to 32"),
        ('{"format": 1, "name": "demo", "uid": "3f2a", "size": 3, "sise": 3}', "sise"),
    ],
)
def test_an_unusable_file_is_reported_with_the_reason(home: Path, content: str, reason: str) -> None:
    Store("demo").save_spec(SPEC)
    (home / "clusters/demo/spec.json").write_text(content)
    with pytest.raises(StoreError, match=reason) as caught:
        Store("demo").spec()
    assert "spec.json" in str(caught.value)


def test_a_specification_with_another_name_is_refused(home: Path) -> None:
    Store("demo").save_spec(SPEC)
    path = home / "clusters/demo/spec.json"
    path.write_text(path.read_text().replace('"name": "demo"', '"name": "other"'))
    with pytest.raises(StoreError, match="other"):
        Store("demo").spec()


UNREADABLE = [
    replace(SPEC, name="other"),
    replace(SPEC, size=99),
    replace(SPEC, provider="ec2", ec2=Ec2Options(region="us-east-1a")),
    replace(SPEC, services=(Service("web", "/bin/true", env={"X": "\udce9"}),)),
    replace(SPEC, services=(Service("web", "/bin/true", monitor=0),)),
]


@pytest.mark.parametrize("wrong", UNREADABLE)
def test_what_could_not_be_read_again_is_not_saved(home: Path, wrong: ClusterSpec) -> None:
    with pytest.raises(UsageError):
        Store("demo").save_spec(wrong)
    assert not Store("demo").exists
    Store("demo").save_spec(SPEC)
    with pytest.raises(UsageError):
        Store("demo").save_spec(wrong)
    assert Store("demo").spec() == SPEC


def test_secrets_are_readable_by_their_owner_only(home: Path) -> None:
    Store("demo").save_secret("authkey", b"\0" * 256)
    path = home / "clusters/demo/secrets/authkey"
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert stat.S_IMODE(path.parent.stat().st_mode) == 0o700
    assert Store("demo").secret("authkey") == b"\0" * 256


def test_changes_of_the_state_are_typed_as_its_fields() -> None:
    fields = {name: kind for name, kind in get_type_hints(ClusterState).items() if not name.startswith("_")}
    assert get_type_hints(StateChanges) == fields


def test_the_state_keeps_what_is_not_changed() -> None:
    Store("demo").update_state(attempts=2)
    assert Store("demo").update_state(config_version=7) == ClusterState(attempts=2, config_version=7)
    Store("demo").forget_runtime()
    assert Store("demo").state().config_version == 7


def test_a_removed_cluster_is_gone(home: Path) -> None:
    Store("demo").save_spec(SPEC)
    Store("demo").save_secret("token", b"x")
    Store("demo").remove()
    assert names() == []
    assert not (home / "clusters/demo").exists()


def test_secrets_without_a_specification_are_orphaned() -> None:
    Store("demo").save_secret("token", b"x")
    assert Store("demo").orphaned
    Store("demo").save_spec(SPEC)
    assert not Store("demo").orphaned


@pytest.fixture
def source(tmp_path: Path) -> Path:
    path = tmp_path / "source"
    path.write_bytes(CONTENT)
    return path


def test_an_archive_is_found_by_its_checksum(source: Path) -> None:
    store = Store("demo")
    assert (store.archive(SHA256), store.archive("")) == (None, None)
    kept = store.keep_archive(source, SHA256)
    assert store.archive(SHA256) == kept
    assert kept.read_bytes() == CONTENT


def test_a_source_that_changed_is_not_kept(source: Path) -> None:
    store = Store("demo")
    with pytest.raises(StoreError, match="changed while it was read"):
        store.keep_archive(source, "0" * 64)
    assert list((store.folder / "archives").iterdir()) == []


def test_only_the_named_archives_survive_pruning(source: Path) -> None:
    store = Store("demo")
    kept = store.keep_archive(source, SHA256)
    (kept.parent / ".left-by-a-killed-process").touch()
    store.prune_archives([SHA256])
    assert list(kept.parent.iterdir()) == [kept]
    store.prune_archives([])
    assert store.archive(SHA256) is None


def test_a_cluster_that_was_destroyed_is_known_until_it_is_created_again() -> None:
    store = Store("demo")
    assert store.destroyed == ""
    store.save_spec(SPEC)
    store.destroy("demo-3f2a")
    assert (store.destroyed, Store("dem").destroyed) == ("demo-3f2a", "")
    store.save_spec(SPEC)
    store.remove()
    assert store.destroyed == "", "its files were lost: nobody destroyed it"


def test_the_last_traces_of_many_are_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(traces, "_MOST", 2)
    for name in ("a", "b", "c", "b"):
        traces.leave("cluster", name, f"{name}-0000")
    assert [traces.find("cluster", name) for name in ("a", "b", "c")] == ["", "b-0000", "c-0000"]


def test_damaged_traces_keep_nothing_from_being_destroyed(home: Path) -> None:
    home.mkdir()
    (home / "removed.json").write_text("{")
    Store("demo").save_spec(SPEC)
    Store("demo").destroy("demo-3f2a")
    assert Store("demo").destroyed == "demo-3f2a"


@pytest.mark.parametrize(
    ("system", "variables", "data", "state"),
    [
        ("linux", {"HOME": "/home/a"}, "/home/a/.local/share", "/home/a/.local/state"),
        ("linux", {"HOME": "/home/a", "XDG_DATA_HOME": "/data"}, "/data", "/home/a/.local/state"),
        ("linux", {"HOME": "/home/a", "XDG_STATE_HOME": "/state"}, "/home/a/.local/share", "/state"),
        (
            "linux",
            {"HOME": "/home/a", "XDG_DATA_HOME": "data"},
            "/home/a/.local/share",
            "/home/a/.local/state",
        ),
        ("linux", {"HOME": ""}, f"{REAL_HOME}/.local/share", f"{REAL_HOME}/.local/state"),
        ("linux", {}, f"{REAL_HOME}/.local/share", f"{REAL_HOME}/.local/state"),
        ("darwin", {"HOME": "/Users/a"}, *["/Users/a/Library/Application Support"] * 2),
        (
            "darwin",
            {"HOME": "/Users/a", "XDG_DATA_HOME": "/data"},
            "/data",
            "/Users/a/Library/Application Support",
        ),
    ],
)
def test_files_are_in_the_folders_of_the_user(
    monkeypatch: pytest.MonkeyPatch, system: str, variables: dict[str, str], data: str, state: str
) -> None:
    for name in ("HOME", "XDG_DATA_HOME", "XDG_STATE_HOME", "SIRIKATA_CLUSTER_HOME"):
        monkeypatch.delenv(name, raising=False)
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setattr(sys, "platform", system)
    assert (own(), log_path()) == (Path(data, "sirikata-cluster"), Path(state, "sirikata-cluster/log"))


def test_a_new_file_and_each_new_folder_above_it_are_for_their_owner_only(tmp_path: Path) -> None:
    before = os.umask(0o002)
    try:
        path = files.replace(tmp_path / "home" / "folder" / "file", b"new")
    finally:
        os.umask(before)
    assert path.read_bytes() == b"new"
    modes = [stat.S_IMODE(each.stat().st_mode) for each in (path, path.parent, path.parent.parent)]
    assert modes == [0o600, 0o700, 0o700]


@pytest.mark.parametrize(
    ("number", "said"),
    [
        (errno.ENOSPC, "no space is left in {folder}. Free some"),
        (errno.EDQUOT, "no space is left in {folder}. Free some"),
        (errno.EROFS, "cannot write {folder}/file: Read-only file system"),
        (errno.EACCES, "cannot write {folder}/file: Permission denied"),
    ],
)
def test_what_cannot_be_written_names_its_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, number: int, said: str
) -> None:
    def refuse(_: int) -> None:
        raise OSError(number, os.strerror(number))

    files.replace(tmp_path / "file", b"old")
    monkeypatch.setattr(os, "fsync", refuse)
    with pytest.raises(StoreError) as caught:
        files.replace(tmp_path / "file", b"new")
    assert said.format(folder=tmp_path) in str(caught.value)
    assert [(path.name, path.read_bytes()) for path in tmp_path.iterdir()] == [("file", b"old")]


def test_a_crash_while_saving_keeps_the_old_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def crash(*_: object) -> None:
        raise KeyboardInterrupt

    files.replace(tmp_path / "file", b"old")
    monkeypatch.setattr(os, "replace", crash)
    with pytest.raises(KeyboardInterrupt):
        files.replace(tmp_path / "file", b"new")
    assert [(path.name, path.read_bytes()) for path in tmp_path.iterdir()] == [("file", b"old")]
