"""Logs of several nodes as one."""

import json
import os
import re
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.services.logs import LogLine, Place, Selection, copy_ages, log_script, merged, parse_log
from fabfile.node.logs.store import OwnStore
from fabfile.node.shared import logs as kept


def entry(when: int, text: Any, cursor: str = "c", source: str = "sh") -> str:
    fields = {
        "__REALTIME_TIMESTAMP": str(when),
        "__CURSOR": cursor,
        "MESSAGE": text,
        "SYSLOG_IDENTIFIER": source,
    }
    return json.dumps(fields) + "\n"


def test_entries_of_the_journal_are_lines_with_their_time() -> None:
    lines, place = parse_log(
        "node1", entry(1_500_000, "one", "a") + entry(2_000_000, "two\nthree", "b", "systemd")
    )
    assert lines == [
        LogLine(node="node1", when=1.5, text="one", source="sh"),
        LogLine(node="node1", when=2, text="two", source="systemd"),
        LogLine(node="node1", when=2, text="three", source="systemd", part=1),
    ]
    assert place == Place(cursor="b")


def test_what_is_no_text_is_shown_as_well_as_may_be() -> None:
    lines, _ = parse_log("node1", entry(1, [104, 105, 255]) + entry(1, None) + "no entry\n")
    assert [line.text for line in lines] == ["hi\ufffd"]


def test_lines_of_nodes_are_merged_by_time_and_cut_at_the_front() -> None:
    one, _ = parse_log("node0", entry(1, "a") + entry(3, "c"))
    two, _ = parse_log("node1", entry(2, "b") + entry(4, "d"))
    assert [line.text for line in merged(two + one)] == ["a", "b", "c", "d"]
    assert [line.text for line in merged(two + one, 2)] == ["c", "d"]
    assert [line.text for line in merged(one, 5)] == ["a", "c"]


def run(log: Path, lines: int, place: Place | None = None, grep: str = "") -> tuple[list[str], Place]:
    """What the script says of a file on this machine; a journal it has or has not, the service is in none."""
    script = log_script("no-such-service", str(log), Selection(lines=lines, grep=grep), place)
    done = subprocess.run(["sh"], input=script, text=True, capture_output=True, check=True)
    found, place = parse_log("here", done.stdout, place)
    return [line.text for line in found], place


def test_a_file_is_read_from_where_it_was_left(tmp_path: Path) -> None:
    log = tmp_path / "it's a log"
    assert run(log, 2)[0] == []
    log.write_text("1\n2\n3\n")
    texts, place = run(log, 2)
    assert texts == ["2", "3"]
    assert run(log, 2, place) == ([], place)
    with log.open("a") as file:
        file.write("4\n5\n6\n")
    texts, place = run(log, 2, place)
    assert texts == ["4", "5", "6"]
    # Cut by the service when it started anew, and then another file.
    log.write_text("7\n")
    texts, place = run(log, 2, place)
    assert texts == ["7"]
    (tmp_path / "new").write_text("8 is longer than what was there before\n")
    (tmp_path / "new").rename(log)
    assert run(log, 2, place)[0] == ["8 is longer than what was there before"]


def test_the_hole_of_lines_that_were_removed_is_not_shown(tmp_path: Path) -> None:
    with (tmp_path / "log").open("w") as file:
        file.seek(20_000_000)
        file.write("1\n2\n")
    assert run(tmp_path / "log", 5)[0] == ["1", "2"]


def test_a_file_that_comes_later_is_read_from_its_start(tmp_path: Path) -> None:
    _, place = run(tmp_path / "log", 2)
    (tmp_path / "log").write_text("1\n2\n3\n")
    assert run(tmp_path / "log", 2, place)[0] == ["1", "2", "3"]


@pytest.mark.parametrize("version", ["252", "257"])
def test_the_journal_of_either_release_is_read(version: str) -> None:
    text = (Path(__file__).parent / "golden" / f"journal-{version}.json").read_text()
    lines, place = parse_log("node0", text)
    assert [(line.source, line.dated) for line in lines] == [("systemd", True)] * len(lines)
    assert lines[-1].text == "Started sirikata-service-web.service - Cluster service web."
    assert lines == sorted(lines, key=lambda line: line.when)
    # Without the sequence number, which a power cut gives to another entry.
    assert re.fullmatch(r"b=\w+;m=\w+;t=\w+;x=\w+", place.cursor) and place.inode == ""


def test_the_last_lines_with_a_text_are_found_whatever_its_characters(tmp_path: Path) -> None:
    log = tmp_path / "log"
    log.write_text("1 a.b [x] 'Ä'\n2 A.B [X] 'Ä'\n3 axb x 'Ä'\n4 a.b [x] 'Ä'\n5\n")
    assert run(log, 2, grep="a.b [x] 'Ä'")[0] == ["2 A.B [X] 'Ä'", "4 a.b [x] 'Ä'"]


@pytest.mark.parametrize(
    ("status", "is_found"), [("502", True), ("5xx", True), ("500", False), ("4xx", False)]
)
def test_a_status_is_that_of_the_request_and_no_other_number(status: str, is_found: bool) -> None:
    request = "192.0.2.1 GET shop.example.org/500 502 404 bytes 500 ms node0 -- 3f0c8a52"
    assert bool(re.search(Selection(lines=1, status=status, grep="3F0C").pattern, request)) == is_found


def test_each_bad_choice_of_lines_is_a_problem() -> None:
    selection = Selection(lines=1, since=2, until=1, grep="a\nb", status="error")
    assert [problem.field for problem in selection.problems()] == ["status", "grep", "until"]


NOW = int(time.time())


@pytest.fixture
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The files of a node that has its own lines, and copies of those of node1."""
    monkeypatch.setattr(kept, "FOLDER", str(tmp_path))
    texts = {"node0": ["GET /a 500 9 bytes x", "two\nlines of Ä"], "node1": ["GET /b 200 9 bytes x", "last"]}
    for index, (node, (first, second)) in enumerate(texts.items()):
        for unit, seconds, text in (
            ("web", index, first),
            ("web:1", 2 + index, second),
            ("webs", 0, "other"),
        ):
            line = kept.as_line((NOW + seconds) * 10**6, "python3", text)
            OwnStore(node, str(tmp_path)).append(f"sirikata-service-{unit}.service", line)
    return tmp_path


def output(**selected: Any) -> str:
    script = log_script("sirikata-service-web.service", "", Selection(**{"lines": 50} | selected))
    return subprocess.run(["sh"], input=script, text=True, capture_output=True, check=True).stdout


@pytest.mark.parametrize(
    ("selected", "texts"),
    [
        ({}, ["GET /a 500 9 bytes x", "GET /b 200 9 bytes x", "two", "lines of Ä", "last"]),
        ({"grep": "LINES OF Ä"}, ["two", "lines of Ä"]),
        ({"grep": "python"}, []),
        ({"grep": str(NOW)}, []),
        ({"status": "5xx"}, ["GET /a 500 9 bytes x"]),
        ({"since": NOW + 1, "until": NOW + 1}, ["GET /b 200 9 bytes x"]),
    ],
)
def test_kept_lines_are_selected_and_shown_once(
    files: Path, selected: dict[str, Any], texts: list[str]
) -> None:
    answers = [parse_log(node, output(**selected))[0] for node in ("node0", "node2")]
    assert [line.text for line in merged(answers[0] + answers[1])] == texts


def test_a_copy_has_the_name_of_its_node_and_its_age(files: Path) -> None:
    for path in files.glob("node1/*/*"):
        os.utime(path, (NOW - 500, NOW - 500))
    assert merged(parse_log("node0", output())[0])[-1].node == "node1"
    assert 500 <= copy_ages(output())["node1"] < 900


def test_a_line_that_a_power_cut_has_torn_is_not_shown(files: Path) -> None:
    [segment] = files.glob("node1/sirikata-service-web.service/*")
    whole = segment.read_text()
    segment.write_text(whole * 2 + whole[:-5])
    texts = [line.text for line in merged(parse_log("node0", output(grep="/b"))[0])]
    assert texts == ["GET /b 200 9 bytes x"]
