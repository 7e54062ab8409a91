"""Domains and the options of the proxy, as a file states them."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.files.yaml import dump
from fabfile.core.pacemaker.cib import parse_services, services_xml
from fabfile.core.proxy import bundle
from fabfile.core.releases import history
from fabfile.core.services.plan import Facts, Goal, plan
from fabfile.core.spec.previews import preview_ports
from fabfile.core.spec.routes import during_change, routes_of
from tests.builders import nodes, service, spec
from tests.core.clusterfile.files import parsed, refusals

WEB = {"command": "/bin/true", "domain": "shop.example.org", "port": 8000}
GUARDED = WEB | {"password": "LOGIN"}


def refused(services: dict[str, Any], **keys: Any) -> str:
    return "\n".join(refusals(dump({"name": "demo", **keys, "services": services})))


@pytest.mark.parametrize(
    ("domain", "advice"),
    [
        ("https://shop.example.org", "without a scheme"),
        ("bücher.example.org", "xn--"),
        ("*.org", "two labels after *"),
        ("*", "must be a name"),
        ("*.*.example.org", "must be a name"),
        ("shop*.example.org", "must be a name"),
        ("shop.example.org:8443", "without a port"),
        ("10.0.0.1", "must be a name"),
        ("shop.example.org}", "must be a name"),
        ("shop.example.org#", "must be a name"),
        ("-m.example.org", "must be a name"),
        ("a." * 101 + "org", "must be a name"),
        ("shop.example.org/a%[src]", "must have a path"),
        ("shop.example.org/../b", "must have a path"),
        ("shop.example.org//b", "must have a path"),
    ],
)
def test_a_domain_that_is_no_name_with_a_path_is_refused(domain: str, advice: str) -> None:
    assert advice in refused({"web": WEB | {"domain": domain}})


@pytest.mark.parametrize(
    ("services", "sentence"),
    [
        ({"web": {"command": "/bin/true", "domain": "a.org"}}, "domain needs port"),
        ({"web": {"command": "/bin/true", "port": 8000}}, "port is for the proxy: add domain"),
        ({"web": {"command": "/bin/true", "sticky": True}}, "sticky is for the proxy: add domain"),
        ({"web": {"command": "/bin/true", "redirect-from": "a.org"}}, "redirect-from is for the proxy"),
        ({"web": WEB | {"sticky": "cookie"}}, "sticky must be"),
        ({"web": WEB | {"redirect-from": "www.example.org/a"}}, "without a path, a port or *"),
        ({"web": WEB | {"redirect-from": "SHOP.example.org"}}, "would redirect shop.example.org to itself"),
        ({"web": WEB | {"domain": "*.a.org", "redirect-from": "a.org"}}, "needs a target"),
        (
            {"a": WEB, "b": WEB | {"domain": "b.org", "redirect-from": "shop.example.org"}},
            "redirect-from: a has shop.example.org already",
        ),
        ({"web": {"command": "/bin/true", "password": "LOGIN"}}, "password is for the proxy: add domain"),
        ({"web": WEB | {"allow-from": "10.0.0.1/8"}}, "allow-from must be an IP address or a network"),
        ({"web": WEB | {"allow-from": "office.example.org"}}, "allow-from must be an IP address"),
        ({"web": WEB | {"allow-from": []}}, "allow-from is empty"),
        ({"web": WEB | {"password": ""}}, "password is empty"),
        ({"web": WEB | {"rate-limit": 10}}, "rate-limit must be requests per s, m or h"),
        ({"web": WEB | {"rate-limit": "0/s"}}, "rate-limit must be"),
        ({"web": WEB | {"rate-limit": "/a}=1/s"}}, "rate-limit must be"),
        ({"web": WEB | {"rate-limit": ["10/s", "100/m"]}}, "has 2 limits for all paths"),
        ({"web": GUARDED | {"publish": "9000:8000"}}, "publish would let visitors in without password"),
        ({"web": GUARDED | {"open-ports": 8000}}, "open-ports would let visitors in without password"),
        ({"web": WEB | {"rate-limit": "1/s", "address": "auto"}}, "address would let visitors in"),
        ({"web": GUARDED, "b": WEB | {"domain": "b.org"}}, "port leads to port 8000, where web is guarded"),
        ({"web": GUARDED, "b": {"command": "/bin/b", "publish": "9000:8000"}}, "publish leads to port 8000"),
        ({"web": GUARDED, "b": {"command": "/bin/b", "open-ports": "7000-9000"}}, "open-ports leads to port"),
        ({"web": WEB | {"port": 443}}, "must not be 443, which the proxy uses"),
        ({"web": WEB | {"port": "1m"}}, "port must be an integer"),
        ({"web": WEB | {"command": "systemd:nginx"}}, "domain applies to command lines"),
        ({"a": WEB, "b": WEB | {"domain": "SHOP.example.org/"}}, "a has shop.example.org already"),
        (
            {"a": WEB | {"copies": "all"}, "b": WEB | {"copies": "all", "domain": "b.org"}},
            "port 8000 belongs to a on every node",
        ),
    ],
)
def test_services_that_the_proxy_could_not_serve_are_refused(services: dict[str, Any], sentence: str) -> None:
    assert sentence in refused(services)


@pytest.mark.parametrize(
    ("keys", "sentence"),
    [
        ({"acme": "http://ca.example.org/dir"}, "acme must be letsencrypt"),
        ({"acme-root": "ROOT"}, "acme-root needs acme"),
        ({"acme-check": False}, "acme-check needs acme"),
        ({"certificates": ["./shop.pem"]}, "the name of a secret"),
        ({"trusted-proxies": ["cloudflare"]}, "a network of your CDN or balancer"),
        ({"trusted-proxies": ["proxy-protocol:10.0.0.1/24"]}, "a network of your CDN or balancer"),
        ({"trusted-proxies": ["0.0.0.0/0"]}, "and not /0"),
        ({"trusted-proxies": ["fe80::%a b/64"]}, "a network of your CDN or balancer"),
        ({"proxy-address": "127.0.0.1"}, "an IP address, auto or none"),
        ({"proxy-address": "auto", "hosts": ["a"]}, "only you know which addresses are unused"),
    ],
)
def test_a_wrong_option_of_the_proxy_is_refused(keys: dict[str, Any], sentence: str) -> None:
    assert sentence in refused({"web": WEB}, **keys)


@pytest.mark.parametrize("keys", [{"certificates": ["a private key"]}, {"acme-root": "a private key"}])
def test_a_secret_that_was_written_in_place_of_its_name_is_not_repeated(keys: dict[str, Any]) -> None:
    refusal = refused({"web": WEB}, **keys)
    assert "must be the name of a secret" in refusal
    assert "private key" not in refusal


def test_a_login_that_was_written_in_place_of_its_secret_is_not_repeated() -> None:
    refusal = refused({"web": WEB | {"password": "alice:open sesame"}})
    assert "password must be the name of a secret" in refusal
    assert "sesame" not in refusal


@pytest.mark.parametrize(
    ("keys", "image", "is_refused"),
    [
        ({}, "", False),
        ({"firewall": False}, "", True),
        ({"close-ports": False}, "", True),
        ({"firewall": False}, "wiki", False),
    ],
)
def test_a_guard_on_own_hosts_needs_the_firewall(keys: dict[str, Any], image: str, is_refused: bool) -> None:
    cluster = parsed(
        {"name": "demo", "hosts": ["a"], **keys, "services": {"web": GUARDED | {"image": image}}}
    ).spec
    assert bool(bundle.open_port_problems(cluster, cluster.services)) == is_refused


def test_a_guard_restarts_nothing_and_outlasts_a_rollback() -> None:
    web = service(domains=["a.org"], port=8000)
    guarded = replace(web, password="LOGIN", allow_from=["10.0.0.0/8"], rate_limit=["10/s", "/login=5/m"])
    guarded = replace(guarded, error_page="/srv/sorry.html", error_page_version="1")
    steps = plan(
        spec(services=(web,)), Goal(services=[guarded]), Facts(present={"web": web}, running=["web"])
    )
    assert [(step.action, step.effect) for step in steps] == [
        ("serve it by name: https://a.org", ""),
        ("change", ""),
    ]
    assert history.with_settings(guarded, web) == guarded
    assert parse_services(services_xml([guarded], nodes()), nodes()) == {"web": guarded}


def test_a_service_with_domains_returns_from_pacemakers_configuration() -> None:
    entry = WEB | {"domain": "a.org, b.org/x, *.c.org", "redirect-from": "www.a.org", "sticky": True}
    [web] = parsed({"name": "demo", "services": {"web": entry}}).spec.services
    xml = services_xml([web], nodes())
    assert parse_services(xml, nodes()) == {"web": web}
    assert 'name="stop" interval="0s" timeout="45s"' in xml


def test_former_names_stay_while_a_change_can_still_fail() -> None:
    saved = [service("web", domains=["old.org", "moved.org"])]
    wanted = [service("web", domains=["new.org"]), service("api", domains=["moved.org"])]
    routes = {str(route): route.service for route in during_change(saved, wanted)}
    assert routes == {"old.org": "web", "new.org": "web", "moved.org": "api"}


def test_a_new_name_restarts_nothing_and_the_last_one_takes_the_proxy_along() -> None:
    web = service(domains=["a.org"], port=8000)
    renamed = service(domains=["b.org"], port=8000)
    facts = Facts(present={"web": web}, running=["web"])
    steps = plan(spec(services=(web,)), Goal(services=[renamed]), facts)
    assert [(step.action, step.effect) for step in steps] == [
        ("serve it by name: https://b.org", ""),
        ("change", ""),
    ]
    removal = plan(spec(services=(web,)), Goal(services=[], remove_others=True), facts)
    assert "remove the proxy" in [step.action for step in removal]


def test_only_local_clusters_have_previews_and_each_name_keeps_its_port() -> None:
    alone = preview_ports(spec(), routes_of([service(domains=["b.org"])]))
    routes = routes_of([service(domains=["a.org", "b.org", "b.org/x"])])
    assert preview_ports(spec(), routes).items() > alone.items()
    assert preview_ports(spec(provider="ec2"), routes) == {}
