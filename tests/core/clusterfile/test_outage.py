"""Which changes of a file are applied while node0 is down."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.clusterfile.edits import edits
from fabfile.core.clusterfile.outage import Division, divide
from fabfile.core.clusterfile.wanted import Wanted
from fabfile.core.services.plan import Facts, Goal, plan

from .files import KEY, parsed

SLEEP = {"command": "/bin/sleep 1"}
BOUND = {**SLEEP, "on": 0, "failover": False}
SERVICES = {"web": SLEEP, "bound": BOUND, "client": {**SLEEP, "after": "bound"}}
FILE = {"name": "demo", "hosts": ["one", "two", "three"], "services": SERVICES}
SAVED = parsed(FILE).spec


def divided(services: dict[str, Any], *, has_master: bool = False, **keys: Any) -> Division:
    file = parsed({**FILE, **keys, "services": SERVICES | services})
    wanted = Wanted(
        settings=edits(SAVED, file).grown,
        final=edits(SAVED, file).final,
        software=file.spec.software,
        databases=file.spec.databases,
        services=Goal(services=file.spec.services, remove_others=True, remove_strays=True),
    )
    return divide(SAVED, wanted, [0], has_master=has_master)


def test_only_the_settings_that_a_returning_host_fetches_are_saved() -> None:
    parts = divided(
        {}, acme="letsencrypt", metrics=True, volumes={"media": {}}, hosts=[*FILE["hosts"], "four"]
    )
    assert parts.now.settings == replace(SAVED, acme="letsencrypt")


@pytest.mark.parametrize("has_master", [True, False])
def test_a_package_needs_the_master_and_holds_no_service_back(has_master: bool) -> None:
    parts = divided({}, packages=["hello"], has_master=has_master)
    assert (parts.now.software is not None, parts.later.software is None) == (has_master, has_master)
    assert parts.now.services


@pytest.mark.parametrize(
    ("services", "keys"),
    [
        ({"db": {"postgresql": {}}, "web": {**SLEEP, "database": "db"}}, {}),
        ({"queue": {"redis": {}}, "web": {**SLEEP, "redis": "queue"}}, {}),
        ({"web": {**SLEEP, "volumes": ["media:/srv/media"]}}, {"volumes": {"media": {}}}),
        ({"web": {**SLEEP, "user": "shop"}}, {"users": ["shop"]}),
        ({"web": BOUND}, {}),
        ({"new": BOUND}, {}),
    ],
)
def test_all_services_wait_if_one_needs_what_waits(services: dict[str, Any], keys: dict[str, Any]) -> None:
    parts = divided(services, **keys)
    assert parts.now.services is None
    assert parts.later.services


def test_services_that_need_the_host_are_neither_changed_nor_removed() -> None:
    parts = divided({"web": {"command": "/bin/sleep 2"}, "bound": {**BOUND, "command": "/bin/sleep 2"}})
    facts = Facts(present={service.id: service for service in SAVED.services}, running={"web"})

    assert {step.subject for step in plan(SAVED, parts.now.services, facts)} == {"web"}
    assert [step.subject for step in parts.unfinished] == ["bound"]


def test_the_host_still_has_to_learn_of_other_operators() -> None:
    parts = divided({}, operators={"alice": KEY})
    assert parts.now.settings.operators
    assert [step.subject for step in parts.unfinished] == ["node0"]
