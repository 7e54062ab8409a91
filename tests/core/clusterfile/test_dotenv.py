"""`.env` has the syntax of Compose, and gives values to the variables that the environment lacks."""

from pathlib import Path

import pytest

from fabfile.core.clusterfile.dotenv import parse
from fabfile.core.errors import UsageError
from fabfile.flows.clusterfile.text import load


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("A=b", "b"),
        ("  export A = b c  \n", "b c"),
        ("A: b", "b"),
        ("A=", ""),
        ("A", None),
        ("# A=b\n\n", None),
        ("A=1\nA=2", "2"),
        ("A=b=c", "b=c"),
        ("A=b # comment", "b"),
        ("A=b#c", "b#c"),
        ('A="b # c" # comment', "b # c"),
        ("A=it's", "it's"),
        (r"A=b\tc", r"b\tc"),
        (r'A="b\tc\n \"d\" \\ \x"', 'b\tc\n "d" \\ \\x'),
        (r"A='b\tc \'d\''", r"b\tc 'd'"),
        ("A='one\ntwo'\nB=c", "one\ntwo"),
        ("A='$HERE ${HERE} $$'", "$HERE ${HERE} $$"),
        (r'A="$HERE \$HERE $$HERE"', "here $HERE $HERE"),
        ("B=b\nA=${B}/${C:-c}", "b/c"),
        ("HERE=file\nA=$HERE", "here"),
        ("a.b-c=1\nA=b", "b"),
    ],
)
def test_a_value_is_that_of_compose(text: str, value: str | None) -> None:
    dotenv = parse(".env", text, {"HERE": "here"})
    assert (dotenv.get("A"), dotenv.problems) == (value, {})


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("A='hunter2", "A: its value must end with the quote"),
        ('A="hunter2" more', "A: its value must end with the quote"),
        ("A=k$hunter2", "A: a $ in this value starts a variable that is not set"),
        ("A=${UNSET}", "A: the variable UNSET is not set"),
        ("set A=hunter2", "expected NAME=VALUE"),
        ("B=k$hunter2\nA=${B:-b}", "B: a $ in this value"),
    ],
)
def test_a_bad_line_is_named_without_its_value_and_spoils_no_other(line: str, problem: str) -> None:
    dotenv = parse(".env", f"# comment\nFIRST='1\n2'\n{line}\nLAST='z'\n", {})
    with pytest.raises(UsageError) as raised:
        dotenv.get("A")
    assert str(raised.value).startswith(f".env:4: {problem}")
    assert "hunter2" not in str(raised.value)
    assert (dotenv.get("FIRST"), dotenv.get("LAST")) == ("1\n2", "z")


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for name in ("NODES", "GREETING"):
        monkeypatch.delenv(name, raising=False)
    path = tmp_path / "cluster.yaml"
    path.write_text("name: demo\nsize: ${NODES:-3}\n")
    return path


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_the_file_beside_a_cluster_file_counts_as_windows_saves_it(file: Path, encoding: str) -> None:
    file.write_text(file.read_text() + "services: {web: {command: /bin/true, environment: [GREETING]}}")
    file.with_name(".env").write_bytes('NODES=5\r\nGREETING="grüß dich"\r\n'.encode(encoding))
    spec = load(str(file)).spec
    assert (spec.size, spec.services[0].env) == (5, (("GREETING", "grüß dich"),))


@pytest.mark.parametrize(("exported", "size"), [("4", 4), ("", 3)])
def test_the_environment_comes_first(
    file: Path, monkeypatch: pytest.MonkeyPatch, exported: str, size: int
) -> None:
    file.with_name(".env").write_text("NODES=5")
    monkeypatch.setenv("NODES", exported)
    assert load(str(file)).spec.size == size


def test_only_the_lines_that_the_file_uses_must_be_valid(file: Path) -> None:
    file.with_name(".env").write_text("source other.sh\nKEY=a$b\n")
    assert load(str(file)).spec.size == 3

    file.with_name(".env").write_text("source other.sh\nNODES='5\n")
    with pytest.raises(UsageError, match=r"\.env:2: NODES"):
        load(str(file))


def test_a_virtual_environment_of_that_name_has_no_variables(file: Path) -> None:
    file.with_name(".env").mkdir()
    assert load(str(file)).spec.size == 3
