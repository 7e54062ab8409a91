"""Cluster files as people write them who know Compose."""

import pytest

from fabfile.core.clusterfile.edits import edits
from fabfile.core.clusterfile.write import write
from fabfile.core.services.advice import of_host_names
from fabfile.core.spec.redis import Redis
from fabfile.core.spec.service import redis_variables
from fabfile.core.spec.volume import Volume
from tests import builders

from .files import parsed, refusals, services_of

SHOP = """\
name: demo
volumes: {media: }
services:
  queue: {redis: {}, restart: always}
  page-cache: {redis: {}}
  my-db: {postgresql: {}, restart: unless-stopped}
  web:
    command: /bin/true
"""


@pytest.mark.parametrize("others", ["[queue, my-db]", "{queue: {condition: service_healthy}, my-db: {}}"])
def test_a_service_may_depend_on_a_redis(others: str) -> None:
    [web] = edits(builders.spec(), parsed(f"{SHOP}    depends_on: {others}")).final.services
    assert (web.depends_on, web.after) == (("my-db",), ())


def test_a_services_file_may_depend_on_a_redis_of_the_cluster() -> None:
    [web] = services_of("web: {command: /bin/true, after: queue}", redis=(Redis(id="queue"),))
    assert web.after == ()


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("depends_on: [jobs]", "depends_on names 'jobs', which is not a service (known: my-db, page-cache,"),
        ("mem_limit: lots", "mem_limit must be"),
        ("environment: [UNSET]", "environment has no value for UNSET"),
        ("environment: {A: [b]}", "environment must have a single text for A"),
        ("with: queue", "with names the Redis queue"),
        ("redis: yes", "redis must be the id of a Redis, got 'yes'. Name page-cache or queue here"),
        ("redis: [queue, jobs]", "redis names 'jobs', which is not a Redis"),
        ("redis: [queue, page-cache]\n    secret: PAGE_CACHE_URL", "redis sets PAGE_CACHE_URL, which it has"),
        ("redis: [queue, redis]\n  redis: {redis: {}}", "both queue and redis would set REDIS_URL"),
        ("env_from: {URL: queue.url}", "env_from sets URL to 'queue.url', which is unknown"),
    ],
)
def test_a_problem_names_the_key_as_it_is_written(line: str, problem: str) -> None:
    [refusal] = refusals(f"{SHOP}    {line}")
    assert refusal.startswith(f"cluster.yaml:9: web: {problem}")


def test_an_entry_with_redis_true_is_told_the_form_of_a_redis() -> None:
    [refusal] = refusals("name: demo\nservices: {queue: {redis: true}}")
    assert "redis must be keys and values, such as 'memory: 512M'" in refusal


@pytest.mark.parametrize(("server", "database"), [("my-db", "my-db"), ("a_b", "a_b"), ("postgres", "app")])
def test_a_database_may_have_an_ordinary_id(server: str, database: str) -> None:
    services = {server: {"postgresql": {}}, "web": {"command": "/bin/true", "database": server}}
    final = edits(builders.spec(), parsed({"name": "demo", "services": services})).final
    assert final.databases[0].databases == (database,)


def test_a_service_has_a_queue_beside_a_cache() -> None:
    spec = parsed(f"{SHOP}    redis: [queue, page-cache]\n    env-from: {{PORT: page-cache.port}}").spec
    assert redis_variables(spec.services[0]) == {"queue": "REDIS_URL", "page-cache": "PAGE_CACHE_URL"}
    assert parsed(write(spec, str, [])).spec.services == spec.services


@pytest.mark.parametrize(
    "option", ["driver: local", "driver_opts: {}", "external: false", "name: shop_media", "labels: [a=b]"]
)
def test_a_harmless_option_of_a_volume_is_accepted(option: str) -> None:
    assert parsed(f"name: demo\nvolumes:\n  media:\n    {option}").spec.volumes == (Volume(name="media"),)


@pytest.mark.parametrize("option", ["driver: rclone", "driver_opts: {type: nfs}", "external: true"])
def test_an_option_that_puts_the_files_elsewhere_is_refused(option: str) -> None:
    [refusal] = refusals(f"name: demo\nvolumes:\n  media:\n    {option}")
    assert refusal.startswith(f"cluster.yaml:4: volume media: {option.partition(':')[0]} can")


def test_harmless_modes_of_a_mount_are_accepted() -> None:
    [web] = parsed(f"{SHOP}    volumes: ['media:/srv/a:cached', 'media:/srv/b:ro,Z']").spec.services
    assert web.volumes == ("media:/srv/a", "media:/srv/b:ro")


@pytest.mark.parametrize(
    ("variable", "remedy"),
    [
        ("REDIS_URL=redis://queue:6379/0", "'redis: queue'"),
        ("CACHE=page-cache:6379", "'redis: page-cache'"),
        ("DSN=postgres://shop:hunter2@my-db/shop", "'database: my-db'"),
        ("PGHOST=my-db", "'database: my-db'"),
        ("API=http://web", "web.address"),
        ("API=https://web.example.org/queue", ""),
        ("DSN=postgres://web:1234@example.org/shop", ""),
        ("ROLE=queue", ""),
    ],
)
def test_an_id_in_the_place_of_a_host_gets_a_warning(variable: str, remedy: str) -> None:
    spec = parsed(f"{SHOP}    environment: ['{variable}']").spec
    warnings = "".join(of_host_names(spec, spec.services))
    assert remedy in warnings
    assert bool(warnings) == bool(remedy)
    assert "hunter2" not in warnings
