"""The endpoints that browsers need become public, or get a to-do."""

from typing import Any

import pytest

from .conversion import compose, converted

API = {"image": "example/api", "ports": ["8081:3000"]}
URL = "http://localhost:8081/v1"


def page(**environment: str) -> dict[str, Any]:
    return {"image": "example/page", "ports": ["5173:80"], "environment": environment}


def domains(**services: Any) -> tuple[dict[str, Any], str]:
    file, notes = converted(compose(**services))
    return {
        service.id: (*service.domains, service.port) for service in file.spec.services if service.domains
    }, notes["to-do"]


@pytest.mark.parametrize(
    "web",
    [
        page(VITE_API=URL),
        page(NEXT_PUBLIC_API_URL=URL),
        {"build": {"context": ".", "args": {"REACT_APP_API": URL}}, "ports": ["5173:80"]},
    ],
)
def test_an_api_that_a_page_calls_gets_a_domain_of_its_own(web: dict[str, Any]) -> None:
    public, to_do = domains(api=API, web=web)
    assert public == {"web": ("shop.example.org", 80), "api": ("api.shop.example.org", 3000)}
    assert "port 8081 of your computer. For browsers, that is https://api.shop.example.org now" in to_do


@pytest.mark.parametrize(
    ("api", "variable", "advice"),
    [
        (API, "WORKER_URL", "although WORKER_URL of web names it"),
        (API | {"ports": ["127.0.0.1:8081:3000"]}, "VITE_API", "although VITE_API of web names it"),
        (API | {"image": "minio/minio"}, "PUBLIC_S3", "although PUBLIC_S3 of web names it"),
        (API | {"ports": ["8082:3000"]}, "VITE_API", "stays closed. If browsers need it"),
    ],
)
def test_in_doubt_a_port_stays_closed_with_the_lines_that_open_it(
    api: dict[str, Any], variable: str, advice: str
) -> None:
    public, to_do = domains(web=page(**{variable: URL}), api=api)
    assert list(public) == ["web"]
    assert advice in to_do
    assert "add 'domain: api.shop.example.org' and 'port: 3000'" in to_do


@pytest.mark.parametrize(
    ("variable", "value"),
    [
        ("APP_HOST__NAME", "localhost"),
        ("LISTEN_HOST", "shop.localhost:8000"),
        ("SITE_HOST", "http://shop.local:8000"),
    ],
)
def test_a_name_of_the_developers_computer_gets_a_to_do(variable: str, value: str) -> None:
    assert f"web: {variable} names localhost" in domains(web=page(**{variable: value}))[1]
