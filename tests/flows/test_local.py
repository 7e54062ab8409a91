"""This host: whether it can run machines, and the machines on it."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from fabfile.core.errors import NotFound, Preflight, UsageError
from fabfile.core.report import Silent
from fabfile.core.result import Result
from fabfile.effects.providers.local import provider
from fabfile.flows import local
from tests.paths import ROOT

FAB = Path(sys.executable).with_name("fab")


class Host:
    """A host with one cluster: what `machine` prints there, and what is removed."""

    def __init__(self) -> None:
        self.printed = {"clusters": "demo-3f2a\t0\t2\n"}
        self.removed: list[str] = []

    def machine(self, verb: str, *words: str, **options: object) -> Result:
        self.removed += words if verb == "purge" else ()
        return Result(0, self.printed.get(verb, ""), "")


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Host:
    found = Host()
    monkeypatch.setattr(provider, "require", lambda: None)
    monkeypatch.setattr(provider, "_machine", found.machine)
    return found


@pytest.mark.usefixtures("host")
def test_only_releases_that_nodes_can_have_are_built() -> None:
    with pytest.raises(UsageError, match="trixie, bookworm"):
        local.image("potato", Silent())


def test_a_cluster_is_purged_by_its_id_as_it_is_listed(host: Host) -> None:
    with pytest.raises(NotFound, match="known: demo-3f2a"):
        local.purge("demo")
    local.purge("demo-3f2a")
    assert host.removed == ["demo-3f2a"]


@pytest.mark.parametrize(
    ("verb", "row", "loss"),
    [
        ("databases", "shop", "all replicas of the database shop"),
        ("data", "/srv/files", "services in /srv/files"),
    ],
)
def test_data_is_purged_only_on_request(host: Host, verb: str, row: str, loss: str) -> None:
    host.printed[verb] = f"{row}\n"
    with pytest.raises(UsageError, match=loss):
        local.purge("demo-3f2a")
    assert host.removed == []
    local.purge("demo-3f2a", delete_data=True)
    assert host.removed == ["demo-3f2a"]


def test_the_packages_of_outbound_access_are_named_with_their_command(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(provider.host, "root_problems", list)
    monkeypatch.setattr(provider, "_unsupported", list)
    host.printed["check"] = "package\tslirp4netns\twhy\n"
    assert provider.problems(outbound=True) == [
        "packages are not installed: slirp4netns. To install them: fab local.prepare --outbound"
    ]


def unprivileged(home: Path, *words: str) -> subprocess.CompletedProcess[str]:
    """Run `fab` as root of an ordinary container, which may not administer the system."""
    return subprocess.run(
        ["setpriv", "--bounding-set=-sys_admin", "--inh-caps=-sys_admin", FAB, *words],
        cwd=ROOT,
        env={**os.environ, "SIRIKATA_CLUSTER_HOME": str(home)},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to do without its privileges")
def test_an_ordinary_container_is_told_what_works_and_stays_as_it_is(tmp_path: Path) -> None:
    for words in (["up", "demo"], ["local.prepare"]):
        done = unprivileged(tmp_path, *words)
        said = done.stderr.splitlines()[-1]
        assert (done.returncode, done.stdout, list(tmp_path.iterdir())) == (2, "", [])
        assert said.startswith("error: this container may not create namespaces, so it cannot run machines. ")
        assert "docker run -it --privileged -v /var/lib/sirikata-cluster " in said
        assert "fab up NAME --provider=ec2" in said and "fab adhoc.create NAME --host=HOST" in said
    done = unprivileged(tmp_path, "--dry", "local.prepare", "up", "demo")
    assert (done.returncode, done.stderr.count("error")) == (0, 0), done
    assert "  this host: this container may not create namespaces" in done.stdout
    assert "  node2: boot a machine of Debian trixie on this host" in done.stdout


@pytest.mark.parametrize(("system", "name"), [("darwin", "macOS"), ("linux", "")])
def test_a_system_without_apt_is_told_what_works(
    monkeypatch: pytest.MonkeyPatch, system: str, name: str
) -> None:
    monkeypatch.setattr(sys, "platform", system)
    monkeypatch.setattr(provider.shutil, "which", lambda program: None)
    for act in (local.clusters, lambda: local.prepare(Silent()), lambda: local.image("trixie", Silent())):
        with pytest.raises(Preflight, match=f"this is {name}.*need Debian.*docker run.*--provider=ec2"):
            act()


# What `machine check` prints: what apt-get can install, and what it cannot.
PACKAGE = "package\tmmdebstrap\tmmdebstrap builds the image of a machine\n"
KERNEL = "kernel\tveth\tcannot create a pair of virtual links: load their module with 'modprobe veth'\n"


@pytest.mark.parametrize(
    ("looks", "calls", "said"),
    [
        ([""], "check", "no packages were missing"),
        ([PACKAGE, ""], "check prepare check", "installed mmdebstrap"),
        ([PACKAGE + KERNEL], "check", "veth: cannot create"),
        ([PACKAGE, KERNEL], "check prepare check", "veth: cannot create"),
    ],
    ids=["ready", "a package is missing", "more than packages", "found out with the package"],
)
def test_packages_are_installed_only_where_they_are_all_that_is_missing(
    monkeypatch: pytest.MonkeyPatch, looks: list[str], calls: str, said: str
) -> None:
    called = []

    def machine(verb: str, *_: str, **__: object) -> Result:
        called.append(verb)
        return Result(0, looks.pop(0) if verb == "check" else "", "")

    monkeypatch.setattr(provider, "_machine", machine)
    monkeypatch.setattr(provider.host, "root_problems", list)
    try:
        done = local.prepare(Silent())
    except Preflight as error:
        done = str(error)
    assert (" ".join(called), done.startswith(said)) == (calls, True), done


def test_the_progress_of_an_image_is_shown_as_it_comes() -> None:
    """Some versions of awk wait for more input than a whole build prints."""
    script = "HERE=$0; source $0/image.bash; image_progress"
    lines = "0 upgraded, 2 newly installed, 0 to remove.\nUnpacking bash (5.2) ...\nUnpacking sed (4.9) ...\n"
    command = ["bash", "-c", script, ROOT / "data/local"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdin and process.stdout
        process.stdin.write(lines)
        process.stdin.flush()
        assert process.stdout.readline() == "progress\t5\tunpacking bash\n"
        assert process.stdout.readline() == "progress\t7\tunpacking sed\n"
        process.stdin.close()
