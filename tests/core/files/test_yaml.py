"""YAML as files of this tool may use it."""

import json
import textwrap

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from fabfile.core.adhoc.file import read as read_hosts
from fabfile.core.files.yaml import load
from fabfile.core.spec.host import Host
from tests.core.clusterfile.files import services_of


def test_a_mapping_takes_the_keys_of_one_that_it_merges() -> None:
    text = """
        base: &base
          command: /bin/true
          monitor: 5
          env: {A: b}
        web:
          <<: *base
          monitor: 7
        """
    base, web = services_of(textwrap.dedent(text))
    assert (web.command, web.monitor, web.env) == ("/bin/true", 7, (("A", "b"),))
    assert base.monitor == 5


def test_hosts_may_share_what_they_merge() -> None:
    hosts = " - {<<: *usual, host: db1, port: 23}\n - {<<: *usual, host: db2}\n"
    text = f"defaults: &usual {{user: carol}}\nhosts:\n{hosts}"
    db1, db2 = read_hosts("f", text, Host(host="")).hosts
    assert (db1.user, db1.port, db2.user) == ("carol", 23, "carol")


def test_a_problem_of_a_merged_value_has_its_line() -> None:
    document = load("a: &a\n  x: 1\nb:\n  <<: *a\n  y: 2\n")
    assert (document.line(("b", "x")), document.line(("b", "y"))) == (2, 5)


@pytest.mark.parametrize("value", ["3", "[*a, 3]", "text", "[[*a]]"])
def test_what_is_not_a_mapping_cannot_be_merged(value: str) -> None:
    document = load(f"a: &a {{x: 1}}\nb: {{<<: {value}}}\n")
    assert document.problems == [(2, "'<<' must name a mapping, such as *base, or a list of mappings")]


def test_a_mapping_that_merges_itself_comes_to_an_end() -> None:
    assert load("a: &a {<<: *a, x: 1}").value == {"a": {"x": "1"}}
    assert load("a: &a {b: &b {<<: *a}, <<: *b}").problems == [
        (1, "nested too deeply: the limit is 32 levels")
    ]


def test_merges_of_merges_take_no_longer_than_their_keys() -> None:
    lines = ["a0: &a0 {x: 1}"] + [
        f"a{n}: &a{n} {{<<: [*a{n - 1}, *a{n - 1}], k{n}: 1}}" for n in range(1, 60)
    ]
    assert len(load("\n".join(lines)).value["a59"]) == 60


def test_a_key_in_quotes_is_no_merge() -> None:
    assert load("a: {'<<': b}").value == {"a": {"<<": "b"}}


@pytest.mark.parametrize(
    "text",
    [
        "a:\n  b:\tc d\n  e:\t1\t# a comment\n",
        "a:\n  b: c d\n\t\n  e: 1\n",
        '{\n\t"a": {\n\t\t"b": "c d",\n\t\t"e": "1"\n\t}\n}\n',
        "a:\n\u00a0\u00a0b:\u00a0c d\n\u3000 e\u00a0: 1\n",
    ],
)
def test_tabs_and_blanks_that_look_like_spaces_separate_as_spaces_do(text: str) -> None:
    document = load(text)
    assert (document.value, document.problems) == ({"a": {"b": "c d", "e": "1"}}, [])


def test_a_blank_inside_of_a_value_is_the_users() -> None:
    assert load("a: Prix\u00a0:\u00a010\u00a0€\n").value == {"a": "Prix\u00a0:\u00a010\u00a0€"}


def test_json_may_write_one_character_as_two() -> None:
    assert load(json.dumps({"a": "hi 😀", "b": "\\ud83d\\ude00"})).value == {
        "a": "hi 😀",
        "b": "\\ud83d\\ude00",
    }


def test_the_fence_of_a_page_is_no_part_of_a_file() -> None:
    document = load("\n```yaml\na: b\nb:\n  c: d\n```\n")
    assert (document.value, document.line(("b",))) == ({"a": "b", "b": {"c": "d"}}, 4)


def test_a_null_is_no_text() -> None:
    assert load("{a: null, b: ~, c: 'null', d: , e: no}").value == {
        "a": None,
        "b": None,
        "c": "null",
        "d": "",
        "e": "no",
    }


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("a:\n\tb: c\n", "a tab indents this line. Indent it with spaces"),
        ("a:\n  b: c: d\n", "a value that contains ': ' needs quotes"),
        ("a:\n  b: @c\n", "a value that starts with @ needs quotes"),
        ("a: b\n  c: d\n", "this line is indented differently from the rest of its block"),
        ("a:\n  b: 'c' d\n", "something follows a value in quotes: put all of it in quotes"),
    ],
)
def test_what_people_type_wrong_is_said_in_their_words(text: str, said: str) -> None:
    assert load(text).problems == [(2, f"not valid YAML: {said}")]


mappings = st.dictionaries(st.sampled_from("abcde"), st.sampled_from("xyz"), max_size=4)


def flow(merged: list[str], mapping: dict[str, str]) -> str:
    merge = [f"<<: [{', '.join(merged)}]"] if merged else []
    return "{" + ", ".join([*merge, *(f"{key}: {value}" for key, value in mapping.items())]) + "}"


@settings(deadline=None)
@given(bases=st.lists(mappings, min_size=1, max_size=3), own=mappings, nested=st.booleans())
def test_own_keys_come_first_then_those_of_what_is_named_first(
    bases: list[dict[str, str]], own: dict[str, str], nested: bool
) -> None:
    lines, expected = [], dict[str, dict[str, str]]()
    for n, base in enumerate(bases):
        above = [f"*base{n - 1}"] if nested and n else []
        lines.append(f"base{n}: &base{n} {flow(above, base)}")
        expected[f"base{n}"] = {**(expected[f"base{n - 1}"] if above else {}), **base}
    lines.append(f"own: {flow([f'*base{n}' for n in range(len(bases))], own)}")
    expected["own"] = {}
    for each in [*reversed([expected[f"base{n}"] for n in range(len(bases))]), own]:
        expected["own"] |= each
    assert load("\n".join(lines)).value == expected
