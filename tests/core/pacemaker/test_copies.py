"""Agents in place of command lines, and copies on several nodes, in Pacemaker's configuration."""

import xml.etree.ElementTree as ET

import pytest

from fabfile.core.pacemaker.cib import parse_services
from fabfile.core.services.change import drop, put, raise_timeouts, restore, satisfied_by_standbys
from fabfile.core.spec.service import Service, validate
from tests.builders import nodes, service

from .test_addresses import cib_of

REDIS = service(
    "db", "ocf:heartbeat:redis port=6380 'config=/etc/a b'", copies="promotable", address="10.0.3.50"
)
CRON = service("cron", "systemd:cron", copies="all")
WEB = service("web", after=("db",), beside=("cron",))


def read(cib: ET.Element) -> dict[str, Service]:
    return parse_services(ET.tostring(cib, encoding="unicode"), nodes())


def test_agents_and_copies_are_read_as_they_were_written() -> None:
    assert read(cib_of(REDIS, CRON, WEB)) == {"db": REDIS, "cron": CRON, "web": WEB}


def test_constraints_name_the_clone_which_pacemaker_does_not_find_by_its_resource() -> None:
    constraints = {each.get("id"): each for each in cib_of(REDIS, CRON, WEB).iterfind(".//constraints/*")}
    assert constraints["web.after.db"].get("first") == "db.copies"
    assert constraints["web.with.cron"].get("with-rsc") == "cron.copies"
    follows = constraints["db.at.address.10.0.3.50"]
    assert [follows.get(name) for name in ("rsc", "with-rsc", "with-rsc-role")] == [
        "address.10.0.3.50",
        "db.copies",
        "Promoted",
    ]


@pytest.mark.parametrize(
    ("web", "roles"),
    [
        (service("web", after="db"), {"first-action": "promote", "then-action": "start"}),
        (service("web", beside="db"), {"with-rsc-role": "Promoted"}),
        (service("web", apart_from="db"), {"with-rsc-role": "Promoted"}),
        (service("web", beside="db", copies="all"), {}),
        (
            service("web", REDIS.command, beside="db", copies="promotable"),
            {"rsc-role": "Promoted", "with-rsc-role": "Promoted"},
        ),
    ],
)
def test_a_relation_means_the_promoted_instance_while_there_is_one(
    web: Service, roles: dict[str, str]
) -> None:
    def written() -> dict[str, str]:
        relations = [*cib.iter("rsc_order"), *cib.iter("rsc_colocation")]
        [relation] = (each for each in relations if "web." in each.attrib["id"])
        return {name: value for name, value in relation.items() if name.endswith(("role", "action"))}

    cib = cib_of(REDIS)
    put(cib, [web], nodes())
    assert (written(), read(cib)["web"]) == (roles, web)
    put(cib, [service("db", REDIS.command)], nodes())
    assert written() == {}


def test_a_relation_without_its_role_is_found() -> None:
    cib = cib_of(REDIS, CRON, WEB)
    assert satisfied_by_standbys(ET.tostring(cib, encoding="unicode")) == set()
    del cib.findall(".//rsc_order[@id='web.after.db']")[0].attrib["first-action"]
    assert satisfied_by_standbys(ET.tostring(cib, encoding="unicode")) == {"web"}


def test_advised_timeouts_apply_unless_the_user_chose_one_and_are_no_change_of_the_service() -> None:
    cib = cib_of()
    for db, stop in [
        (service("db", REDIS.command), "120s"),
        (service("db", REDIS.command, stop_timeout=5), "25s"),
    ]:
        put(cib, [db], nodes())
        raise_timeouts(cib, [db], {"db": {"start": 20, "stop": 120, "monitor": 60}})
        timeouts = {operation.get("name"): operation.get("timeout") for operation in cib.iter("op")}
        assert timeouts == {"start": "70s", "stop": stop, "monitor": "60s"}
        assert read(cib) == {"db": db}


def test_copies_change_their_kind_and_end_and_a_failed_change_restores_them() -> None:
    cib, before = cib_of(REDIS, WEB), cib_of(REDIS, WEB)
    every = service("db", REDIS.command, copies="all")
    put(cib, [every], nodes())
    assert read(cib)["db"] == every
    one = service("db", REDIS.command)
    put(cib, [one], nodes())
    assert read(cib) == {"db": one, "web": service("web", after=("db",), beside=("cron",))}
    restore(cib, before, ["db"])
    assert read(cib) == read(before)
    drop(cib, ["db", "web"])
    assert not list(next(cib.iter("resources")))


@pytest.mark.parametrize(
    ("wrong", "text"),
    [
        (service(command="ocf:redis"), "must name an agent as ocf:PROVIDER:NAME or systemd:UNIT"),
        (service(command="ocf:heartbeat:redis port"), "expects KEY=VALUE after the agent, got 'port'"),
        (service(command="ocf:heartbeat:redis a=1 a=2"), "sets a 2 times"),
        (service(command="systemd:cron a=1"), "units have none"),
        (service(command="ocf:heartbeat:redis 'port=1"), 'got "ocf:heartbeat:redis \'port=1"'),
        (service(command="ocf:sirikata:service command=/bin/true"), "which runs what service.add"),
        (service(command="systemd:cron", user="joe"), "applies to command lines, not to systemd:cron"),
        (service(copies="two"), "must be a number from 1 to 99, all or promotable, got 'two'"),
        (service(copies="promotable"), "a command line has no primary copy"),
        (service(copies="all", on=1, failover=False), "binds it to one node"),
    ],
)
def test_what_cannot_run_is_refused(wrong: Service, text: str) -> None:
    assert any(text in problem for problem in validate(wrong, range(3)))
