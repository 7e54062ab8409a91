"""A service's options:

One declaration, and every view of it; one problem, in the words of where it was typed.
"""

import inspect
import re
import xml.etree.ElementTree as ET
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from fabfile import Cluster, ClusterError, Consent, Step, flows, ns
from fabfile.core.errors import UsageError
from fabfile.core.services import file
from fabfile.core.spec.database import Database
from fabfile.core.spec.options import Option, declared, option
from fabfile.core.spec.service import Service, validate
from fabfile.core.spec.service_options import FIELDS, OPTIONS, flag_help, markdown, table, takes
from fabfile.tasks import accepts, services
from fabfile.tasks.options import parse
from fabfile.tasks.options.help import parameter, untyped
from tests.core.clusterfile.files import services_of
from tests.paths import ROOT

from .conftest import Fab

AGENT = ROOT / "data/puppet/modules/sirikata_cluster/files/agents/service"


@dataclass(frozen=True)
class Coloured(Service):
    """A service with one more option, declared as the others are."""

    colour: int = option(5, "its colour", metavar="NUMBER")


def test_an_option_that_is_added_is_in_every_view() -> None:
    options = {each.name: each for each in declared(Coloured)}
    assert ("--colour=NUMBER", "colour", "5", "its colour") in table(options)
    assert "| `--colour=NUMBER` | `colour` | 5 | its colour |\n" in markdown(options)

    @accepts({parameter(each): untyped(each) for each in options.values()})
    def add(c: object, **given: str) -> None: ...

    assert inspect.signature(add).parameters["colour"].default is None
    method = takes(Coloured)(lambda self, service: service)
    assert method(None, "web", "/bin/true", colour=3) == Coloured("web", "/bin/true", colour=3)
    assert inspect.signature(method).parameters["colour"].default == 5


def test_a_default_of_zero_is_shown() -> None:
    @dataclass(frozen=True)
    class Still(Service):
        speed: int = option(0, "its speed", metavar="NUMBER")

    speed = declared(Still)[-1]
    assert speed.shown_default == "0"
    assert flag_help(speed) == "its speed (default: 0)"


def test_the_task_has_every_option_with_its_help() -> None:
    found = ns["service.add"].get_arguments()
    arguments = {argument.attr_name or argument.name: argument for argument in found}
    assert list(arguments)[:3] == ["name", "id", "command"]
    assert set(arguments) == {"name", *map(parameter, OPTIONS.values())}
    for each in OPTIONS.values():
        argument = arguments[parameter(each)]
        assert argument.help == flag_help(each)
        assert (argument.positional, argument.incrementable) == (each.required, False)
        assert argument.kind is (list if each.is_list else bool if each.type is bool else str)


def test_the_library_has_every_option_with_its_default() -> None:
    parameters = list(inspect.signature(Cluster.add_service).parameters.values())[1:]
    assert parameters == list(inspect.signature(Service).parameters.values())
    assert [each.name for each in parameters] == list(FIELDS)


def test_a_file_has_every_option() -> None:
    whole = Service(
        "web",
        "/bin/a",
        on=1,
        user="a",
        cwd="/a",
        env={"A": "1"},
        monitor=1,
        failover=False,
        address="10.0.3.50/24",
        domains=["a.org", "b.org/api"],
        redirect_from=["www.a.org"],
        sticky=True,
        max_wait=5,
        works_without_database=True,
        port=8000,
        drain_timeout=1,
        data="/a/b",
        backup_pause=5,
        pidfile="/a",
        ready="tcp:1",
        health="http://localhost:1/",
        probe_host="www.example.edu",
        log="/a",
        after="db",
        depends_on="db",
        beside="db",
        apart_from="oh",
        start_timeout=1,
        stop_timeout=1,
        stop_signal="INT",
        memory="1M",
        cpu="1",
        source="./app",
        build="make",
        migrate="./migrate && echo 'done'",
        min_uptime=1,
        database="pg/shop",
        secrets=["KEY"],
        env_from={"HOST": "database.host"},
        build_env={"B": "2"},
        open_files=4096,
        low_ports=True,
        open_ports=["27015", "7000-7010/udp"],
        scratch=["./tmp"],
        scratch_size="64M",
    )
    job = Service("job", "/bin/d", extends="db", schedule="@daily", timezone="Asia/Tokyo", time_limit=1)
    worker = Service(
        "oh",
        "/bin/c",
        kill_mode="mixed",
        image="./wiki",
        dockerfile="Containerfile",
        build_target="live",
        literal=True,
        hostname="wiki",
        local_volumes=True,
        reaches=["pg"],
        internal=True,
        read_only=True,
        cap_drop=["ALL"],
        cap_add=["CHOWN"],
        no_new_privileges=True,
        entrypoint="start",
        registry_login={"example.org": "LOGIN"},
        require_current_image=True,
        publish=["2222:22"],
        expose=["7700"],
        links=["pg:wiki-db"],
        configs={"/etc/a": "./a"},
    )
    door = Service("door", "", image="door", domains="door.example.org", port=443, tls=True)
    door = replace(door, password="LOGIN", allow_from=["10.0.0.0/8"], rate_limit=["10/s", "/login=5/m"])
    door = replace(door, error_page="./sorry.html")
    setup = Service(
        "setup", "", image="setup", run_once=True, on=0, failover=False, data="/srv/a", data_mount="/a"
    )
    containers = [worker, door, setup]
    text = file.write([whole, job, Service("db", "/bin/b"), *containers])
    read = services_of(text, databases=(Database(id="pg", address="auto"),))
    assert [service for service in read if service.id not in ("db", "oh")] == [door, job, setup, whole]
    assert {key for service in (whole, job, *containers) for key in file.plain(service)} == {
        each.word for each in OPTIONS.values()
    } - {
        "id",
        "copies",
        "redis",
        "volumes",
    }


def described(element: ET.Element | None) -> str:
    text = (element.text if element is not None else "") or ""
    return text[:1].lower() + text[1:] if text[1:2].islower() else text


@pytest.mark.parametrize(
    "option", [each for each in OPTIONS.values() if each.parameter], ids=lambda each: each.name
)
def test_the_agent_describes_an_option_as_it_is_declared(option: Option) -> None:
    found = meta_data()[option.name]
    content = found.find("content")
    assert content is not None
    assert found.get("required") == str(int(option.required))
    assert described(found.find("shortdesc")) == option.help
    assert content.get("type") == {int: "integer", bool: "boolean"}.get(option.type, "string")
    default = "" if " " in option.shown_default or option.shown_default == "none" else option.shown_default
    assert content.get("default", "") == default


def test_the_agent_has_no_other_parameters() -> None:
    assert list(meta_data()) == [each.name for each in FIELDS.values() if each.parameter]


def meta_data() -> dict[str, ET.Element]:
    """The parameters of the agent's meta-data."""
    text = re.search(r"<<'END'\n(.*?)\nEND\n", AGENT.read_text(), re.DOTALL)
    assert text is not None
    return {each.get("name", ""): each for each in ET.fromstring(text[1]).iter("parameter")}


def typed(**options: object) -> tuple[Service, list[str]]:
    """What the task makes of these options, and its problems."""
    given = {name: each.default for name, each in inspect.signature(services.add).parameters.items()}
    found = parse.Typed()
    service = parse.service({**given, "id": "web", "command": "/bin/true", **options}, found)
    return service, list(map(str, found.problems))


def test_a_variable_without_a_value_takes_that_of_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PASSWORD", "a=b c")
    monkeypatch.delenv("NOBODY", raising=False)
    assert typed(env=["PASSWORD", "A=1"]) == (
        Service("web", "/bin/true", env={"PASSWORD": "a=b c", "A": "1"}),
        [],
    )
    _, (problem,) = typed(env=["NOBODY"])
    assert problem == "env expects KEY=VALUE, got 'NOBODY', and no environment variable has that name"


def test_an_option_that_is_typed_empty_is_refused(fab: Fab) -> None:
    fab("local.create", "demo", "2")
    done = fab("service.add", "demo", "web", "/bin/true", "--user=", "--on=node1", "--monitor=1m")
    assert (
        done.stderr
        == "error: --user is empty. Write its value, or leave it out for the default, an account of its own\n"
    )
    assert done.returncode == 2


def test_a_problem_is_told_in_the_words_of_where_it_was_typed(fab: Fab, tmp_path: Path) -> None:
    fab("local.create", "demo", "2")
    typed = fab("service.add", "demo", "web", "/bin/true", "--stop-timeout=0", "--with=db", "--no-failover")
    assert typed.stderr.splitlines() == [
        "error: web: --stop-timeout must be from 1 to 3600 seconds, got 0",
        "error: web: without failover a service must be bound to a node. Set --on to the index of a node",
        "error: web: --with names 'db', which is not a service (known: none)",
    ]
    text = "web:\n  command: /bin/true\n  stop-timeout: 0\n  failover: no\n  with: db\n"
    with pytest.raises(UsageError) as raised:
        services_of(text, size=2)
    assert str(raised.value).splitlines() == [
        "s.yaml:3: web: stop-timeout must be from 1 to 3600 seconds, got 0",
        ("s.yaml:4: web: without failover a service must be bound to a node. Set on to the index of a node"),
        "s.yaml:5: web: with names 'db', which is not a service (known: none)",
    ]
    problems = validate(Service("web", "/bin/true", stop_timeout=0), range(2))
    assert list(map(str, problems)) == ["web: stop_timeout must be from 1 to 3600 seconds, got 0"]


@pytest.mark.parametrize("flags", [[], ["--delete-data"]])
def test_up_needs_no_file_for_the_consent_to_go_on_without_lost_data(
    fab: Fab, monkeypatch: pytest.MonkeyPatch, flags: list[str]
) -> None:
    def prepare(session: object, wanted: object, consent: Consent) -> None:
        consent.require([Step("node0", "copy the last replica", consent="delete_data")])
        raise ClusterError("it goes on")

    monkeypatch.setattr(flows.up, "prepare", prepare)
    monkeypatch.setattr(flows.machines.boot, "require_room", lambda *arguments: None)
    fab("local.create", "demo", "2")
    assert ("it goes on" if flags else "add --delete-data") in fab("up", "demo", *flags).stderr
