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
    file, notes = converted({"compose.yaml": text})
    assert {service.id: service.redis for service in file.spec.services} == {"web": "queue", "sandbox": ""}
    assert "sandbox had only internal networks" in notes["to-do"]
