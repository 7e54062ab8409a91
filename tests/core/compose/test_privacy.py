"""What Compose kept private stays private."""

from typing import Any

import pytest
import yaml

from .conversion import compose, converted

WEB = {"image": "example/web:1", "ports": ["80:8000"]}
DEBUGGED = {"image": "example/worker:1", "command": "python -m debugpy --listen 5678 work.py"}


def traefik(port: str) -> dict[str, Any]:
    return {"image": "traefik:v3", "command": ["--providers.docker"], "ports": [port]}


def routed(image: str, host: str) -> dict[str, Any]:
    labels = {
        "traefik.http.routers.it.rule": f"Host(`{host}`)",
        "traefik.http.services.it.loadbalancer.server.port": "8080",
    }
    return {"image": image, "labels": labels}


@pytest.mark.parametrize(
    ("services", "public"),
    [
        ({"web": WEB | {"ports": ["80:8000", "5678:5678"]}}, {"web": 8000}),
        ({"web": WEB | {"ports": ["9229:9229", "3000:3000"]}}, {"web": 3000}),
        ({"worker": DEBUGGED | {"ports": ["5678:5678"]}}, {}),
        ({"flows": {"image": "n8nio/n8n", "ports": ["5678:5678"]}}, {"flows": 5678}),
        ({"web": WEB | {"ports": ["127.0.0.1:8000:8000"]}}, {}),
        ({"web": WEB, "in": traefik("127.0.0.1:8080:80"), "db": routed("adminer", "db.test")}, {"web": 8000}),
        ({"in": traefik("127.0.0.1:80:80"), "app": routed("example/app", "app.example.org")}, {}),
        ({"in": traefik("80:80"), "db": routed("adminer", "db.localhost")}, {}),
        ({"in": traefik("80:80"), "app": routed("example/app", "app.localhost")}, {"app": 8080}),
    ],
)
def test_only_a_public_site_is_open(services: dict[str, Any], public: dict[str, int]) -> None:
    described = converted(compose(**services))[0].spec.services
    assert {service.id: service.port for service in described if service.domains} == public
    assert not any(service.publish for service in described)


def test_a_closed_port_has_a_to_do_with_the_line_that_opens_it() -> None:
    _, notes = converted(compose(web=WEB | {"ports": ["80:8000", "8448:8448"]}))
    assert "port 8448 stays closed. If it is for everybody, add 'publish: 8448:8448'" in notes["to-do"]


def test_a_sandbox_gets_no_redis_of_another_network() -> None:
    services = {
        "web": WEB | {"networks": ["default", "jail"], "depends_on": ["queue"]},
        "sandbox": {"image": WEB["image"], "networks": ["jail"]},
        "queue": {"image": "redis:7"},
    }
    text = yaml.safe_dump({"services": services, "networks": {"jail": {"internal": True}}})
    file, _ = converted({"compose.yaml": text})
    assert {service.id: service.redis for service in file.spec.services} == {"web": "queue", "sandbox": ""}


@pytest.mark.parametrize(
    ("networks", "reaches", "internal"),
    [
        (["jail"], ("web",), True),
        (["cell"], ("nothing",), True),
        (["front"], ("web",), False),
        (["jail", "front"], ("web",), False),
        (["default"], (), False),
    ],
)
def test_a_container_reaches_only_its_networks(
    networks: list[str], reaches: tuple[str, ...], internal: bool
) -> None:
    services = {
        "web": WEB | {"networks": ["default", "jail", "front"]},
        "sandbox": {"image": "example/sandbox:1", "networks": networks},
        "queue": {"image": "redis:7"},
    }
    declared = {"jail": {"internal": True}, "cell": {"internal": True}, "front": {}}
    file, _ = converted({"compose.yaml": yaml.safe_dump({"services": services, "networks": declared})})

    sandbox = file.spec.service("sandbox")
    assert sandbox
    assert (sandbox.reaches, sandbox.internal) == (reaches, internal)


def test_the_ports_of_an_internal_network_stay_closed() -> None:
    services = {"web": WEB | {"ports": ["80:8000", "2222:22"], "networks": ["jail"]}}
    text = yaml.safe_dump({"services": services, "networks": {"jail": {"internal": True}}})
    [web] = converted({"compose.yaml": text})[0].spec.services
    assert (web.domains, web.publish) == ((), ())


@pytest.mark.parametrize(
    ("keys", "options"),
    [
        ({"read_only": True, "tmpfs": ["/cache"]}, {"read_only": True, "scratch": ("/cache",)}),
        ({"security_opt": ["no-new-privileges:true", "label:disable"]}, {"no_new_privileges": True}),
        ({"security_opt": ["no-new-privileges"]}, {"no_new_privileges": True}),
        ({"security_opt": ["no-new-privileges=false"]}, {"no_new_privileges": False}),
        ({"cap_drop": ["all"], "cap_add": ["CAP_CHOWN"]}, {"cap_drop": ("ALL",), "cap_add": ("CHOWN",)}),
        ({"cap_drop": ["NET_RAW", "SETUID"]}, {"cap_drop": ("SETUID",), "cap_add": ()}),
        ({"cap_add": ["CHOWN"]}, {"cap_drop": (), "cap_add": ()}),
    ],
)
def test_a_container_keeps_its_hardening(keys: dict[str, Any], options: dict[str, Any]) -> None:
    [web] = converted(compose(web=WEB | keys))[0].spec.services
    assert {name: getattr(web, name) for name in options} == options
