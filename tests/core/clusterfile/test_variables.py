"""Variables are those of Compose, but an unset one is an error."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fabfile.core.clusterfile.variables import escape, expand

from .files import parsed, refusals

ENVIRONMENT = {"A": "a", "EMPTY": "", "DOLLARS": "${A}$$"}


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("${A}/$A.", "a/a."),
        ("$$A $${A} $$$A", "$A ${A} $a"),
        ("${EMPTY}", ""),
        ("${EMPTY:-x}|${EMPTY-x}", "x|"),
        ("${UNSET:-x}|${UNSET-x}|${UNSET:-}", "x|x|"),
        ("${UNSET:-${A}b}", "ab"),
        ("${A:-${UNSET}}", "a"),
        ("${A:+x}|${EMPTY:+x}|${EMPTY+x}", "x||x"),
        ("${A:?needed}", "a"),
        ("${DOLLARS}", "${A}$$"),
        ('${A:-{"b":{}}}|${UNSET:-{"b":{}}}', 'a|{"b":{}}'),
        ("${A:-$${B}}|${UNSET:-$${B}}", "a|${B}"),
        ("${UNSET:-{} ${A}", "{ a"),
        ("5$ $1 $(date) $", "5$ $1 $(date) $"),
    ],
)
def test_a_variable_is_replaced_once(text: str, value: str) -> None:
    errors: list[str] = []
    assert expand(text, ENVIRONMENT.get, errors) == value
    assert errors == []


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("${UNSET}", "the variable UNSET is not set"),
        ("$UNSET", "write $${UNSET}"),
        ("${EMPTY:?ask Alice}", "EMPTY is not set: ask Alice"),
        ("${A", "lacks its '}'"),
        ("${A/x/y}", "is not a variable"),
        ("${U:-" * 5000 + "}" * 5000, "nested too deeply"),
    ],
    ids=lambda text: text[:20],
)
def test_a_variable_without_a_value_is_an_error(text: str, error: str) -> None:
    errors: list[str] = []
    expand(text, ENVIRONMENT.get, errors)
    assert error in errors[0]


@given(st.text(alphabet="${}A:-"))
def test_any_text_can_be_escaped(text: str) -> None:
    assert expand(escape(text), ENVIRONMENT.get, []) == text


def test_a_value_cannot_change_the_structure_of_the_file() -> None:
    file = parsed("name: demo\nservices:\n  web:\n    command: /bin/true\n    env:\n      A: ${A}", A="x: [#")
    assert file.spec.services[0].env == (("A", "x: [#"),)


def test_each_unset_variable_is_one_problem_with_its_line() -> None:
    problems = refusals("name: ${NAME}\nservices:\n  web: ${COMMAND}\n")
    assert [problem.partition(" is not set")[0] for problem in problems] == [
        "cluster.yaml:1: the variable NAME",
        "cluster.yaml:3: the variable COMMAND",
    ]


@pytest.mark.parametrize(
    ("environment", "provider", "size"),
    [({}, "local", 3), ({"REGION": "eu-west-1"}, "ec2", 3), ({"HOSTS": "a,b"}, "adhoc", 2)],
)
def test_one_file_serves_every_provider(environment: dict[str, str], provider: str, size: int) -> None:
    spec = parsed("name: demo\nhosts: ${HOSTS:-}\nec2:\n  region: ${REGION:-}\n", **environment).spec
    assert (spec.provider, spec.size) == (provider, size)
