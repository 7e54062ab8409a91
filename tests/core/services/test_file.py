"""The file of services: what it says of what is wrong, and that what is written is read as the same."""

import string
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from fabfile.core.errors import UsageError
from fabfile.core.services.difference import differing, plan
from fabfile.core.services.file import write
from fabfile.core.spec.relations import set_problems
from fabfile.core.spec.service import Service, validate
from fabfile.node.shared import words
from tests.core.clusterfile.files import services_of


def problems(text: str, *others: Service) -> list[str]:
    with pytest.raises(UsageError) as raised:
        services_of(text, keep=True, services=others, types=("default", "redis"))
    return [str(one) for one in raised.value.problems]


def test_every_word_reaches_its_field() -> None:
    text = """
web: /usr/bin/web --port 80   # the short form
db:
  command: /usr/bin/db
  on: 1
  user: redis
  cwd: /srv
  env: {PORT: 080, DEBUG: yes, VERSION: 1.10, EMPTY: }
  monitor: 5
  failover: no
  pidfile: /run/db
  ready: tcp:80
  health: http://ADDRESS:80/
  log: /var/log/db
  after: [web]
  with: web
  apart-from: [oh]
  start-timeout: 61
  stop-timeout: 21
  stop-signal: INT
  memory: 512M
  cpu: 1.5
oh: {command: /usr/bin/oh, on: any, after: []}
cache: {command: /usr/bin/cache, on: "capability:redis"}
"""
    web, db, oh, cache = services_of(text, types=("redis",))
    assert cache == Service(id="cache", command="/usr/bin/cache", on="capability:redis")
    assert web == Service(id="web", command="/usr/bin/web --port 80")
    assert oh == Service(id="oh", command="/usr/bin/oh")
    assert db == Service(
        id="db",
        command="/usr/bin/db",
        on=1,
        user="redis",
        cwd="/srv",
        env=(("PORT", "080"), ("DEBUG", "yes"), ("VERSION", "1.10"), ("EMPTY", "")),
        monitor=5,
        failover=False,
        pidfile="/run/db",
        ready="tcp:80",
        health="http://ADDRESS:80/",
        log="/var/log/db",
        after=("web",),
        beside=("web",),
        apart_from=("oh",),
        start_timeout=61,
        stop_timeout=21,
        stop_signal="INT",
        memory="512M",
        cpu="1.5",
    )


@pytest.mark.parametrize(
    ("text", "line", "said"),
    [
        ("", 1, "is empty. To run no services, write {}"),
        ("# only a comment\n", 1, "is empty"),
        ("- /bin/true\n", 1, "expected service ids"),
        ("/bin/true\n", 1, "expected service ids"),
        ("a: [b\n", 2, "not valid YAML"),
        ("a: /bin/true\n\tb: c\n", 2, "not valid YAML"),
        ("a: /bin/true\nb: '\x07'\n", 2, "U+0007"),
        ("a: /bin/true\n---\nb: /bin/true\n", 3, "another document"),
        ("[" * 1500, 1, "nested too deeply"),
        ("a:\n  command: /bin/true\n  env: &x\n    A: *x\n", 3, "nested too deeply"),
        ("a: /bin/true\nb: /bin/true\na: /bin/true\n", 3, "'a' is a duplicate key, first in line 1"),
        (
            "a:\n  command: /bin/true\n  command: /bin/true\n",
            3,
            "'command' is a duplicate key, first in line 2",
        ),
        (
            "a:\n  command: /bin/true\n  env: {A: 1,\n    A: 2}\n",
            4,
            "'A' is a duplicate key, first in line 3",
        ),
        ("a: !!python/object:os.system /bin/true\n", 1, "the tag"),
        ("? [a, b]\n: /bin/true\n", 1, "cannot be a key"),
        ("\na: [true]\n", 2, "a: command must start with the absolute path"),
        ("a:\n", 1, "a: command is empty"),
        ("a: null\n", 1, "a: command is empty"),
        (
            "a:\n  command: /bin/true\n  env: {A: null}\n",
            3,
            "a: env has no value for A. Export A, or write its value; an empty value is ''",
        ),
        (
            "a:\n  command: /bin/true\n  env:\n  - A=1\n  - B:\n    - 2\n",
            5,
            "a: env must have a single text for B",
        ),
        ("a:\n  command: /bin/true\n  env:\n  - name: A\n    value: null\n", 4, "a: env has no value for A"),
        (
            "a:\n  command: /bin/true\n  user:\n",
            3,
            "a: user is empty. Write its value, or leave it out for the default, an account of its own",
        ),
        ("a:\n  command: /bin/true\n  user: ' '\n", 3, "a: user is empty"),
        (
            "a:\n  command: /bin/true\n  memory: null\n",
            3,
            "a: memory is empty. Write its value, or leave it out",
        ),
        ("a:\n  command: /bin/true\n  after:\n", 3, "a: after is empty"),
        ("a: {}\n", 1, "a: has no command"),
        ("a:\n  command: true\n", 2, "a: command must start with the absolute path of a program, got 'true'"),
        (
            "a:\n  command: /bin/true\n  comand: /bin/true\n",
            3,
            "a: 'comand' is not an option of a service. Did you mean",
        ),
        ("a:\n  command: /bin/true\n  zzz: 1\n", 3, "To list the options"),
        ("a:\n  command: /bin/true\n\n  start_timeout: 0\n", 4, "a: start_timeout must be from 1 to 3600"),
        ("a:\n  command: /bin/true\n  stop-timeout: 1\n  stop_timeout: 2\n", 4, "sets stop-timeout again"),
        (
            "x-ray: {comand: /bin/true}\n",
            1,
            "x-ray: 'comand' is not an option of a service. Did you mean 'command'?",
        ),
        ("a:\n  command: /bin/true\n  id: b\n", 3, "a: 'id' is not an option"),
        (
            "a:\n  command: /bin/true\n  on: first\n",
            3,
            "a: on must be the index of a node, 'any' or capability:WORD, got 'first'",
        ),
        (
            "a:\n  command: /bin/true\n  on: [1]\n",
            3,
            "a: on must be the index of a node, 'any' or capability:",
        ),
        (
            "a:\n  command: /bin/true\n  on: capability:cdn\n",
            3,
            "a: no node has the capability 'cdn' (known: redis)",
        ),
        (
            "a:\n  command: /bin/true\n  on: capability:Redis\n",
            3,
            "a: the place 'capability:Redis' is not valid",
        ),
        (
            "a:\n  failover: no\n  on: capability:redis\n  command: /bin/true\n",
            3,
            "Set on to the index of a node",
        ),
        ("a:\n  command: /bin/true\n  on: 3\n", 3, "a: no node 3: the cluster has nodes 0 to 2"),
        ("a:\n  command: /bin/true\n  monitor: 500ms\n", 3, "a: monitor must be an integer, got '500ms'"),
        ("a:\n  command: /bin/true\n  monitor: 0\n", 3, "1 to 3600"),
        ("a:\n  command: /bin/true\n  failover: maybe\n", 3, "a: failover must be yes or no, got 'maybe'"),
        ("a:\n  command: /bin/true\n  failover: no\n", 3, "Set on to the index of a node"),
        ("a:\n  command: /bin/true\n  user: [root]\n", 3, "a: user must be a single text"),
        ("a:\n  command: /bin/true\n  after: {b: c}\n", 3, "a: after must be an id or a list of ids"),
        ("a:\n  command: /bin/true\n  env: [A B]\n", 3, "a: env expects KEY=VALUE"),
        (
            "a:\n  command: /bin/true\n  env:\n    A: 1\n    B: [2]\n",
            5,
            "a: env must have a single text for B",
        ),
        ("a:\n  command: /bin/true\n  env:\n    A: 1\n    2B: 2\n", 3, "start with a digit, got '2B'"),
        ("a:\n  command: /bin/true\n  ready: tcp:x\n", 3, "a: ready must have a port"),
        (
            "a:\n  command: /bin/true\n\n  memory: lots\n",
            4,
            "a: memory must be a whole number of M, G or T, such as 512M, got 'lots'",
        ),
        ("1st: /bin/true\n", 1, "1st: id must be a letter, then"),
        ("a:\n  command: /bin/true\n  after:\n  - b\n", 3, "a: after names 'b', which is not a service"),
        ("a:\n  command: /bin/true\n  with: a\n", 3, "a: with names the service itself"),
        (
            "a: {command: /bin/true, after: b}\nb:\n  command: /bin/true\n  after: a\n",
            4,
            "circular after: a -> b -> a",
        ),
        (
            "a: /bin/true\nb:\n  command: /bin/true\n  with: a\n  apart-from: a\n",
            4,
            "a and b must run apart, but also share a node",
        ),
    ],
)
def test_what_is_wrong_is_said_with_its_line(text: str, line: int, said: str) -> None:
    found = problems(text)
    assert [one for one in found if one.startswith(f"s.yaml:{line}: ") and said in one], found


def test_what_only_a_shell_runs_is_refused_with_the_command_line_that_runs_it() -> None:
    text = "a:\n  command: /bin/mkdir -p /a && /bin/b\n  health: /bin/c || exit 1\nb: |\n  /bin/a\n  /bin/b\n"
    command, health, lines = problems(text)
    assert command.startswith("s.yaml:2: a: command contains && outside of quotes")
    assert "/bin/sh -c '/bin/mkdir -p /a && /bin/b'" in command
    assert health.startswith("s.yaml:3: a: health contains ||")
    assert lines.startswith("s.yaml:4: b: command has several lines")


@pytest.mark.parametrize(
    "text",
    [
        "w:\n  command: >\n    /bin/web\n      --root\n      /srv 'a b'\n",
        "w:\n  command: >-\n    /bin/web\n      --root\n    /srv\n\n    'a b'\n",
        "w: >\n  /bin/web\n    --root\n  /srv 'a b'\n",
        "w: |\n  /bin/web\n    --root\n    /srv 'a b'\n",
    ],
)
def test_folded_and_indented_lines_continue_a_command(text: str) -> None:
    [service] = services_of(text)
    assert words.split(service.command) == ["/bin/web", "--root", "/srv", "a b"]


def test_shell_syntax_in_a_folded_command_is_refused() -> None:
    [problem] = problems("w: >\n  /bin/web\n    80\n    > /tmp/log\n")
    assert "contains > outside of quotes" in problem


def test_what_a_cluster_has_is_not_judged_again_and_is_written_in_quotes() -> None:
    stored = Service("web", "/bin/a > /b")
    assert services_of("web: /bin/a > /b\n", services=(stored,)) == [stored]
    (again,) = services_of(write([stored]))
    assert again.command == "/bin/a '>' /b"
    assert not differing(stored, again)


def test_every_problem_is_shown_in_the_order_of_the_file() -> None:
    text = """a:
  command: sleep 5
  monitor: soon
  memory: lots
b:
  command: /bin/true
  after: [c, nobody]
  onn: 1
c:
  command: /bin/true
  after: b
"""
    lines = [int(problem.split(":")[1]) for problem in problems(text)]
    assert lines == [2, 3, 4, 7, 8, 11]


ALL = Service(
    "web",
    "/usr/bin/web --port 80 'a b'",
    on=1,
    user="nobody",
    cwd="/srv",
    env={"A": "1", "B": "x=y"},
    failover=False,
    after=("db", "oh"),
    start_timeout=90,
    stop_timeout=60,
    stop_signal="SIGINT",
    memory="512M",
    cpu="0.5",
)


@pytest.mark.parametrize(
    "text",
    [
        """
web:
  command: /usr/bin/web --port 80 'a b'
  on: node1
  User: nobody
  CWD: /srv
  env: {A: 1, B: x=y}
  no-failover: yes
  after: db, oh
  start_timeout: 90s
  stopTimeout: 1 min
  stop_signal: sigint
  memory: 512 MiB
  cpu: 50%
""",
        """
- name: web
  ExecStart: /usr/bin/web --port 80 'a b'
  "true": 1
  User: nobody
  WorkingDirectory: /srv
  Environment: [A=1, B=x=y]
  failover: False
  After: db oh
  TimeoutStartSec: 1min 30s
  TimeoutStopSec: 60.0
  KillSignal: 2
  MemoryMax: 536870912
  CPUQuota: 50 %
  Restart: always
- name: db
  command: /bin/db
- name: oh
  command: /bin/oh
""",
        """
version: "3.8"
x-env: &env {A: 1}
services:
  db: {command: /bin/db}
  oh: {command: /bin/oh}
  web:
    command: ["/usr/bin/web", "--port", "80", "a b"]
    on: 1
    x-note: mine
    user: nobody
    working_dir: /srv
    environment: {<<: *env, B: x=y}
    failover: no
    after: {db: {condition: service_healthy}, oh: {condition: service_started}}
    start-timeout: 1m30s
    stop_grace_period: 1m
    stop_signal: SIGINT
    mem_limit: 0.5g
    cpus: 0.5
    restart: unless-stopped
""",
    ],
    ids=["slips", "systemd", "compose"],
)
def test_what_has_one_meaning_is_accepted_however_it_is_written(text: str) -> None:
    stay = [Service("db", "/bin/db"), Service("oh", "/bin/oh")]
    found = {service.id: service for service in services_of(text, keep=True, services=stay)}
    assert not differing(replace(found["web"], cpu="0.5"), ALL)


def test_options_that_services_share_are_no_service() -> None:
    text = "x-common: &common\n  monitor: 5\nweb:\n  <<: *common\n  command: /bin/true\nx-ray: /bin/true\n"
    assert services_of(text) == [
        Service("web", "/bin/true", monitor=5),
        Service("x-ray", "/bin/true"),
    ]


def test_a_compose_file_of_containers_is_told_what_a_service_is() -> None:
    text = """
services:
  web:
    image: python:3
    command: /bin/sh -c 'echo $$HOME ${TAG}'
    deploy: {resources: {limits: {memory: 1G}}}
volumes: {data: }
"""
    assert [problem.split(". ")[0] for problem in problems(text)] == [
        "s.yaml:5: the variable TAG is not set",
        "s.yaml:6: web: 'deploy' is not an option of a service",
        "s.yaml:7: volumes belongs in a cluster file",
    ]
    (web,) = services_of("services: {web: {command: /bin/sh -c 'echo $$HOME'}}")
    assert web.command == "/bin/sh -c 'echo $HOME'"


def test_a_file_may_name_and_contradict_services_that_stay() -> None:
    kept = Service(id="db", command="/bin/true", apart_from=("web",))
    text = "web:\n  command: /bin/true\n  after: db\n"
    assert [service.id for service in services_of(text, keep=True, services=[kept])] == ["web"]
    (problem,) = problems(text + "  with: db\n", kept)
    assert problem.startswith("s.yaml:4: ")
    assert "apart" in problem


def test_a_service_of_the_file_takes_the_place_of_the_one_that_stays() -> None:
    kept = Service(id="web", command="/bin/true", on=1)
    assert services_of("web: /bin/false\n", keep=True, services=[kept]) == [
        Service(id="web", command="/bin/false")
    ]


def test_what_is_written_is_in_one_order_and_short() -> None:
    services = [
        Service(id="web", command="/usr/bin/web 'a b'"),
        Service(id="db", command="/usr/bin/db", on=1, failover=False, env=(("PORT", "80"),), after=("web",)),
    ]
    text = write(services, ["for\npeople"])
    assert (
        text
        == write(services[::-1], ["for\npeople"])
        == "# for people\n\ndb:\n  command: /usr/bin/db\n  on: 1\n  env:\n    PORT: '80'\n  failover: false\n"
        "  after:\n  - web\n\nweb: /usr/bin/web 'a b'\n"
    )
    assert services_of(write([])) == []


# What users may have to write, and what YAML has a meaning of its own for.
TEXTS = st.one_of(
    st.text(st.characters(codec="utf-8", exclude_characters="\0"), max_size=12),
    st.sampled_from(
        ["no", "~", "1.50", "- a", "a: b", "# a", "{}", "\n  'on': ", " a ", "a\n\n b\n", "'", '"', "\x85"]
    ),
)
IDS = st.text(string.ascii_letters + string.digits + "_-", min_size=1, max_size=6).map(
    lambda text: f"s{text}"
)
NAMES = st.text(string.ascii_letters, min_size=1, max_size=5)
PROBES = st.sampled_from(["", "tcp:80", "tcp:ADDRESS:80", "http://x:1/y", "/bin/true 'a: b'"])


@st.composite
def one_service(draw: st.DrawFn, service_id: str, others: list[str]) -> Service:
    def some() -> tuple[str, ...]:
        return tuple(draw(st.lists(st.sampled_from(others), unique=True, max_size=2))) if others else ()

    words = draw(st.lists(TEXTS.map(lambda text: "'" + text.replace("'", "'\\''") + "'"), max_size=3))
    on = draw(st.sampled_from([None, 0, 1, 2]))
    return Service(
        id=service_id,
        command=" ".join(["/bin/true", *words]),
        on=on,
        failover=on is None or draw(st.booleans()),
        user=draw(st.sampled_from(["", "nobody", "no"])),
        cwd=draw(st.sampled_from(["", "/srv/a b", "/no"])),
        env=tuple(draw(st.dictionaries(NAMES, TEXTS, max_size=2)).items()),
        monitor=draw(st.integers(1, 3600)),
        ready=draw(PROBES),
        health=draw(PROBES),
        after=some(),
        beside=some(),
        apart_from=some(),
        stop_signal=draw(st.sampled_from(["TERM", "SIGINT"])),
        memory=draw(st.sampled_from(["", "512M"])),
        cpu=draw(st.sampled_from(["", "1.5", "150%", "2"])),
    )


@st.composite
def sets_of_services(draw: st.DrawFn) -> list[Service]:
    """Sound by themselves and together: what contradicts is left out."""
    found: list[Service] = []
    for service_id in draw(st.lists(IDS, unique=True, max_size=4)):
        service = draw(one_service(service_id, [one.id for one in found]))
        if validate(service, range(3)):
            service = replace(service, command="/bin/true", env=())
        if set_problems([*found, service], range(3)):
            service = replace(service, after=(), beside=(), apart_from=())
        found.append(service)
    return found


@settings(max_examples=60)
@given(sets_of_services())
def test_what_is_written_is_read_as_the_same(services: list[Service]) -> None:
    again = services_of(write(services, ["a comment"]))
    assert again == sorted(services, key=lambda service: service.id)


@settings(max_examples=40)
@given(sets_of_services(), sets_of_services())
def test_a_plan_leads_from_any_set_to_any_other_and_ends(before: list[Service], after: list[Service]) -> None:
    present = {service.id: service for service in before}
    found = plan(after, present, before)
    for service in found.removed:
        del present[service.id]
    present |= {service.id: service for service in found.touched}
    assert set(present) == {service.id for service in after}
    assert not any(differing(present[service.id], service) for service in after)
    assert plan(after, present, found.wanted).empty
