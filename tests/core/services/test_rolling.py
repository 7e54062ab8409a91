"""Services with releases in Pacemaker's configuration, and their update one node at a time."""

import xml.etree.ElementTree as ET
from dataclasses import replace

import pytest

from fabfile.core.pacemaker.cib import agent_parameters, parse_services
from fabfile.core.preview import of_kind
from fabfile.core.services import change, rolling
from fabfile.core.services.capacity import wish_problems
from fabfile.core.services.plan import Facts, Goal, plan
from fabfile.core.services.steps import Add, Change, Save, Switch
from fabfile.core.spec.service import Service, validate
from tests.builders import nodes, service, spec

NAMES = ["node0", "node1", "node2"]
OLD = service(
    command="./serve",
    source="/home/zoë/my app",
    build="make &&\nmake 'test'",
    secrets=["A", "B"],
    min_uptime=9,
    release="old",
    secrets_version="1",
    copies="all",
    address="10.0.3.50",
    env={"GONE": "1"},
)
NEW = replace(OLD, release="new", env=(), build="")


def configured(*services: Service) -> ET.Element:
    cib = ET.fromstring('<cib validate-with="pacemaker-4.0"><configuration/></cib>')
    change.put(cib, services, nodes())
    return cib


def text(cib: ET.Element) -> str:
    return ET.tostring(cib, encoding="unicode")


def test_a_service_with_a_release_is_read_back_from_printable_text() -> None:
    assert text(configured(OLD)).isascii()
    assert parse_services(text(configured(OLD)), nodes()) == {"web": OLD}


def test_nodes_keep_their_parameters_until_the_update_reaches_them() -> None:
    cib = configured(OLD)
    waiting = rolling.outdated(text(cib), NEW, NAMES)
    del waiting["node1"]
    change.put(cib, [NEW], nodes())
    rolling.hold_back(cib, "web", waiting)

    assert rolling.unfinished(text(cib)) == {"web"}
    assert rolling.outdated(text(cib), NEW, NAMES) == dict.fromkeys(["node0", "node2"], agent_parameters(OLD))
    assert list(rolling.outdated(text(cib), OLD, NAMES)) == ["node1"]
    assert parse_services(text(cib), nodes()) == {"web": NEW}

    change.put(cib, [NEW], nodes())
    assert rolling.unfinished(text(cib)) == set()
    assert not list(cib.iterfind(".//instance_attributes/rule"))


def test_removed_copies_leave_no_address_and_no_constraint() -> None:
    cib = configured(OLD)
    change.drop(cib, ["web"])
    assert [element.get("id") for element in cib.iter() if element.get("id")] == []


@pytest.mark.parametrize("relation", [{"database": "db"}, {"after": "db"}])
def test_copies_wait_for_a_primary_on_any_node(relation: dict[str, str]) -> None:
    database = service("db", "ocf:heartbeat:redis", copies="promotable")
    cib = configured(database, service(copies="all", **relation))
    assert cib.find(".//clone[@id='web.copies']//nvpair[@name='interleave']").get("value") == "false"
    [order] = cib.iter("rsc_order")
    assert (order.get("first"), order.get("first-action")) == ("db.copies", "promote")
    assert order.get("symmetrical") == ("false" if "database" in relation else "true")


def test_a_file_changes_relations_at_once_and_releases_afterwards() -> None:
    job = service("job")
    wanted = replace(NEW, after=("job",))
    facts = Facts(present={"web": OLD}, running=["web"])
    steps = plan(spec(services=(OLD,)), Goal(services=[job, wanted]), facts)
    assert [(type(step), step.service) for step in of_kind(steps, Save)] == [
        (Add, job),
        (Change, replace(OLD, after=("job",))),
        (Switch, wanted),
    ]


def test_the_services_that_start_after_a_restarted_one_are_marked_too() -> None:
    services = (service("a"), service("b", after="a"), service("c", after="b"), service("idle", after="a"))
    facts = Facts(present={known.id: known for known in services}, running=["a", "b", "c"])
    steps = plan(spec(services=services), Goal(services=[service("a", "/bin/other")]), facts)
    assert [(step.subject, step.effect) for step in steps] == [(name, "restart") for name in "abc"]


@pytest.mark.parametrize(
    ("wrong", "problem"),
    [
        (service(command="./serve"), "a relative path needs source"),
        (service(command="./serve >log", source="/app", cwd="src"), ""),
        (service(migrate="./migrate"), ""),
        (service(source="https://example.edu/app.tar"), "must end in #sha256="),
        (service(source="https://joe:pw@example.edu/app.tar"), "must not contain a user or a password"),
        (service(secrets=["KEY=value"]), "expects only the name"),
        (service(secrets=["KEY"], env={"KEY": "1"}), "KEY is in both"),
        (service(database="db", env={"DATABASE_URL": "x"}), "sets DATABASE_URL"),
        (service(database="other"), "'other', which is not a database (known: db)"),
        (service(command="systemd:cron", source="/app"), "applies to command lines"),
        (service(command="/bin/serve ADDRESS", copies="all", address="10.0.3.50"), "cannot bind to it"),
    ],
)
def test_options_that_cannot_work_are_refused(wrong: Service, problem: str) -> None:
    problems = validate(wrong, range(3)) + wish_problems([wrong], range(3), databases=["db"])
    assert [problem in found for found in problems] == ([True] if problem else [])
