"""Which tests run beside each other, for how long, and what is left after one that exceeds its time limit."""

import json
import re
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from . import lanes
from .paths import ROOT

HANGS = """
import subprocess
from pathlib import Path

import pytest

from tests.integration.lab import Command

@pytest.fixture
def machines():
    yield
    Path(__file__).with_name("removed").touch()

@pytest.mark.timeout(1)
def test_hangs(machines):
    with Command.start(["sleep", "1000"], cwd=Path(), env={}) as command:
        command.stdout.read()
"""


def item(file: str, name: str, *, group: str = "", uses: str = "real_machines", **parameters: str) -> Any:
    marks = {"xdist_group": SimpleNamespace(args=[group])} if group else {}
    if name == "last":
        marks["last"] = SimpleNamespace()
    return SimpleNamespace(
        path=ROOT / "tests" / file,
        nodeid=f"tests/{file}::{name}",
        fixturenames=uses.split(),
        callspec=SimpleNamespace(params=parameters),
        location=(file, 1),
        get_closest_marker=marks.get,
    )


def run_pytest(*arguments: str) -> subprocess.CompletedProcess[str]:
    words = [sys.executable, "-m", "pytest", "-n0", "-pno:cacheprovider", *arguments]
    return subprocess.run(words, cwd=ROOT, capture_output=True, text=True, check=False)


def test_a_part_is_one_lane_in_which_modules_share_their_cluster(tmp_path: Path) -> None:
    items = [
        item("benchmarks/test_times.py", "a"),
        item("campaign/test_stock.py", "b", cluster="trixie"),
        item("campaign/test_stock.py", "c", cluster="bookworm"),
        item("integration/ec2/test_launch.py", "d", uses=""),
        item("integration/test_faults.py", "e", uses="real_machines trixie"),
        item("integration/test_faults.py", "f"),
        item("integration/test_fencing.py", "g", uses="real_machines trixie"),
        item("integration/test_services.py", "h", uses="real_machines trixie"),
        item("core/test_apply.py", "i", uses=""),
        item("readme/test_guestbook.py", "j", group="readme"),
    ]
    (tmp_path / "worker").mkdir()
    factory: Any = SimpleNamespace(getbasetemp=lambda: tmp_path / "worker")
    lanes.arrange(items, factory)

    [file] = tmp_path.rglob("lanes*")
    written = json.loads(file.read_text())
    assert [(written[test.nodeid], lanes.group(test)) for test in items] == [
        ("readme", "readme"),
        ("tests/core/test_apply.py", "tests/core/test_apply.py"),
        ("services", "trixie"),
        ("faults", "trixie"),
        ("faults", "trixie"),
        ("faults", "test_faults"),
        ("test_launch", "test_launch"),
        ("test_stock-trixie", "test_stock-trixie"),
        ("test_stock-bookworm", "test_stock-bookworm"),
        ("benchmarks", "benchmarks"),
    ]


def test_a_test_that_is_marked_last_ends_its_module(tmp_path: Path) -> None:
    items = [
        item("integration/test_fencing.py", "c", uses="real_machines trixie"),
        item("integration/test_faults.py", "last", uses="real_machines trixie"),
        item("integration/test_faults.py", "a", uses="real_machines trixie"),
    ]
    (tmp_path / "worker").mkdir()
    factory: Any = SimpleNamespace(getbasetemp=lambda: tmp_path / "worker")
    lanes.arrange(items, factory)
    assert [test.nodeid.rpartition("::")[2] for test in items] == ["a", "last", "c"]


@pytest.mark.parametrize(
    ("file", "uses", "limit"),
    [
        ("core/test_apply.py", "", None),
        ("integration/ec2/test_launch.py", "", None),
        ("readme/test_guestbook.py", "real_machines", lanes.TIME_LIMIT),
        ("integration/test_faults.py", "real_machines", lanes.TIME_LIMIT),
        ("campaign/test_fencing.py", "real_machines", 0),
        ("benchmarks/test_times.py", "real_machines", 0),
    ],
)
def test_only_campaigns_and_benchmarks_have_no_time_limit(file: str, uses: str, limit: int | None) -> None:
    assert lanes.time_limit(item(file, "a", uses=uses)) == limit


def test_after_its_time_limit_a_test_ends_its_command_and_its_fixtures(tmp_path: Path) -> None:
    (tmp_path / "test_hangs.py").write_text(HANGS)
    done = run_pytest("--config-file=pyproject.toml", str(tmp_path / "test_hangs.py"))
    assert (done.returncode, "Timeout" in done.stdout) == (1, True), done
    assert (tmp_path / "removed").exists()


def test_the_last_line_counts_the_tests_that_were_not_collected() -> None:
    done = run_pytest("-o", "testpaths=tests/test_parts.py")
    assert re.fullmatch(
        r"left out: .* [1-9]\d+ in the part slow, [1-9]\d+ in tests/integration, .* in tests/benchmarks .*",
        done.stdout.splitlines()[-1],
    ), done
