"""Domains and the options of the proxy, as a file states them."""

from typing import Any

import pytest

from fabfile.core.files.yaml import dump
from fabfile.core.pacemaker.cib import parse_services, services_xml
from fabfile.core.services.plan import Facts, Goal, plan
from fabfile.core.spec.previews import preview_ports
from fabfile.core.spec.routes import during_change, routes_of
from tests.builders import nodes, service, spec
from tests.core.clusterfile.files import parsed, refusals

WEB = {"command": "/bin/true", "domain": "shop.example.org", "port": 8000}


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
