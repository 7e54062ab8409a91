"""Help starts with the common tasks, and leads to all others."""

import subprocess
import sys
from pathlib import Path

import pytest

import fabfile
from fabfile.console.help import COMMON

from .conftest import FAB, ROOT


def command(line: str) -> subprocess.CompletedProcess[str]:
    words = [sys.executable, "-m", "fabfile", *line.split()]
    return subprocess.run(words, cwd=ROOT, capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize("line", ["", "--help", "help"])
def test_the_first_help_is_one_screen_that_starts_with_up(line: str) -> None:
    done = command(line)
    lines = done.stdout.splitlines()
    assert (done.returncode, lines[3].split()[0]) == (0, "up")
    assert len(lines) < 24 and max(map(len, lines)) <= 80


@pytest.mark.parametrize("line", COMMON)
def test_a_common_task_is_shown_with_its_arguments(line: str) -> None:
    task, *shown = line.partition(" [")[0].split()
    arguments = fabfile.ns[task].get_arguments()
    if shown == ["--file=FILE"]:  # which has the name
        shown = ["NAME"]
    assert shown == [each.name.upper() for each in arguments if each.positional and each.kind is not list]


@pytest.mark.parametrize(
    ("line", "code", "text"),
    [
        ("help up", 0, "--size=N "),
        ("help service add", 0, "--monitor=SECONDS "),
        ("help cluster.nodes", 0, ".power-off"),
        ("service --help", 0, ".remove-all"),
        ("help options", 0, "--dry"),
        ("status demo", 2, "did you mean cluster.status?"),
        ("service", 2, "is a group of tasks: sirikata-cluster --list service"),
    ],
)
def test_help_leads_to_tasks_and_options(line: str, code: int, text: str) -> None:
    done = command(line)
    assert done.returncode == code
    assert text in done.stdout + done.stderr


def test_the_tasks_of_a_users_fabfile_keep_their_help(tmp_path: Path) -> None:
    (tmp_path / "own.py").write_text(
        f"import sys; sys.path.append({str(ROOT)!r})\n"
        "import fabfile, fabric\n"
        "@fabric.task\n"
        "def help(c, branch='main', color=True): print('my help')\n"
    )

    def fab(*words: str) -> str:
        return subprocess.check_output([FAB, "-c", "own", *words], cwd=tmp_path, text=True, timeout=60)

    assert fab("help") == "my help\n"
    assert "-b BRANCH, --branch=BRANCH" in fab("--help", "help")
