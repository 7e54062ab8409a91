"""As a library: installed, in a fabfile of somebody else's, in another folder; and as others type-check
against it."""

import json
import os
import subprocess
import sys
import sysconfig
import tomllib
from pathlib import Path

import pytest

import fabfile
from tests.installed import install
from tests.paths import ROOT

FABFILE = '''
import sirikata_cluster
from invoke import Collection
from sirikata_cluster import Cluster, reporter, task


@task(help={"name": "the cluster's name"})
def deploy(c, name):
    """Ours, then theirs."""
    cluster = Cluster(name, report=reporter())
    print("deploying", cluster.spec().size)
    cluster.run("true")


@task
def size(c, name="demo"):
    print("its size is", Cluster(name).spec().size)


ns = Collection(deploy, size)
ns.add_collection(sirikata_cluster.ns, name="tool")
ns.configure({"sirikata_cluster": {"ec2": {"ami": "ami-0123456789abcdef0", "instance_type": "t3.large"}}})
'''


@pytest.fixture(scope="module")
def python(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A fresh environment that the package is installed in, on top of what it depends on."""
    venv = install(tmp_path_factory.mktemp("installed"), "--no-deps")
    site = next((venv / "lib").glob("python*/site-packages"))
    (site / "dependencies.pth").write_text(sysconfig.get_path("purelib") + "\n")
    return venv / "bin" / "python"


def run(python: Path, folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, "SIRIKATA_CLUSTER_HOME": str(folder / "home"), "COLUMNS": "120"}
    return subprocess.run(
        [python, *arguments], cwd=folder, env=environment, capture_output=True, text=True, timeout=60
    )


@pytest.fixture
def project(tmp_path: Path) -> Path:
    (tmp_path / "fabfile.py").write_text(FABFILE)
    return tmp_path


FAB = ("-m", "fabric")


def test_the_package_holds_every_module_and_file(python: Path) -> None:
    installed = next((python.parents[1] / "lib").glob("python*/site-packages")) / "sirikata_cluster"
    for of, into in (
        (ROOT / "fabfile", installed),
        (ROOT / "data", installed / "data"),
        (ROOT / "templates", installed / "templates"),
    ):
        for path in of.rglob("*"):
            if path.is_file() and "__pycache__" not in path.parts:
                copy = into / path.relative_to(of)
                assert copy.read_bytes() == path.read_bytes(), copy
                assert os.access(copy, os.X_OK) == os.access(path, os.X_OK), copy
    listed = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["setuptools"]["packages"]
    folders = {path.parent.relative_to(ROOT) for path in (ROOT / "fabfile").rglob("*.py")}
    named = {".".join(folder.parts).replace("fabfile", "sirikata_cluster", 1) for folder in folders}
    assert named == {name for name in listed if name.split(".")[1:2] not in (["data"], ["templates"])}


def test_the_version_of_the_package_is_the_one_in_its_sources(python: Path, project: Path) -> None:
    code = (
        "import sirikata_cluster; from importlib.metadata import version\n"
        "print(version('sirikata-cluster'), sirikata_cluster.__version__)"
    )
    assert run(python, project, "-c", code).stdout.split() == [fabfile.__version__] * 2
    assert f"## [{fabfile.__version__.removesuffix('.dev0')}] - " in (ROOT / "CHANGELOG.md").read_text()


def test_the_tasks_are_found_under_the_name_that_a_fabfile_gives_them(python: Path, project: Path) -> None:
    listed = run(python, project, *FAB, "--list")
    assert listed.returncode == 0, listed
    for name in ("deploy", "tool.up", "tool.cluster.nodes.put", "tool.service.add"):
        assert f"  {name} " in listed.stdout
    (project / "fabfile.py").write_text(
        "import sirikata_cluster\nfrom invoke import Collection\nns = Collection(sirikata_cluster)\n"
    )
    assert "  sirikata-cluster.up " in run(python, project, *FAB, "--list").stdout


def test_a_fabfile_chains_our_tasks_with_its_own(python: Path, project: Path) -> None:
    done = run(python, project, *FAB, "tool.local.create", "demo", "2", "size", "deploy", "demo")
    assert done.returncode == 1, done
    assert "demo: 2 nodes on local" in done.stdout
    assert "its size is 2\ndeploying 2" in done.stdout
    assert done.stderr.startswith("error: no node of 'demo' is running")
    done = run(python, project, *FAB, "deploy", "nope")
    assert (done.returncode, done.stdout) == (2, "")
    assert done.stderr.startswith("error: no cluster 'nope' (known: demo)")


def test_a_fabfile_overrides_configuration(python: Path, project: Path) -> None:
    done = run(
        python, project, *FAB, "tool.cluster.create", "web", "2", "own", "key", "--instance-type=t3.nano"
    )
    assert done.returncode == 0, done
    spec = json.loads((project / "home/clusters/web/spec.json").read_text())
    assert (spec["ec2"]["ami"], spec["ec2"]["instance_type"]) == ("ami-0123456789abcdef0", "t3.nano")


def test_what_is_installed_finds_its_templates_and_data(python: Path, project: Path) -> None:
    run(python, project, *FAB, "tool.local.create", "demo", "2")
    world = run(python, project, *FAB, "tool.sirikata.presets", "tool.ec2.policy")
    assert world.returncode == 0, world
    assert "ec2:RunInstances" in world.stdout
    code = (
        "from sirikata_cluster.core.templates import render, ROOT\nfrom sirikata_cluster.flows.puppet.master"
        " import data\nprint(ROOT.name, len(data()), any('pycache' in name for name in data()), (ROOT /"
        " 'templates').is_dir())"
    )
    paths = [*(ROOT / "data/puppet").rglob("*"), *(ROOT / "fabfile/node").rglob("*.py")]
    served = len([path for path in paths if path.is_file() and "__pycache__" not in path.parts])
    assert run(python, project, "-c", code).stdout == f"sirikata_cluster {served} False True\n"


@pytest.mark.parametrize("how", ["-m sirikata_cluster", "{}/sirikata-cluster"])
def test_the_command_runs_every_task_in_an_empty_folder(python: Path, tmp_path: Path, how: str) -> None:
    def command(*words: str) -> subprocess.CompletedProcess[str]:
        return run(python, tmp_path, *how.format(python.parent).split(), *words)

    assert command("-V").stdout.startswith(f"sirikata-cluster {fabfile.__version__}\n")
    listed = command("--list").stdout
    assert all(f"  {name} " in listed for name in fabfile.ns.task_names)
    done = command("--dry", "local.create", "demo", "2", "sirikata.presets")
    assert (done.returncode, done.stderr) == (0, ""), done
    done = command("cluster", "create", "web", "2", "own", "key", "--instance-type=t1.micro")
    assert done.stdout == "web: 2 nodes on ec2. Next: sirikata-cluster cluster.nodes.boot web\n", done
    done = command("up")
    assert (done.returncode, done.stderr) == (2, "error: up needs NAME: sirikata-cluster --help up\n")
    done = command("service.list", "nope")
    assert done.stderr.startswith(
        "error: no cluster 'nope' (known: web). Create it: sirikata-cluster up nope"
    )


def test_the_command_reads_the_settings_of_its_folder(python: Path, tmp_path: Path) -> None:
    (tmp_path / "fabric.yaml").write_text("sirikata_cluster: {ec2: {instance_type: t3.large}}")
    run(python, tmp_path, "-m", "sirikata_cluster", "cluster.create", "web", "2", "own", "key")
    spec = json.loads((tmp_path / "home/clusters/web/spec.json").read_text())
    assert spec["ec2"]["instance_type"] == "t3.large"
    (tmp_path / "fabric.yaml").write_text("{")
    done = run(python, tmp_path, "-m", "sirikata_cluster", "cluster.list")
    assert (done.returncode, done.stderr.count("\n")) == (2, 1), done
    assert done.stderr.startswith("error: ./fabric.yaml cannot be used: ")


def test_a_shell_completes_the_command(python: Path, tmp_path: Path) -> None:
    script = """
    PATH=$0:$PATH; . <(sirikata-cluster --print-completion-script bash)
    COMP_WORDS=(sirikata-cluster cluster.nodes.b) COMP_CWORD=1
    _complete_sirikata-cluster sirikata-cluster cluster.nodes.b; echo "${COMPREPLY[*]}"
    COMP_WORDS=(sirikata-cluster up demo --pup) COMP_CWORD=3
    _complete_sirikata-cluster sirikata-cluster --pup; echo "${COMPREPLY[*]}"
    """
    done = subprocess.run(
        ["bash", "-c", script, python.parent], cwd=tmp_path, capture_output=True, text=True, timeout=60
    )
    assert (done.stdout, done.stderr) == ("cluster.nodes.boot\n--puppet-master\n", "")


def test_one_line_makes_a_fabfile(python: Path, tmp_path: Path) -> None:
    (tmp_path / "fabfile.py").write_text("from sirikata_cluster import ns\n")
    done = run(python, tmp_path, *FAB, "cluster.show", "nope")
    assert done.stderr.startswith("error: no cluster 'nope' (known: none yet). Create it: fab up nope")


def mypy(folder: Path, *arguments: str) -> list[str]:
    """The files that a type checker finds something in, as often as it does."""
    command = [sys.executable, "-m", "mypy", *arguments]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120)
    assert done.returncode in (0, 1), done
    return [Path(line.split(":")[0]).name for line in done.stdout.splitlines() if "error:" in line]


def test_a_type_checker_takes_the_types_of_what_is_installed(python: Path, project: Path) -> None:
    (project / "typed.py").write_text("import sirikata_cluster\n")
    (project / "untyped.py").write_text("import fabric\n")
    # Whether a package has types is seen before it is read, which would take long.
    options = ("--strict", "--python-executable", str(python), "--follow-imports=skip")
    assert mypy(project, *options, "typed.py", "untyped.py") == ["untyped.py"]


def test_from_python_a_cluster_is_made_looked_at_and_forgotten(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    from fabfile import Cluster, Host, NotFound, UsageError, clusters

    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(tmp_path))
    demo = Cluster("demo")
    assert (demo.exists, clusters()) == (False, [])
    with pytest.raises(NotFound, match="no cluster 'demo'"):
        demo.spec()
    with pytest.raises(UsageError) as caught:
        Cluster("Demo").create(size=99, suite="potato")
    assert len(caught.value.problems) == 3
    with pytest.raises(UsageError, match="puppet_master cannot be 'localhost' in a cluster"):
        demo.create(provider="adhoc", hosts=["debian@db1"], puppet_master="localhost")
    assert demo.create(provider="adhoc", hosts=["debian@db1:23", Host(host="db2")]).size == 2
    assert demo.spec().adhoc.hosts[0] == Host(host="db1", user="debian", port=23)
    assert Cluster("web").create(provider="ec2").profile == "cloud"
    assert demo.exists
    assert [cluster.name for cluster in clusters()] == ["demo", "web"]
    with pytest.raises(UsageError, match="consists of 2 of your own hosts"):
        demo.up(size=3)
    assert capfd.readouterr() == ("", "")
