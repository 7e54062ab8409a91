"""What a node stages, refuses and prunes."""

import hashlib
import tarfile
from pathlib import Path

import pytest

from fabfile.node import ocf
from fabfile.node.releases import archives, sirikata, sync, tree
from fabfile.node.service import validation
from fabfile.node.service.parameters import Service
from fabfile.node.shared.releases import layout
from fabfile.node.software import packages


@pytest.fixture(autouse=True)
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for name in ("ROOT", "SECRETS", "SIRIKATA", "LOCK"):
        monkeypatch.setattr(layout, name, str(tmp_path / name))
    monkeypatch.setattr(archives, "flush", lambda path: None)  # it would wait for all files of this host
    return tmp_path


def test_only_what_neither_the_manifest_nor_pacemaker_names_is_pruned(root: Path) -> None:
    for name in ("releases/web/kept", "releases/web/running", "releases/web/old", "releases/gone/older"):
        (root / "ROOT" / name).mkdir(parents=True)
        (root / "ROOT" / f"{name}.ready").touch()
    for name in ("needed", "unneeded", "half.new"):
        (root / "ROOT/archives" / name).mkdir(parents=True)
    (root / "SECRETS").mkdir()
    for name in ("web.1", "web.2", "web.3"):
        (root / "SECRETS" / name).touch()

    manifest = {"kept_releases": ["web/kept"], "kept_archives": ["needed"], "secrets": {"web.3": {}}}
    sync.prune(manifest, '<nvpair name="release" value="running"/><nvpair name="secrets_version" value="2"/>')
    assert archives.names_in(f"{root}/ROOT/releases") == ["web"]
    assert archives.names_in(f"{root}/ROOT/releases/web") == [
        "kept",
        "kept.ready",
        "running",
        "running.ready",
    ]
    assert archives.names_in(f"{root}/ROOT/archives") == ["needed"]
    assert archives.names_in(f"{root}/SECRETS") == ["web.2", "web.3"]


@pytest.mark.parametrize(
    ("present", "build", "space"), [(set(), "", 220), ({"base"}, "", 20), ({"base", "change"}, "make", 105)]
)
def test_a_release_needs_space_for_its_missing_archives_and_its_build(
    present: set[str], build: str, space: int
) -> None:
    release = {"archives": {"base": 100, "change": 10}, "bytes": 105, "build": build}
    assert tree.needed_space(release, present) - tree.RESERVE == space


@pytest.mark.parametrize("parameter", ["release", "secrets_version"])
def test_a_node_that_missed_a_change_leaves_the_start_to_others_and_fetches_it(
    parameter: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    commands = []
    monkeypatch.setattr(validation, "run", lambda *words, **_: commands.append(words))
    monkeypatch.setenv("OCF_RESKEY_command", "/bin/true")
    monkeypatch.setenv(f"OCF_RESKEY_{parameter}", "new")
    with pytest.raises(ocf.Failed) as raised:
        validation.validate(Service("web"))
    assert raised.value.code == ocf.ERR_INSTALLED
    assert commands == [("systemctl", "start", "--no-block", layout.UNIT)]


def test_sirikata_switches_only_to_a_verified_archive_and_keeps_two_versions(root: Path) -> None:
    checksums = []
    for version in "123":
        (root / "program").write_text(version)
        with tarfile.open(root / version, "w:bz2") as tar:
            tar.add(root / "program", "bin/space")
        checksums.append(hashlib.sha256((root / version).read_bytes()).hexdigest())
        sirikata.install(f"file://{root}/{version}", checksums[-1], checksums[-2:][0])
    with pytest.raises(archives.Rejected, match="checksum"):
        sirikata.install(f"file://{root}/1", "0" * 64, checksums[-1])

    assert (root / "SIRIKATA/current/bin/space").read_text() == "3"
    assert archives.names_in(f"{root}/SIRIKATA/versions") == sorted(checksums[1:])
    assert (root / "SIRIKATA/uses").read_text().split()[1::2] == checksums


def test_a_simulated_removal_names_everything_that_would_change() -> None:
    simulation = (
        "Reading package lists...\nRemv pacemaker [3.0]\nRemv python3:amd64 [3.13]\nInst other (1 Debian)\n"
    )
    assert packages.removed_with(simulation) == {"pacemaker", "python3", "other"}


def test_the_reason_of_a_failure_has_no_secrets(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (root / "SECRETS").mkdir()
    (root / "SECRETS/web.1").write_text(
        '{"KEY": "line one\\nline two", "DATABASE_URL": "postgresql://db:hunter2@a/db"}'
    )
    monkeypatch.setenv("OCF_RESKEY_secrets_version", "1")
    assert Service("web").masked("bad line one | line two, password hunter2") == "bad ... | ..., password ..."


def test_packages_that_a_database_or_the_proxy_runs_from_are_in_use(monkeypatch: pytest.MonkeyPatch) -> None:
    dropped = {"jq", "haproxy", "locales", "postgresql-client-17", "postgresql-17-postgis-3"}
    monkeypatch.setattr("os.path.isdir", lambda folder: folder.endswith("/etcd"))
    assert packages.in_use(dropped) == {"locales", "postgresql-client-17"}
    monkeypatch.setattr("os.path.isdir", lambda folder: folder.endswith("/proxy"))
    assert packages.in_use(dropped) == {"haproxy"}
