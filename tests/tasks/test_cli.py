"""What the user sees for wrong use: every problem, a next step, exit code 2, nothing done."""

import json
import os
import subprocess
from pathlib import Path

import pytest
from invoke import Context

import fabfile
from fabfile.tasks import local

from .conftest import FAB, ROOT, Fab


def fresh(*arguments: str, folder: Path = ROOT) -> subprocess.CompletedProcess[str]:
    """`fab` as a process of its own, as a user types it."""
    return subprocess.run([FAB, *arguments], cwd=folder, capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["local.create", "Demo_1", "99"], ["'Demo_1'", "1 to 32"]),
        (["local.create", "demo", "three"], ["SIZE must be an integer, got 'three'"]),
        (
            ["up", "Demo", "--size=0", "--suite=potato", "--profile=x"],
            ["'Demo'", "--size must be a number of nodes from 1 to 32, got 0", "'potato'", "'x'"],
        ),
        (["up", "demo", "--provider=gce"], ["'gce'", "local, ec2, adhoc"]),
        (["up", "demo", "--puppet-master=a b"], ["--puppet-master must be a host name or", "'a b'"]),
        (["up", "demo", "--sirikata-url=ftp//x"], ["'ftp//x'", "--sirikata-url needs --sirikata-sha256"]),
        (["cluster.show", "nope"], ["no cluster 'nope'", "fab up nope"]),
        (["cluster.show", "../etc"], ["'../etc'"]),
        (["cluster.status", "nope", "--json"], ["no cluster 'nope'"]),
        (["cluster.destroy", "nope"], ["no cluster 'nope'"]),
        (["cluster.nodes.boot", "nope"], ["no cluster 'nope'"]),
        (["down", "nope"], ["no cluster 'nope'"]),
        (["service.status", "nope", "x"], ["no cluster 'nope'"]),
        (["service.add", "nope", "x", "/bin/true", "--env=A"], ["--env expects KEY=VALUE, got 'A'"]),
        (["service.add", "nope", "x", "/bin/true", "--monitor=soon"], ["'soon'"]),
        (["service.add", "nope", "x", "/bin/true", "--on=first"], ["'first'"]),
        (["service.move", "nope", "x", "one"], ["no cluster 'nope'"]),
        (["local.image", "--suite=potato"], ["'potato'", "trixie, bookworm"]),
        (["cluster.create", "web", "2", "a host", "key"], ["'a host'"]),
    ],
    ids=lambda value: " ".join(value)[:60] if isinstance(value, list) else "",
)
def test_wrong_use_is_explained(fab: Fab, tmp_path: Path, arguments: list[str], said: list[str]) -> None:
    done = fab(*arguments)
    assert done.returncode == 2, done
    for words in said:
        assert words in done.stderr
    assert "Traceback" not in done.stderr
    assert done.stdout == ""
    assert not list((tmp_path / "home").glob("clusters/*"))


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("up", "up needs NAME: fab --help up"),
        ("service.add demo", "service.add needs ID and COMMAND: fab --help service.add"),
        ("up demo --size", "--size needs a value: fab --help up"),
        ("up demo --sizes=3", "up has no option --sizes (did you mean --size?): fab --help up"),
        ("up --sizes=3 demo", "up has no option --sizes (did you mean --size?): fab --help up"),
        ("--lst", "fab has no option --lst (did you mean --list?): fab --help"),
        (
            "cluster.states demo",
            "there is no task 'cluster.states' (did you mean cluster.status?): fab --list",
        ),
        ("--help=bogus", "there is no task 'bogus': fab --list"),
        ("--list=bogus", "there is no group of tasks 'bogus': fab --list"),
        (
            "service.add demo web sleep 5",
            "there is no task '5', and service.add takes no more arguments (quote values with spaces): "
            "fab --list",
        ),
    ],
)
def test_a_command_line_that_cannot_be_parsed_is_explained(line: str, said: str) -> None:
    done = fresh(*line.split())
    assert (done.returncode, done.stdout, done.stderr) == (2, "", f"error: {said}\n")


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (
            ["up", "Demo", "--size=x", "--provider=gce", "--region=eu-central-1", "--profile=y"],
            [
                "--size must be an integer, got 'x'",
                "'Demo'",
                "--provider must be one of local, ec2, adhoc, got 'gce'",
                "--profile must be one of lan, cloud, got 'y'",
                "--region applies to machines on EC2",
            ],
        ),
        (
            ["cluster.create", "Web", "x", "a host", "key", "--address=mine"],
            [
                "SIZE must be an integer, got 'x'",
                "'Web'",
                "PUPPET_MASTER must be a host name or an IP address",
                "--address expects one of auto, public, private, got 'mine'",
            ],
        ),
        (
            ["local.create", "Demo", "x", "--suite=potato"],
            ["SIZE must be an integer, got 'x'", "'Demo'", "'potato'"],
        ),
        (
            [
                "service.add",
                "demo",
                "-x",
                "bin/true",
                "--monitor=a",
                "--start-timeout=b",
                "--stop-timeout=c",
                "--on=d",
                "--no-failover",
                "--env=A",
                "--env=B=1",
                "--env=B=1",
                "--after=web",
            ],
            [
                "--monitor must be an integer, got 'a'",
                "--start-timeout must be an integer, got 'b'",
                "--stop-timeout must be an integer, got 'c'",
                "--on must be the index of a node, 'any' or capability:WORD",
                "--env expects KEY=VALUE, got 'A'",
                "-x: ID must be",
                "-x: COMMAND must start with",
                "-x: --env sets B 2 times",
                "-x: --after names 'web', which is not a service",
            ],
        ),
        (
            ["service.add", "nope", "x", "/bin/true", "--monitor=a", "--on=d"],
            ["--monitor must be an integer, got 'a'", "--on must be the index", "no cluster 'nope'"],
        ),
        (
            ["sirikata.redis", "demo", "--number=x", "--on=first", "--port=0"],
            ["--number must be an integer, got 'x'", "--on must be", "--port must be"],
        ),
        (
            ["cluster.status", "demo", "--wait=x", "--watch"],
            ["--wait must be an integer, got 'x'", "--watch and --wait cannot be combined"],
        ),
        (["sirikata.world", "demo", "--spaces=x", "--hosts=y"], ["--spaces must be", "--hosts must be"]),
    ],
    ids=lambda value: value[0] if isinstance(value, list) else "",
)
def test_every_problem_of_a_command_is_shown_once(fab: Fab, arguments: list[str], said: list[str]) -> None:
    fab("local.create", "demo", "2")
    done = fab(*arguments)
    assert (done.returncode, done.stdout, "Traceback" in done.stderr) == (2, "", False), done
    lines = done.stderr.splitlines()
    assert [sum(words in line for line in lines) for words in said] == [1] * len(said), done.stderr
    assert len(lines) == len(said), done.stderr


@pytest.mark.parametrize("create", ["cluster.create web 1 own k --provider=local", "up web"])
def test_an_option_that_cannot_take_effect_is_refused(fab: Fab, create: str) -> None:
    ec2 = "--region=eu-central-1"
    if create.startswith("cluster"):
        ec2 += " --spot --instance-type=t3.small --max-price=0.1 --ami=ami-01234567 --subnet=subnet-01234567"
        ec2 += " --address=public --group=g --pem=key"
    for option in ec2.split():
        done = fab(*create.split(), option)
        assert (done.returncode, done.stdout) == (2, "")
        assert f"error: {option.partition('=')[0]} applies to machines on EC2" in done.stderr
    done = fab(*create.split(), f"--sirikata-sha256={'0' * 64}")
    assert (done.returncode, "--sirikata-url" in done.stderr) == (2, True)
    everything = fab(*create.split(), *ec2.split(), f"--sirikata-sha256={'0' * 64}")
    assert everything.stderr.count("to machines on EC2") == len(ec2.split())


def test_defaults_of_ec2_do_not_concern_other_clusters(fab: Fab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("INSTANCE_TYPE", "t3.small")
    assert fab("cluster.create", "web", "1", "own", "k", "--provider=local").returncode == 0


def test_a_cluster_that_is_not_ready_is_shown_with_what_is_missing(fab: Fab) -> None:
    fab("local.create", "demo", "2")
    done = fab("cluster.status", "demo", "--wait=0", "--json")
    assert (done.returncode, '"size": 2' in done.stdout) == (1, True), done
    said = "demo is not ready: there is no quorum; there is no coordinator; 2 of 2 nodes do not exist. "
    assert said in done.stderr and "fab up demo" in done.stderr
    assert fab("cluster.status", "demo").returncode == 0, "without --wait it only shows"


def test_a_variable_that_is_given_twice_is_refused(fab: Fab) -> None:
    fab("local.create", "demo", "2")
    done = fab("service.add", "demo", "web", "/bin/true", "--env=A=1", "--env=B=1", "--env=A=2")
    assert (done.returncode, done.stderr) == (
        2,
        "error: web: --env sets A 2 times: keep one of them\n",
    )


def test_the_list_of_clusters_is_empty_at_first(fab: Fab) -> None:
    done = fab("cluster.list")
    assert (done.returncode, done.stderr) == (0, "")
    assert "fab up demo" in done.stdout
    assert fab("cluster.list", "--json").stdout == "[]\n"


def test_a_cluster_that_cannot_be_read_makes_the_list_partial(fab: Fab, tmp_path: Path) -> None:
    broken = tmp_path / "home" / "clusters" / "web" / "spec.json"
    broken.parent.mkdir(parents=True)
    broken.write_text("{")
    alone = fab("cluster.list")
    assert (alone.returncode, "?/?" in alone.stdout) == (1, True)
    assert fab("cluster.create", "demo", "1", "own", "k", "--provider=local").returncode == 0
    assert fab("cluster.list", "--json").returncode == 3


def test_a_cluster_is_created_once(fab: Fab) -> None:
    assert fab("local.create", "demo", "3").returncode == 0
    shown = fab("cluster.show", "demo", "--json").stdout
    again = fab("local.create", "demo", "3")
    assert again.returncode == 0
    assert "exists already: nothing to do" in again.stderr
    other = fab("local.create", "demo", "2", "--suite=bookworm")
    assert other.returncode == 2
    assert "exists, with SIZE 3, not 2; --suite 'trixie', not 'bookworm'. To use it as it is" in other.stderr
    assert fab("cluster.show", "demo", "--json").stdout == shown


def test_an_existing_cluster_is_not_brought_up_as_another(fab: Fab) -> None:
    fab("local.create", "demo", "3")
    done = fab("up", "demo", "--size=5", "--suite=bookworm", "--puppet-master=db.example.edu")
    assert done.returncode == 2
    assert "suite 'trixie', not 'bookworm'" in done.stderr
    assert "puppet-master '', not 'db.example.edu'" in done.stderr
    assert json.loads(fab("cluster.show", "demo", "--json").stdout)["spec"]["size"] == 3


def test_a_cluster_is_shown_with_the_id_that_a_colleague_needs_to_adopt_it(fab: Fab) -> None:
    fab("local.create", "demo", "3")
    uid = json.loads(fab("cluster.show", "demo", "--json").stdout)["spec"]["uid"]
    rows = [row.split() for row in fab("cluster.show", "demo").stdout.splitlines()]
    assert ["id", f"demo-{uid}"] in rows


def test_a_pipeline_stops_at_the_first_failure(fab: Fab) -> None:
    done = fab("local.create", "demo", "3", "cluster.show", "nope", "local.create", "other", "3")
    assert done.returncode == 2
    assert "demo: 3 nodes" in done.stdout
    assert "other" not in fab("cluster.list").stdout


def test_an_ad_hoc_cluster_is_made_of_the_names_of_its_hosts(fab: Fab) -> None:
    done = fab("cluster.create", "web", "2", "puppet.example.edu", "key", "--provider=adhoc")
    assert done.returncode == 2
    assert "fab adhoc.create NAME --host=" in done.stderr
    done = fab("adhoc.create", "web", "--host=a@db1", "--host=db2:2222", "--puppet-master=puppet.example.edu")
    assert done.returncode == 0, done.stderr
    shown = json.loads(fab("cluster.show", "web", "--json").stdout)
    assert shown["spec"]["puppet_master"] == "puppet.example.edu"
    assert [(host["user"], host["host"], host["port"]) for host in shown["spec"]["adhoc"]["hosts"]] == [
        ("a", "db1", 0),
        ("", "db2", 2222),
    ]
    assert shown["machines"] == []
    assert fab("cluster.destroy", "web").returncode == 0
    assert fab("cluster.list", "--json").stdout == "[]\n"


def test_every_problem_of_hosts_is_reported_at_once_with_its_line(fab: Fab, tmp_path: Path) -> None:
    file = tmp_path / "hosts.yaml"
    file.write_text(
        "defaults:\n  usr: debian\nhosts:\n  - db 1\n  - host: db2\n    port: many\n  - address: 10.0.0.1\n"
    )
    done = fab("adhoc.create", "Web", "--host=a@", "--port=x", f"--file={file}", "--puppet-master=localhost")
    assert done.returncode == 2
    for words in (
        "the cluster name 'Web'",
        "--port must be an integer, got 'x'",
        "--host=a@: the host must be [user@]host[:port]",
        f"{file}:2: unknown key 'usr'. Did you mean 'user'?",
        f"{file}:4: db 1: host must be [user@]host[:port]",
        f"{file}:6: db2: port must be an integer, got 'many'",
        f"{file}:7: this host has no 'host'",
        "--puppet-master cannot be 'localhost' in a cluster of your own hosts",
    ):
        assert words in done.stderr, words
    assert "Traceback" not in done.stderr


def test_keys_without_their_specification_are_not_taken_over(fab: Fab, tmp_path: Path) -> None:
    (tmp_path / "home/clusters/demo/secrets").mkdir(parents=True)
    done = fab("local.create", "demo", "3")
    assert done.returncode == 2
    assert "local.list" in done.stderr


def test_an_output_to_hide_that_fabric_does_not_know_is_wrong_use(fab: Fab) -> None:
    done = fab("--hide=colour", "cluster.nodes.run", "demo", "true")
    assert done.returncode == 2
    assert "--hide (run.hide in fabric.yaml) must be one of stdout, stderr, both, got 'colour'" in done.stderr


def test_output_that_nobody_reads_is_no_error(fab: Fab) -> None:
    for name in ("one", "two"):
        fab("local.create", name, "1")
    command = f"{FAB} cluster.list --json cluster.list --json | true; exit ${{PIPESTATUS[0]}}"
    done = subprocess.run(
        ["bash", "-c", command], cwd=ROOT, capture_output=True, text=True, timeout=60, check=False
    )
    assert done.stderr == ""


def test_python_keeps_what_it_compiled_for_the_next_start(tmp_path: Path) -> None:
    environment = {**os.environ, "PYTHONPYCACHEPREFIX": str(tmp_path)}
    environment.pop("PYTHONDONTWRITEBYTECODE", None)
    subprocess.run([FAB, "--list"], cwd=ROOT, env=environment, capture_output=True, timeout=60, check=True)
    assert list(tmp_path.glob(f"**/{ROOT.name}/fabfile/core/**/*.pyc"))


def test_every_task_is_listed_with_its_line(fab: Fab) -> None:
    listed = fab("--list").stdout
    for name in (
        "up",
        "down",
        "cluster.nodes.ssh",
        "corosync.distribute",
        "puppet.agents.restart",
        "service.add",
    ):
        assert f"  {name} " in listed
    options = fab("--help", "service.add").stdout
    assert "--no-failover" in options
    assert " -n" not in options, "short flags would shift when a parameter is added"


def test_an_option_that_may_be_repeated_is_shown_as_it_is_typed() -> None:
    shown = fresh("--help", "adhoc.create").stdout
    assert shown.startswith("Usage: fab adhoc.create NAME [options]")
    assert "\n  --host=HOST … " in shown


@pytest.mark.parametrize("option", ["--help", "-h"])
def test_help_may_follow_the_task(option: str) -> None:
    assert fresh("up", option).stdout == fresh("--help", "up").stdout != ""


# A task that changes what it is given.
CALLED = """from sirikata_cluster import task


@task(iterable=["names"])
def call(c, word, names):
    names.append(word)
    print(*names)
"""


def test_what_is_typed_for_a_task_stays_out_of_its_next_call(tmp_path: Path) -> None:
    (tmp_path / "sirikata_cluster").symlink_to(ROOT / "fabfile")
    (tmp_path / "fabfile.py").write_text(CALLED)
    assert fresh("call", "one", "call", "two", folder=tmp_path).stdout == "one\ntwo\n"


@pytest.mark.usefixtures("fab")
def test_a_program_calls_a_task_without_its_options(capsys: pytest.CaptureFixture[str]) -> None:
    local.create(Context(), "demo", "2")
    assert capsys.readouterr().out == "demo: 2 nodes on local. Next: fab cluster.nodes.boot demo\n"


def test_what_the_package_offers_can_be_looked_up() -> None:
    assert set(fabfile.__all__) <= set(dir(fabfile))
    assert not hasattr(fabfile, "core.errors")
