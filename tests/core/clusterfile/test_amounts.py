"""Sizes, durations and choices are understood as people type them."""

from typing import Any

import pytest

from .files import parsed, refusals

PROVIDER = {"provider": "cloudflare", "token": "DNS_TOKEN"}


def file_with(key: str, value: str) -> dict[str, Any]:
    if key in ("disk", "backup-pause"):
        return {"name": "shop", "volumes": {"rows": {"disk": "1G", key: value}}}
    if key in ("every", "keep", "key"):
        return {"name": "shop", "backup": {"to": "/mnt/backups", key: value}}
    return {"name": "shop", "dns": PROVIDER | {key: value}}


@pytest.mark.parametrize(
    ("key", "typed", "documented"),
    [
        ("disk", "1.5GB", "1536M"),
        ("disk", "1.2G", "1229M"),
        ("disk", "5 GiB", "5G"),
        ("disk", "500mb", "500M"),
        ("backup-pause", "1m30s", "90"),
        ("ttl", "60s", "60"),
        ("ttl", "2 minutes", "120"),
        ("every", "daily", "24h"),
        ("every", "Hourly", "1h"),
        ("every", "6 hours", "6h"),
        ("every", "1d", "24h"),
        ("keep", "14 days", "14d"),
        ("keep", "2 weeks", "14d"),
        ("provider", "Cloudflare", "cloudflare"),
        ("provider", "Route 53", "route53"),
    ],
)
def test_another_spelling_means_the_same(key: str, typed: str, documented: str) -> None:
    assert parsed(file_with(key, typed)).spec == parsed(file_with(key, documented)).spec


@pytest.mark.parametrize(
    ("key", "typed"),
    [
        ("disk", "5"),
        ("disk", "2 TB"),
        ("ttl", "soon"),
        ("every", "90 min"),
        ("every", "weekly"),
        ("every", "3600"),
        ("keep", "6m"),
        ("provider", "Gandi"),
    ],
)
def test_a_refusal_shows_the_value_as_it_was_typed(key: str, typed: str) -> None:
    [refusal] = refusals(file_with(key, typed))
    assert f"got {typed!r}" in refusal


@pytest.mark.parametrize("key", ["token", "key"])
def test_a_secret_in_the_place_of_its_name_is_refused_and_not_shown(key: str) -> None:
    secret = "f3a9" * 10
    [refusal] = refusals(file_with(key, "${WORD}"), WORD=secret)
    assert "without '$' and braces" in refusal
    assert secret not in refusal


def test_a_variable_may_still_choose_the_name_of_a_secret() -> None:
    file = parsed(file_with("token", "${WORD}"), WORD="PRODUCTION_ROUTE53_TOKEN")
    assert file.spec.dns.token == "PRODUCTION_ROUTE53_TOKEN"
