"""What public projects commonly write, and what has to become of it."""

import cProfile
import os
from typing import Any

import pytest

from fabfile.core.compose.convert import convert
from fabfile.core.errors import UsageError
from fabfile.effects.files import surroundings

from .conversion import compose, converted

WEB = {"image": "example/web:1", "ports": ["80:80"]}
LOGIN = {"POSTGRES_USER": "web", "POSTGRES_PASSWORD": "quince77"}
ROWS = ["rows:/var/lib/postgresql/data"]
CERTIFICATES = {"volumes": ["certs:/etc/letsencrypt"]}


@pytest.mark.parametrize(
    ("services", "to_do"),
    [
        (
            {"web": WEB | CERTIFICATES, "renew": {"image": "certbot/certbot"} | CERTIFICATES},
            "web: nothing puts certificates into /etc/letsencrypt any more",
        ),
        (
            {"web": WEB | {"environment": {"TRUSTED_PROXIES": "172.16.0.0/12"}}},
            "web: requests come from 10.253.0.1. Add that to TRUSTED_PROXIES",
        ),
        ({"web": WEB | {"extra_hosts": ["web:127.0.0.1"]}}, "web leads to the container's own address"),
        (
            {"web": WEB, "db": {"image": "example/search:14", "environment": LOGIN, "volumes": ROWS}},
            "x-keep-container: true",
        ),
    ],
)
def test_what_would_not_work_gets_a_to_do(services: dict[str, Any], to_do: str) -> None:
    _, notes = converted(compose(**services))
    assert to_do in notes["to-do"]


@pytest.mark.parametrize(
    ("server", "target"),
    [
        ({"image": "postgres:17", "environment": LOGIN}, "/var/lib/postgresql/data"),
        ({"image": "postgres:18-alpine", "environment": LOGIN}, "/var/lib/postgresql"),
        ({"image": "postgres", "environment": LOGIN}, "/var/lib/postgresql"),
        ({"image": "pgvector/pgvector:pg16", "environment": LOGIN}, "/var/lib/postgresql/data"),
        ({"image": "postgres:17", "environment": LOGIN | {"PGDATA": "/rows"}}, "/rows"),
        ({"image": "example/search:14", "environment": LOGIN, "volumes": ROWS}, "/var/lib/postgresql/data"),
        ({"image": "redis:7"}, "/data"),
    ],
)
def test_a_server_stays_a_container_on_a_disk_on_request(server: dict[str, Any], target: str) -> None:
    file, _ = converted(compose(web=WEB, db=server | {"x-keep-container": True}))
    [volume] = file.spec.volumes
    assert (file.spec.databases, file.spec.redis, volume.disk) == ((), (), "2G")
    assert file.spec.service("db").volumes == (f"{volume.name}:{target}",)


def test_a_collector_of_logs_does_not_become_public() -> None:
    file, _ = converted(compose(collect={"image": "logstash:9", "ports": ["5044:5044", "9600:9600"]}))
    [service] = file.spec.services
    assert (service.domains, service.publish) == ((), ())


def test_the_folder_of_a_build_may_also_be_mounted_as_settings() -> None:
    files = {"app/Dockerfile": "FROM debian\n", "app/site.conf": "debug off\n"}
    file, _ = converted(files | compose(web={"build": "./app", "volumes": ["./app:/etc/app"]}))
    assert "/etc/app/site.conf" in dict(file.spec.service("web").configs)


def test_a_host_name_may_end_in_its_network() -> None:
    files = compose(web=WEB | {"environment": {"DB_HOST": "db.inner"}}, db={"image": "mariadb:11"})
    files["compose.yaml"] += "networks: {default: {name: inner}}\n"
    file, _ = converted(files)
    assert [link for service in file.spec.services for link in service.links] == ["db:db.inner"]


def test_the_entrypoint_of_redis_with_only_options_starts_a_server() -> None:
    command = ["sh", "-c", "exec docker-entrypoint.sh --appendonly yes"]
    file, _ = converted(compose(web=WEB, cache={"image": "redis:7", "command": command}))
    assert [redis.id for redis in file.spec.redis] == ["cache"]


@pytest.mark.parametrize(
    ("policy", "settings"), [("noeviction", ()), ("allkeys-lru", (("appendfsync", "always"),))]
)
def test_a_redis_that_synced_each_write_still_does(policy: str, settings: tuple[Any, ...]) -> None:
    command = f"redis-server --appendonly yes --appendfsync always --maxmemory-policy {policy}"
    file, notes = converted(compose(web=WEB, jobs={"image": "redis:7", "command": command}))
    assert [redis.settings for redis in file.spec.redis] == [settings]
    assert "appendfsync" not in notes["left out"]


@pytest.mark.parametrize(("condition", "runs_once"), [("none", True), ("any", False)])
def test_a_restart_policy_says_whether_a_service_runs_once(condition: str, runs_once: bool) -> None:
    tenant = {"image": "example/web:1", "deploy": {"restart_policy": {"condition": condition}}}
    file, notes = converted(compose(web=WEB, tenant=tenant))
    assert file.spec.service("tenant").run_once == runs_once
    assert "restart_policy" not in notes["left out"]


def test_settings_about_secrets_are_no_secrets() -> None:
    settings = {"API_KEY_RATE_LIMIT": "10/second", "PASSWORD_LINK_EXPIRES": "600", "API_KEY_PREFIX": "app_"}
    environment = settings | {"MAIL_PASSWORD": "null", "APP_KEY": "quince77"}
    file, _ = converted(compose(web=WEB | {"environment": environment}))
    assert list(file.secrets) == ["APP_KEY"]


@pytest.mark.parametrize(
    ("mode", "remedy"), [("service:web", "by its name instead of localhost"), ("none", "internal: true")]
)
def test_the_refusal_of_a_network_mode_names_its_own_remedy(mode: str, remedy: str) -> None:
    with pytest.raises(UsageError, match=remedy):
        converted(compose(web=WEB, tool={"image": "example/tool:1", "network_mode": mode}))


def test_a_mount_of_random_numbers_is_not_needed() -> None:
    file, notes = converted(compose(web=WEB | {"volumes": ["/dev/urandom:/dev/random:ro"]}))
    assert file.spec.volumes == ()
    assert "web: /dev/urandom" in notes["left out"]


@pytest.mark.parametrize(
    "keys",
    [{"deploy": {"resources": {"limits": {"cpus": "0", "memory": "0"}}}}, {"cpus": 0.0, "mem_limit": "0b"}],
)
def test_a_limit_of_zero_is_no_limit(keys: dict[str, Any]) -> None:
    file, _ = converted(compose(web=WEB | keys))
    assert (file.spec.service("web").memory, file.spec.service("web").cpu) == ("", "")


@pytest.mark.timeout(60)
def test_files_that_include_each_other_ever_more_often_are_refused() -> None:
    files = {f"{depth}.yaml": f"include: {[f'{depth + 1}.yaml'] * 6}\n" for depth in range(9)}
    files |= {"compose.yaml": "include: [0.yaml]\n", "9.yaml": compose(web=WEB)["compose.yaml"]}
    with pytest.raises(UsageError, match="more than 1000 times"):
        converted(files)


@pytest.mark.parametrize(
    "keys", [{"command": "gosu orchard orchard tidy"}, {"entrypoint": "orchard"}, {"command": "orchard tidy"}]
)
def test_a_program_or_a_user_may_have_the_name_of_a_password(keys: dict[str, str]) -> None:
    web = WEB | {"environment": {"S3_SECRET_KEY": "orchard"}}
    file, _ = converted(compose(web=web, tidy={"image": "example/web:1"} | keys))
    assert file.secrets == {"S3_SECRET_KEY": "orchard"}
    assert file.spec.service("web").env == ()


@pytest.mark.parametrize("command", ["tidy --key orchard", "gosu web tidy orchard"])
def test_a_password_among_the_arguments_is_refused(command: str) -> None:
    web = WEB | {"environment": {"S3_SECRET_KEY": "orchard"}}
    with pytest.raises(UsageError, match="tidy: its command has a password"):
        converted(compose(web=web, tidy={"image": "example/web:1", "command": command}))


def test_a_token_from_a_variable_is_not_taken_for_a_program() -> None:
    files = compose(web=WEB | {"command": "${TUNNEL_TOKEN}"}) | {".env": "TUNNEL_TOKEN=orchard\n"}
    with pytest.raises(UsageError, match="web: its command has a password"):
        converted(files)


def with_build_argument(url: str, recipe: str = "", **keys: Any) -> dict[str, str]:
    web = {"build": {"context": ".", "args": {"DATABASE_URL": url}}, "ports": ["80:80"]} | keys
    files = compose(web=web, db={"image": "postgres:17", "environment": LOGIN})
    return files | {"Dockerfile": f"FROM node:26\nARG DATABASE_URL\n{recipe}\n"}


OWN_URL = "postgres://web:quince77@db:5432/web?schema=public"
KEEPS_URL = "ENV DATABASE_URL=${DATABASE_URL}"


@pytest.mark.parametrize(
    "files",
    [
        with_build_argument(OWN_URL),
        with_build_argument(OWN_URL, KEEPS_URL, environment={"DATABASE_URL": OWN_URL}),
    ],
)
def test_a_build_gets_the_url_of_a_service_without_its_password(files: dict[str, str]) -> None:
    file, notes = converted(files)
    assert dict(file.spec.service("web").build_env) == {
        "DATABASE_URL": "postgres://web@db:5432/web?schema=public"
    }
    assert "web: the password in the build argument DATABASE_URL" in notes["left out"]


@pytest.mark.parametrize(
    "files",
    [with_build_argument("postgres://web:other@db.example.org/web"), with_build_argument(OWN_URL, KEEPS_URL)],
)
def test_a_password_that_a_build_or_its_image_may_need_is_refused(files: dict[str, str]) -> None:
    with pytest.raises(UsageError, match="web: DATABASE_URL would be readable"):
        converted(files)


def test_a_job_that_is_built_from_the_image_of_postgresql_stays_a_container() -> None:
    files = compose(db={"image": "postgres:15", "environment": LOGIN}, dumper={"build": "."})
    file, notes = converted(files | {"Dockerfile": "FROM postgres:15\nCMD pg_dump >/dumps/last.sql\n"})
    assert (list(file.spec.database_ids), [service.id for service in file.spec.services]) == (
        ["db"],
        ["dumper"],
    )
    assert "dumper: its pg_dump 15 would refuse" in notes["to-do"]


def test_the_settings_in_the_command_of_postgresql_are_kept_if_they_are_safe() -> None:
    command = "postgres -c wal_level=logical --max-connections=300 -c fsync=off -c hba_file=/etc/a"
    file, notes = converted(compose(db={"image": "postgres", "environment": LOGIN, "command": command}))
    assert dict(file.spec.databases[0].settings) == {"wal_level": "logical", "max_connections": "300"}
    assert notes["left out"] == "db: its setting fsync\ndb: its setting hba_file"
    assert "its login may not replicate" in notes["to-do"]


def test_a_dollar_sign_that_cuts_a_secret_short_gets_a_to_do() -> None:
    files = compose(web=WEB | {"environment": {"SECRET_KEY": "${SECRET_KEY}"}})
    _, notes = converted(files | {".env": "SECRET_KEY=pear$plum\n"})
    assert ".env:1: SECRET_KEY: a $ in this value starts a variable that is not set" in notes["to-do"]
    assert "plum" not in notes["to-do"]


def test_a_reservation_of_gpus_is_not_nested_too_deeply() -> None:
    deploy = {"resources": {"reservations": {"devices": [{"capabilities": ["gpu"]}]}}}
    file, _ = converted(compose(web=WEB, model={"image": "a", "profiles": ["gpu"], "deploy": deploy}))
    assert [service.id for service in file.spec.services] == ["web"]


def test_too_many_services_are_refused() -> None:
    with pytest.raises(UsageError, match="limit of 1,000 services"):
        converted(compose(**{f"s{number}": {"image": "a"} for number in range(1001)}))


def test_the_work_grows_with_the_number_of_services_and_no_faster() -> None:
    def calls(count: int) -> int:
        services: dict[str, Any] = {"db": {"image": "postgres", "environment": LOGIN}}
        for number in range(count):
            services[f"s{number}"] = {
                "image": f"example/a{number}",
                "container_name": f"c{number}",
                "ports": [f"{2000 + number}:80"],
                "volumes": [f"./d{number}:/data", "uploads:/uploads"],
                "environment": {"SECRET_KEY": f"pear{number}", "DB_HOST": "db"},
            }
        files = [("compose.yaml", compose(**services)["compose.yaml"])]
        with cProfile.Profile() as profile:
            convert(files, surroundings.of_file("compose.yaml"), "shop", os.getcwd())
        return sum(entry.callcount for entry in profile.getstats())

    calls(1)  # imports
    assert calls(80) < 4.5 * calls(20)
