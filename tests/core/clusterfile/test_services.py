"""Services and databases are read alike from a cluster file and from a services file."""

from collections.abc import Callable

import pytest

from fabfile.core.clusterfile.read import read, read_services
from fabfile.core.clusterfile.surroundings import Surroundings
from fabfile.core.errors import UsageError
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.database import Database
from fabfile.core.spec.service import Service
from tests.builders import spec

from .files import parsed, refusals, services_file, services_of

HERE = Surroundings(environment={"HERE": "here", "JSON": '{"json":2}'})
WEB = "name: demo\nservices:\n  web:\n    command: /bin/true\n"
Read = Callable[[str], ClusterSpec]


@pytest.fixture(params=["cluster file", "services file"])
def described(request: pytest.FixtureRequest) -> Read:
    if request.param == "cluster file":
        return lambda text: read("f", text, HERE).spec
    return lambda text: read_services("f", text, HERE, spec()).spec


def problem_of(described: Read, text: str) -> str:
    with pytest.raises(UsageError) as raised:
        described(text)
    [problem] = raised.value.problems
    return problem


@pytest.mark.parametrize(
    ("text", "variables"),
    [
        ("\n      HERE:", {"HERE": "here"}),
        ("{HERE: null}", {"HERE": "here"}),
        ("[HERE, A=1]", {"HERE": "here", "A": "1"}),
        ("\n    - HERE:", {"HERE": "here"}),
        ("{HERE: '', A: '${UNSET:-}'}", {"HERE": "", "A": ""}),
        ("['${UNSET:+A=1}', B=2]", {"B": "2"}),
        ("""{A: '${JSON:-{"json":1}}'}""", {"A": '{"json":2}'}),
        ("DSN=host=db user=app", {"DSN": "host=db user=app"}),
        ("\n    - A=one\n      two", {"A": "one two"}),
        ("[MAKEFLAGS=-j2 CC=clang]", {"MAKEFLAGS": "-j2 CC=clang"}),
    ],
)
def test_variables_mean_what_they_mean_in_compose(
    described: Read, text: str, variables: dict[str, str]
) -> None:
    [web] = described(f"{WEB}    environment: {text}\n").services
    assert dict(web.env) == variables


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("\n      DEBUG=0\n      KEY=hunter2", "f:5: web: environment has several variables in one string"),
        ("\n      - debug=0\n        key=hunter2", "f:6: web: environment has several variables"),
        ("|\n      debug=0\n      key=hunter2", "f:5: web: environment has several variables"),
        ("DEBUG=0 KEY=hunter2", "f:5: web: environment has several variables"),
        ("\n      PASSWORD:", "f:6: web: environment has no value for PASSWORD. Export PASSWORD"),
        ("\n      PASSWORD: #hunter2", "f:6: web: environment has no value for PASSWORD"),
        ("\n      PASSWORD: &hunter2", "f:6: web: environment has no value for PASSWORD"),
        ("\n      - A=1\n      - PASSWORD", "f:7: web: environment has no value for PASSWORD"),
        ("\n      PASSWORD: k$hunter2", "f:6: a $ in this value starts a variable that is not set"),
        ("\n      PASSWORD: k$HUNTER2", "f:6: a $ in this value"),
        ("\n      PASSWORD: $Hunter2", "f:6: a $ in this value"),
        ("\n      PASSWORD: k${hunter2!}", "f:6: what follows '${' is not a variable"),
        ("\n      PASSWORD: !hunter2 a", "f:6: YAML reads a word that starts with ! as a tag"),
        ("\n      PASSWORD: *hunter2", "f:6: not valid YAML: a value that starts with * needs quotes"),
    ],
)
def test_variables_that_would_be_misread_are_refused_without_their_values(
    described: Read, text: str, problem: str
) -> None:
    found = problem_of(described, f"{WEB}    environment: {text}\n")
    assert found.startswith(problem)
    assert "hunter2" not in found.lower()


def test_an_option_whose_variable_is_empty_counts_as_left_out(described: Read) -> None:
    service = "".join(f"    {key}: ${{X:-}}\n" for key in ("memory", "on", "monitor", "no-failover", "env"))
    database = "".join(
        f"      {key}: ${{X:-}}\n" for key in ("address", "port", "roles", "backup", "settings")
    )
    found = described(f"{WEB}{service}    after: ['${{X:-}}']\n  db:\n    postgresql:\n{database}")
    assert found.services == (Service("web", "/bin/true"),)
    assert found.databases == (Database(id="db", address="auto"),)


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("    ports: ['80:80']", "for other TCP ports, 'publish'"),
        ("    container_name: web", "Containers reach a service by its id"),
        ("    healthcheck: {test: a}", "Write the probe in 'ready' or 'health'"),
        ("    restart: on-failure", "always started again"),
        ("    packages: [curl]", "It belongs at the top of a cluster file"),
        ("    colour: red", "fab --help service.add"),
        ("secrets: {}", "as 'secret: API_KEY'"),
        ("memory: 1G", "indent it below its service"),
    ],
)
def test_an_unknown_key_gets_a_short_advice(described: Read, text: str, advice: str) -> None:
    problem = problem_of(described, f"{WEB}{text}\n")
    assert problem.startswith("f:5: ")
    assert advice in problem
    assert len(problem) < 170


@pytest.mark.parametrize(
    ("start", "end"), [("---\n", ""), ("", "---\n"), ("---\n---\n", "---\n# end\n...\n")]
)
def test_empty_documents_are_ignored(described: Read, start: str, end: str) -> None:
    assert described(start + WEB + end).services == (Service("web", "/bin/true"),)


def test_the_limit_of_services_holds(described: Read) -> None:
    text = WEB + "".join(f"  s{number}: /bin/true\n" for number in range(5000))
    assert problem_of(described, text) == "f:2: the file has 5,001 entries, but the limit is 5,000 services"


def test_every_problem_of_a_database_has_its_line(described: Read) -> None:
    options = (
        "      port: many\n      colour: red\n      settings:\n        TimeZone: UTC\n        Fsync: OFF\n"
    )
    with pytest.raises(UsageError) as raised:
        described(f"name: demo\nservices:\n  db:\n    on: 1\n    postgresql:\n{options}      roles: [pg_a]\n")
    assert [problem.partition(". ")[0][:60] for problem in raised.value.problems] == [
        "f:4: db: is a database, which has no 'on'",
        "f:6: port must be an integer, got 'many'",
        "f:7: unknown key 'colour'",
        "f:10: db: settings fsync=OFF: can lose acknowledged writes",
        "f:11: db: roles must be a name of lower-case letters, digits",
    ]


def test_a_cluster_file_leaves_out_a_blank_option_and_fills_a_blank_variable() -> None:
    [web] = parsed(f"{WEB}    user:\n    env:\n      A:\n", A="a").spec.services
    assert web == Service("web", "/bin/true", env={"A": "a"})
    assert refusals(f"version: '3'\n{WEB}colour: red\n") == [
        "cluster.yaml:1: unknown key 'version'. The format has no versions: leave it out",
        "cluster.yaml:6: unknown key 'colour'. To list the keys: fab schema",
    ]


@pytest.mark.parametrize(
    "text",
    [
        "web: {command: /bin/sh -c 'echo $HOME $$'}",
        "- {name: web, command: /bin/sh -c 'echo $HOME $$'}",
        "services:\n  web: /bin/sh -c 'echo $HOME $$'",
        "services:\n- web: /bin/sh -c 'echo $HOME $$'",
        "name: $A\nx-a: $A\nservices:\n  x-b: [$A]\n  web: {command: /bin/sh -c 'echo $$HOME $$$$', x-c: $A}",
    ],
)
def test_a_dollar_sign_in_a_services_file_means_what_it_did(text: str) -> None:
    assert services_of(text) == [Service("web", "/bin/sh -c 'echo $HOME $$'")]


def test_an_item_of_a_list_is_a_service_whatever_its_id() -> None:
    assert services_of("- x-ray: [/bin/echo, a b]") == [Service("x-ray", "/bin/echo 'a b'")]


@pytest.mark.parametrize("form", ["%s", "services: {%s}"])
def test_the_settings_in_a_services_file_keep_their_dollar_signs(form: str) -> None:
    text = form % """db: {postgresql: {settings: {search_path: '"$user", public'}}}"""
    [database] = services_file(text).spec.databases
    assert database.settings == (("search_path", '"$user", public'),)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("size: 3\nservices: {}", "s.yaml:1: size belongs in a cluster file"),
        ("db:\n  postgresql:\n    backup: /srv/b", "s.yaml:3: db: a services file cannot set backup"),
        ("db:\n  postgresql:\n    clients:", "s.yaml:3: db: clients is empty"),
        ("- a: /bin/a\n- a: /bin/b", "s.yaml:2: a: the id is used twice"),
        ("- a:\n    command: /bin/a\n    monitor: 0", "s.yaml:3: a: monitor must be"),
    ],
)
def test_a_services_file_is_refused_for_what_it_cannot_state(text: str, problem: str) -> None:
    assert problem_of(lambda text: services_file(text).spec, text).startswith(problem)
