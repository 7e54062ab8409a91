"""The command that runs all parts, with a real pytest on a small checkout."""

import json
import os
import signal
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.integration.lab import eventually
from tests.paths import ROOT

MAIN = """
import pathlib, sys
from tests.proof.__main__ import main
sys.exit(main(sys.argv[2:], pathlib.Path(sys.argv[1])))
"""
CONFTEST = """
def pytest_addoption(parser):
    parser.addoption("--part")
    parser.addoption("--debian", default="")
"""
TEST = """
import pathlib, time, pytest

@pytest.fixture
def machines():
    yield
    pathlib.Path("../removed").touch()

def test_it(request, machines):
    part = request.config.getoption("part")
    calls = pathlib.Path("../calls")
    with calls.open("a") as file:
        print(part + request.config.getoption("debian"), file=file)
    count = calls.read_text().split().count(part)
    {body}
"""


@dataclass
class Checkout:
    root: Path

    def write(self, body: str = "") -> None:
        (self.root / "test_it.py").write_text(TEST.format(body=body))

    def start(self, *arguments: str) -> subprocess.Popen[str]:
        # The plugins that are not needed take most of the time to start.
        environment = {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_PLUGINS": "xdist.plugin"}
        environment["XDG_CACHE_HOME"] = str(self.root.with_name("cache"))
        return subprocess.Popen(
            [sys.executable, "-c", MAIN, str(self.root), *arguments],
            cwd=ROOT,
            env=os.environ | environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def prove(self, *arguments: str) -> tuple[int, str]:
        """The exit code, and the output with single spaces."""
        process = self.start(*arguments)
        output, _ = process.communicate()
        return process.returncode, " ".join(output.split())

    def calls(self) -> list[str]:
        path = self.root.with_name("calls")
        return sorted(path.read_text().split()) if path.exists() else []


@pytest.fixture
def checkout(tmp_path: Path) -> Checkout:
    root = tmp_path / "checkout"
    subprocess.run(["git", "init", "--quiet", root], check=True)
    (root / "conftest.py").write_text(CONFTEST)
    (root / ".gitignore").write_text("__pycache__/\n")
    return Checkout(root)


def test_a_part_that_has_passed_runs_again_only_after_a_change(checkout: Checkout) -> None:
    checkout.write()
    code, output = checkout.prove("restore")
    assert (code, "restore 12 passed" in output, "restore 13 passed" in output) == (0, True, True), output

    (checkout.root / "CHANGELOG.md").write_text("news")
    assert checkout.prove("restore", "--show", "--jobs=1")[0] == 0
    assert checkout.prove("restore", "jobs")[0] == 0
    assert checkout.calls() == ["jobs", "restore12", "restore13"]

    (checkout.root / "uncommitted.py").touch()
    code, output = checkout.prove("jobs", "--show")
    assert (code, "jobs 13 not run" in output) == (1, True), output


def test_the_result_keeps_the_time_of_each_test(checkout: Checkout) -> None:
    checkout.write("time.sleep(0.2)")
    assert checkout.prove("jobs")[0] == 0
    [result] = checkout.root.with_name("cache").glob("*/jobs-*.json")
    assert json.loads(result.read_text())["seconds"]["test_it::test_it"] >= 0.2


@pytest.mark.parametrize(
    ("body", "verdict", "line"),
    [
        ("assert False", "failed", "failed: test_it::test_it"),
        ("assert count > 1", "flaky", "flaky: test_it::test_it"),
        ("pytest.skip()", "incomplete", "skipped: test_it::test_it"),
        ("no Python", "failed", "failed: pytest ended with exit code 2"),
    ],
)
def test_only_a_test_that_passes_at_once_counts(
    checkout: Checkout, body: str, verdict: str, line: str
) -> None:
    checkout.write(body)
    code, output = checkout.prove("jobs")
    assert (code, f"jobs 13 {verdict}" in output, line in output) == (1, True, True), output


def test_a_failure_that_a_later_run_does_not_repeat_is_flaky_until_it_is_forgotten(
    checkout: Checkout,
) -> None:
    checkout.write("assert count > 2")
    assert "jobs 13 failed" in checkout.prove("jobs")[1]
    assert "jobs 13 flaky" in checkout.prove("jobs")[1]
    assert checkout.prove("jobs", "--forget")[0] == 0


def test_an_interrupted_run_removes_its_machines_and_is_resumed(checkout: Checkout) -> None:
    checkout.write('time.sleep(100 if (part, count) == ("jobs", 1) else 0)')
    arguments = ("--jobs=1", "data", "jobs", "proxy")
    with checkout.start(*arguments) as process:
        eventually(lambda: "jobs" in checkout.calls(), within=20, what="the second part runs")
        checkout.root.with_name("removed").unlink()
        process.send_signal(signal.SIGINT)
        output, _ = process.communicate()
    assert (process.returncode, "1 of 3 have passed" in output) == (1, True), output
    assert checkout.root.with_name("removed").exists()

    assert checkout.prove(*arguments)[0] == 0
    assert checkout.calls() == ["data", "jobs", "jobs", "proxy"]


def test_a_change_during_a_run_proves_nothing(checkout: Checkout) -> None:
    checkout.write('pathlib.Path("edited").touch()')
    code, output = checkout.prove("jobs")
    assert (code, "not run" in output, "the checkout has changed" in output) == (1, True, True), output


def test_all_bad_arguments_are_named(checkout: Checkout) -> None:
    code, output = checkout.prove("job", "--jobs=0")
    assert (code, "there is no part job" in output, "give 1 or more" in output) == (2, True, True), output


def test_a_change_runs_the_parts_that_its_folders_name_whether_it_is_committed_or_not(
    checkout: Checkout,
) -> None:
    def git(*arguments: str) -> None:
        author = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
        subprocess.run(["git", *author, *arguments], cwd=checkout.root, check=True, capture_output=True)

    def add(name: str) -> None:
        (checkout.root / name).parent.mkdir(parents=True)
        (checkout.root / name).touch()

    checkout.write()
    for branch, file in (("main", "templates/dns/old"), ("work", "templates/dashboard/committed")):
        git("switch", "--create", branch)
        add(file)
        git("add", ".")
        git("commit", "--message", file)
    add("fabfile/node/schedule/new")

    code, output = checkout.prove("--changed")
    assert code == 0, output
    assert checkout.calls() == ["dashboard", "faults", "jobs", "postgresql13", "services", "upgrade13"]


def test_a_selection_refuses_an_unknown_commit_and_the_names_of_parts(checkout: Checkout) -> None:
    code, output = checkout.prove("jobs", "--changed=nowhere")
    assert (code, "needs a branch or a commit" in output, "leave out" in output) == (2, True, True), output
