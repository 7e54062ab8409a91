"""Any valid file can follow any other, on a simulated cluster with a proxy."""

import itertools
import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

import pytest

from fabfile.core.errors import ClusterError, UsageError
from fabfile.core.services import file as service_file
from fabfile.core.services.capacity import wish_problems
from fabfile.core.spec import family
from fabfile.core.spec.routes import routes_of
from fabfile.core.spec.service import Service, validate
from fabfile.flows.services import add, apply
from tests.builders import service
from tests.flows.sites import INDEXES, SHOP, Site, simulated_site


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with simulated_site(tmp_path) as made:
        made.apply(made.web("site"), worker("site"))
        yield made


def worker(base: str, **changes: Any) -> Service:
    return service("worker", extends=base, **changes)


@pytest.mark.parametrize("changes", [{}, {"port": 8001}, {"port": 8001, "copies": ""}])
def test_a_service_that_a_worker_extends_is_renamed_without_an_outage(
    site: Site, changes: dict[str, Any]
) -> None:
    site.apply(site.web("shop", **changes), worker("shop"))
    assert site.whole() == {"shop", "worker"}
    assert not site.outages
    assert not site.cluster.failures


def test_a_base_without_a_domain_is_renamed(site: Site) -> None:
    for name in ("base", "renamed"):
        site.apply(service(name, source=site.source()), worker(name))
        assert site.whole() == {name, "worker"}


@pytest.mark.parametrize("broken", ["shop", "worker"])
def test_the_domain_stays_if_its_new_service_or_its_worker_does_not_start(site: Site, broken: str) -> None:
    wanted = [site.web("shop"), worker("shop", env={"MODE": "fine"})]
    wanted = [replace(known, env={"MODE": "exits"}) if known.id == broken else known for known in wanted]
    with pytest.raises(ClusterError, match=rf"{broken} failed on node0(?s:.*)The requests stay with site"):
        site.apply(*wanted)
    assert site.whole() == {"site", "worker"}
    assert not site.outages


@pytest.mark.parametrize("domain", [SHOP, f"{SHOP}/api"])
@pytest.mark.parametrize("exists", [False, True])
def test_requests_pass_to_a_service_only_when_it_is_ready(site: Site, domain: str, exists: bool) -> None:
    if exists:
        site.apply(site.web("site"), site.web("next", port=0, domains=[]))
    former = site.web("site", port=0, domains=[]) if domain == SHOP else site.web("site")
    site.apply(former, site.web("next", port=8001, domains=[domain]))
    assert site.whole() == {"site", "next"}
    assert not site.outages


def test_the_plan_announces_an_outage_that_a_port_makes_unavoidable(site: Site) -> None:
    [step] = [step for step in site.plan(site.web("shop", copies="")) if "outage" in step.action]
    assert (step.subject, step.effect) == ("shop", "restart")
    assert step.details == ("requests fail until it is ready, since site has its port 8000",)

    shown = apply.apply(site.cluster.session, [site.web("shop", copies="")], compare=True).lines()
    assert f"~ shop: take over from site, with an outage: https://{SHOP}" in shown


def test_a_new_service_starts_with_a_port_after_its_holder_has_left_it(site: Site) -> None:
    site.apply(site.web("site", port=8001), site.web("blog", domains=["blog.test"]))
    assert site.whole() == {"site", "blog"}
    assert not site.cluster.failures


def test_copies_cannot_swap_their_ports_at_once(site: Site) -> None:
    site.apply(site.web("site"), site.web("blog", port=8001, domains=["blog.test"]))
    with pytest.raises(UsageError, match="an unused port, then apply the rest"):
        site.plan(site.web("site", port=8001), site.web("blog", domains=["blog.test"]))


def test_single_services_swap_their_ports_unless_they_are_bound_to_one_node(site: Site) -> None:
    def pair(ports: tuple[int, int], **place: Any) -> list[Service]:
        first = site.web("site", port=ports[0], copies="", **place)
        return [first, site.web("blog", port=ports[1], copies="", domains=["blog.test"], **place)]

    site.apply(*pair((8000, 8001), on=1, failover=False))
    with pytest.raises(UsageError, match="an unused port, then apply the rest"):
        site.plan(*pair((8001, 8000), on=1, failover=False))

    site.apply(*pair((8000, 8001)))
    site.apply(*pair((8001, 8000)))
    assert site.whole() == {"site", "blog"}


@pytest.mark.parametrize("then", ["again", "up"])
def test_after_any_interruption_of_a_renaming_the_site_is_served(site: Site, then: str) -> None:
    def rename() -> None:
        site.apply(site.web("shop"), worker("shop"))

    restore = site.cluster.snapshot()
    routes = site.routes
    for count in itertools.count():
        restore()
        site.routes = routes
        if not site.cluster.killed(rename, after=count):
            break
        if then == "again":
            rename()
            assert site.routes[0].service == "shop"
        site.up()
        [route] = site.routes
        assert len(site.cluster.running(route.service)) == 3
        assert site.cluster.running("worker")[0]["extends"] == route.service
        assert "trial" not in site.cluster.cib


def test_an_interrupted_addition_that_takes_a_path_over_can_be_repeated(site: Site) -> None:
    def add_api() -> None:
        add.add(site.cluster.session, site.web("api", port=8001, domains=[f"{SHOP}/api"]))

    restore = site.cluster.snapshot()
    for count in itertools.count():
        restore()
        if not site.cluster.killed(add_api, after=count):
            break
        add_api()
        site.up()
        assert site.whole() == {"site", "worker", "api"}


IDS = ("a", "b", "c")


def random_file(site: Site, random: Random) -> list[Service]:
    """The services of a valid file.  Their ports differ."""
    services: list[Service] = []
    ports = random.sample([8000, 8001, 8002], 3)
    for service_id in random.sample(IDS, random.randint(1, 3)):
        base, first, peer = random.choices([*IDS, "none"], k=3)
        options: list[dict[str, Any]] = [
            {"extends": base},
            {"source": site.source(random.choice("112"))},
            {"copies": "all"},
            {"domains": [random.choice([SHOP, f"{SHOP}/api", "blog.test"])], "port": ports.pop()},
            random.choice([{"address": "10.0.0.1"}, {"schedule": "0 3 * * *"}, {}]),
            {"after": [first]},
            {"env_from": {"PEER": f"{peer}.address"}},
        ]
        known = service(service_id)
        for option in options:
            candidate = replace(known, **option)
            file = [*services, candidate]
            problems = validate(candidate, INDEXES) + wish_problems(file, INDEXES)
            if random.random() < 0.7 and not (problems or family.source_problems(file)):
                known = candidate
        services.append(known)
    return services


@pytest.mark.parametrize("seed", range(int(os.environ.get("CAMPAIGN_ROUNDS", 30))))
def test_any_valid_file_is_applied_or_refused_before_any_change(tmp_path: Path, seed: int) -> None:
    random = Random(seed)
    with simulated_site(tmp_path) as site:
        first = random_file(site, random)
        second = random_file(site, random)
        print(service_file.write(first, ["first"]), service_file.write(second, ["second"]))
        site.apply(*first)
        try:
            steps = site.plan(*second)
        except UsageError as refusal:
            if "then apply the rest" in str(refusal):
                return
            raise

        site.apply(*second)
        assert site.whole() == {known.id for known in second}
        announced = {step.subject for step in steps if step.effect == "restart"}
        owners = {str(route): route.service for route in routes_of(second)}
        kept = owners.keys() & {str(route) for route in routes_of(first)}
        assert {owners[url] for url in site.outages & kept} <= announced
        assert not site.plan(*second)
