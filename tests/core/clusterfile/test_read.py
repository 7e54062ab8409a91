"""Reading a cluster file, writing it again, and its schema."""

from dataclasses import fields
from typing import Any

import jsonschema
import pytest
import yaml
from hypothesis import given, reject
from hypothesis import strategies as st

from fabfile.core.clusterfile import keys
from fabfile.core.clusterfile.schema import schema
from fabfile.core.clusterfile.write import write
from fabfile.core.errors import UsageError
from fabfile.core.spec.cluster import Specification
from fabfile.core.spec.operators import Operator
from fabfile.core.spec.service import UNCHOSEN
from fabfile.core.spec.software import Need
from tests.pages import DOCS

from .files import KEY, OTHER_KEY, parsed, refusals

EXAMPLE = (DOCS / "examples/cluster.yaml").read_text()
VALIDATOR = jsonschema.Draft7Validator(schema())


def test_the_example_describes_an_application_and_its_database() -> None:
    spec = parsed(EXAMPLE).spec
    assert (spec.name, spec.provider, spec.size, spec.database_ids) == ("guestbook", "local", 3, ["db"])
    assert Need("package", "gunicorn") in spec.software.needs
    assert (spec.services[0].source, spec.services[0].port) == ("/repo/guestbook", UNCHOSEN)


def test_every_part_of_a_specification_has_a_key() -> None:
    keyed = {"adhoc": "hosts", "types": "node-types", "databases": "services", "software": "packages"}
    keyed |= {"redis": "services", "applications": "app", "allowed": "allow"}
    for field in fields(Specification):
        assert keyed.get(field.name, keys.word(field.name)) in keys.TOP


def test_paths_are_relative_to_the_file() -> None:
    spec = parsed(
        "name: a\nhosts: [{host: a, key: id, fence: {agent: fence_ipmilan, password-file: pw}}]\n"
        "puppet-code: puppet\nfiles: {/etc/motd: ../motd}\noperators: {alice: keys/alice.pub}\n"
    ).spec
    [host] = spec.adhoc.hosts
    assert host.fence
    paths = (host.key, host.fence.files["password_file"], spec.software.code, spec.software.files[0].source)
    assert paths == ("/repo/id", "/repo/pw", "/repo/puppet", "/motd")
    assert spec.operators == (Operator("alice", KEY),)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("sise: 3", "2: unknown key 'sise'. Did you mean 'size'?"),
        ("size: many", "2: size must be an integer"),
        ("size: 40", "2: size must be a number of nodes from 1 to 32"),
        ("size: 3\nSize: 4", "3: 'Size' sets size again"),
        ("fencing: maybe", "2: fencing must be true or false"),
        ("provider: azure", "2: provider must be one of"),
        ("provider: adhoc", "1: the file must contain a list 'hosts'"),
        ("provider: local\nhosts: [a]", "3: hosts do not apply to the provider local"),
        ("provider: local\nec2:\n  disk: 20", "4: disk does not apply to the provider local"),
        ("hosts: [a]\nsuite: bookworm", "3: suite does not apply to the provider adhoc"),
        ("hosts: [a]\nsize: 3", "2: the cluster has 3 nodes, but 1 hosts"),
        ("hosts:\n  - host: a\n    usr: b", "4: unknown key 'usr'. Did you mean 'user'?"),
        ("defaults: {user: a}", "2: defaults are settings of your own hosts"),
        ("ec2:\n  instance-typ: t3.small", "3: unknown key 'instance-typ'. Did you mean 'instance-type'?"),
        ("EC2:\n  ami: x\n  Instance_Type: big", "4: Instance_Type expects an instance type"),
        ("packages:\n  - curl\n  - Bad_Name", "4: 'Bad_Name' is not the name of a Debian package"),
        ("packages: {curl: 1}", "2: packages must be a list"),
        ("files:\n  - source: x", "3: a file needs its absolute path"),
        ("node-types: {first: web}", "2: 'first' is not the index of a node"),
        ("operators: {alice: secret-text}", "2: the key of 'alice' is not a public SSH key"),
        (
            "alerts:\n  ops:\n    webhook: https://example.org/x",
            "4: ops: webhook must be the name of a secret",
        ),
        ("services:\n  web:\n    command: /bin/true\n    monitors: 5", "5: web: 'monitors' is not an option"),
        ("services:\n  web:\n    command: /bin/true\n    after: db", "5: web: after"),
        ("services:\n  db:\n    postgresql:\n      prt: 1", "Did you mean 'port'?"),
        (
            "services:\n  db:\n    postgresql:\n      settings:\n        fsync: off",
            "6: db: settings fsync=off",
        ),
        ("size: [", "not valid YAML"),
    ],
)
def test_a_problem_has_its_line(text: str, problem: str) -> None:
    found = refusals(f"name: demo\n{text}\n")
    assert any(problem in each for each in found), found
    assert "secret-text" not in "".join(found)


def test_all_problems_are_listed_at_once() -> None:
    problems = refusals("sise: 3\nprofile: wan\nusers: [A B]\nservices: {web: relative}\n")
    assert {problem.split(":")[1] for problem in problems} == {"1", "2", "3", "4"}


@pytest.mark.parametrize("text", ["", "# nothing\n", "- a\n", "text"])
def test_another_kind_of_file_is_refused(text: str) -> None:
    assert "fab init" in refusals(text)[0]


_WORDS = st.text("abcdefgh", min_size=2, max_size=5)
_TEXTS = st.text(st.characters(codec="utf-8", categories=("L", "N", "P", "S", "Zs")), max_size=8).map(
    lambda text: text.replace("$", "$$")
)
_NEEDS = st.lists(_WORDS | st.fixed_dictionaries({"name": _WORDS, "type": st.just("web")}), max_size=3)


def _some(**options: st.SearchStrategy[Any]) -> st.SearchStrategy[dict[str, Any]]:
    return st.fixed_dictionaries({}, optional={keys.word(key): value for key, value in options.items()})


def _with(required: dict[str, Any], **options: st.SearchStrategy[Any]) -> st.SearchStrategy[dict[str, Any]]:
    return _some(**options).map(lambda optional: required | optional)


_SERVICE = st.just("/bin/sh -c 'echo $$HOME $${NODE}'") | _with(
    {"command": "/bin/sleep 1d"},
    on=st.sampled_from([0, "capability:web"]),
    env=st.dictionaries(st.sampled_from(["A", "on", "B_1"]), _TEXTS, min_size=1),
    monitor=st.integers(1, 100),
    address=st.sampled_from(["auto", "10.0.0.9"]),
    source=st.sampled_from(["./app", "/srv/$$app", f"https://example.org/a.tgz#sha256={'0' * 64}"]),
    secret=st.just(["TOKEN"]),
    memory=st.just("512M"),
)
_DATABASE = _some(
    databases=st.lists(_WORDS, min_size=1, max_size=2, unique=True),
    clients=st.just(["10.0.0.0/8"]),
    settings=st.just({"work_mem": "8MB"}),
    port=st.sampled_from([5432, 5433]),
    backup=st.just("/srv/backups"),
    conf=st.just({"a.conf": "work_mem = 4MB\n# $$5\n"}),
    locale=st.just("en_US.UTF-8"),
).map(lambda options: {"postgresql": options})
_HOST = _some(
    user=st.just("debian"),
    port=st.just(2222),
    key=st.just("keys/id"),
    jump=st.just("gate"),
    capabilities=st.just(["ssd"]),
    fence=st.just({"agent": "fence_ipmilan", "ssl-secure": "1", "password-file": "pw"}),
)
_PROVIDER = st.one_of(
    _some(size=st.integers(1, 32), outbound=st.booleans(), suite=st.just("bookworm"), link=st.just("own")),
    _some(
        region=st.just("eu-west-1"),
        spot=st.sampled_from([True, False, "keep-quorum"]),
        subnets=st.just(["subnet-01234567"]),
        disk=st.integers(8, 100),
        tags=st.just({"team": "a b"}),
        ttl=st.just("8h"),
        pem=st.just("key.pem"),
    ).map(lambda options: {"provider": "ec2", "ec2": options}),
    st.dictionaries(_WORDS, _HOST, min_size=1, max_size=3).map(
        lambda hosts: {"hosts": [{"host": name, **options} for name, options in hosts.items()]}
    ),
)
_REST = _with(
    {"name": "demo"},
    profile=st.sampled_from(["lan", "cloud"]),
    fencing=st.booleans(),
    puppet_master=st.just("puppet.example.org"),
    node_types=st.just({0: "web", 2: "redis"}),
    operators=st.sampled_from([{"alice": f"{KEY} comment"}, {"alice": "a.pub", "ci": OTHER_KEY}]),
    packages=_NEEDS,
    users=_NEEDS,
    classes=_NEEDS,
    puppet_code=st.just("puppet"),
    files=st.sampled_from(
        [{"/etc/motd": "motd"}, [{"path": "/a/b", "source": "b", "sudo": True, "type": "web"}]]
    ),
    services=_some(web=_SERVICE, no=_SERVICE, db=_DATABASE),
    alerts=_some(
        ops=st.just({"webhook": "URL", "format": "slack"}), m=st.just({"mail": "a@b.c", "smtp": "S"})
    ),
    heartbeat=st.just("BEAT"),
)


def test_the_keys_of_the_proxy_are_exported_and_in_the_schema() -> None:
    web = {"command": "/bin/true", "domain": ["*.a.org", "a.org"], "port": 8000}
    web |= {"redirect-from": ["www.a.org"], "sticky": True}
    trusted = ["203.0.113.0/24", "proxy-protocol:10.0.0.0/24"]
    spec = parsed({"name": "demo", "trusted-proxies": trusted, "services": {"web": web}}).spec
    exported = write(spec)
    assert parsed(exported).spec == spec
    assert _schema_errors(exported) == []


@given(_PROVIDER, _REST)
def test_any_valid_file_exports_to_an_equal_one(provider: dict[str, Any], rest: dict[str, Any]) -> None:
    try:
        spec = parsed(rest | provider).spec
    except UsageError:
        reject()
    exported = write(spec)
    assert parsed(exported).spec == spec
    assert write(parsed(exported).spec) == exported
    assert _schema_errors(exported) == []


def _schema_errors(text: str) -> list[str]:
    """As an editor finds them, for which `on` is a word and every key a text."""
    document = _with_text_keys(yaml.safe_load(text.replace(" on: ", " 'on': ")))
    return [error.message for error in VALIDATOR.iter_errors(document)]


def _with_text_keys(value: Any) -> Any:
    if isinstance(value, dict):
        return {str(key): _with_text_keys(item) for key, item in value.items()}
    return value


def test_the_schema_accepts_the_example() -> None:
    jsonschema.Draft7Validator.check_schema(schema())
    assert _schema_errors(EXAMPLE) == []


@pytest.mark.parametrize(
    "text",
    [
        "sise: 3",
        "size: many",
        "profile: wan",
        "services: {web: {user: a}}",
        "services: {db: {postgresql: {a: b}}}",
    ],
)
def test_the_schema_finds_mistakes(text: str) -> None:
    assert _schema_errors(f"name: demo\n{text}")
