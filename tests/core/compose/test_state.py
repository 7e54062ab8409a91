"""A converted project keeps its data, and its secrets stay out of git."""

from pathlib import Path
from typing import Any

import pytest

from fabfile.core.errors import UsageError

from .conversion import compose, converted, variables

LOGIN = {"POSTGRES_USER": "Heron", "POSTGRES_PASSWORD": "quince77", "POSTGRES_DB": "ledger"}
STORE = {"image": "postgres:16", "environment": LOGIN}


@pytest.mark.parametrize(
    "store",
    [
        {"image": "postgres:16", "command": "postgres -c max_connections=50"},
        {"build": "./store"},
        {"image": "example/own-store", "volumes": ["rows:/var/lib/postgresql/data"]},
    ],
)
def test_postgresql_is_recognised_by_its_base_image_or_its_data(store: dict[str, Any]) -> None:
    files = compose(store={**store, "environment": LOGIN}) | {
        "store/Dockerfile": "FROM docker.io/postgres:17"
    }
    spec = converted(files)[0].spec
    assert [(server.databases, server.container_roles) for server in spec.databases] == [
        (("ledger",), ("Heron",))
    ]
    assert (spec.services, spec.volumes) == ((), ())


@pytest.mark.parametrize(
    "client",
    [
        {"image": "postgres", "command": "sh -c 'while sleep 9; do pg_dump -U postgres ledger; done'"},
        {"image": "redis", "command": "redis-cli monitor"},
        {"image": "mariadb", "entrypoint": "mariadb-dump --all-databases"},
    ],
)
def test_a_client_from_the_image_of_a_server_stays_a_container(client: dict[str, Any]) -> None:
    service = converted(compose(client=client))[0].spec.service("client")
    assert (service.image, service.failover) == (client["image"], True)


def test_each_database_in_a_url_is_created_and_keeps_its_name() -> None:
    urls = {name: f"postgres://Heron:quince77@store/{name}" for name in ("orders", "postgres", "Blog")}
    services = {name: {"image": "a", "environment": {"DATABASE_URL": url}} for name, url in urls.items()}
    file, _ = converted(compose(store=STORE, **services))
    [server] = file.spec.databases
    assert (server.databases, server.init) == (
        ("ledger", "orders", "postgres_app"),
        'create database "Blog";',
    )
    for name, url in urls.items():
        assert variables(file, name.lower()) == {"DATABASE_URL": url}


def test_the_roles_of_a_script_in_a_built_image_become_logins() -> None:
    script = "CREATE ROLE Readers; CREATE USER app; ALTER USER app WITH PASSWORD 'it''s';\n"
    script += "CREATE DATABASE own OWNER app;\n\\c own\nALTER SCHEMA public OWNER TO postgres;"
    recipe = "FROM postgres\nCOPY 1.sql /docker-entrypoint-initdb.d/"
    files = compose(store={"build": ".", "environment": LOGIN}) | {"Dockerfile": recipe, "1.sql": script}
    file, _ = converted(files)
    [server] = file.spec.databases
    assert (server.roles, server.databases) == (("readers",), ("ledger", "own"))
    assert {user: file.secrets[name] for user, name in server.container_logins} == {
        "Heron": "quince77",
        "app": "it's",
    }
    assert server.init.split() == [
        *(
            "alter",
            "database",
            '"own"',
            "owner",
            "to",
            '"app";',
            "\\connect",
            '"own"',
            "set",
            "role",
            '"Heron";',
        ),
        *("ALTER", "SCHEMA", "public", "OWNER", "TO", '"Heron";'),
    ]


@pytest.mark.parametrize(
    ("environment", "secret"), [({"POSTGRES_HOST_AUTH_METHOD": "trust"}, "none"), ({}, "POSTGRES_PASSWORD")]
)
def test_a_login_needs_no_password_only_if_compose_says_so(environment: dict[str, str], secret: str) -> None:
    file, notes = converted(compose(db={"image": "postgres", "environment": environment}))
    assert file.spec.databases[0].container_logins == (("postgres", secret),)
    assert "password" in notes["to-do"]


def test_other_databases_get_disks_of_their_own() -> None:
    services = {
        "one": {"image": "mariadb", "volumes": ["./dumps:/var/backups/rows", "one:/var/lib/mysql"]},
        "two": {"image": "example/own-store", "volumes": ["two:/var/lib/mysql"]},
        "papers": {"image": "mongo:7"},
        "series": {"image": "timescale/timescaledb", "environment": LOGIN},
    }
    spec = converted(compose(**services))[0].spec
    disks = {volume.name for volume in spec.volumes if volume.disk}
    mounts = [text.split(":") for service in spec.services for text in service.volumes]
    paths = [path for volume, path in mounts if volume in disks]
    assert paths == ["/var/lib/mysql", "/data/db", "/var/lib/postgresql/data", "/var/lib/mysql"]
    assert (len(disks), len(spec.volumes)) == (4, 5)


def test_a_folder_that_one_service_writes_and_another_reads_stays_shared() -> None:
    files = compose(
        door={"image": "a", "volumes": ["./media:/srv:ro"]}, app={"image": "b", "volumes": ["./media:/m"]}
    )
    spec = converted({**files, "media/logo.svg": "<svg/>"})[0].spec
    assert [service.volumes for service in spec.services] == [("media:/m",), ("media:/srv:ro",)]


def test_the_files_of_postgresql_get_no_volume_through_another_service() -> None:
    store = {**STORE, "volumes": ["rows:/var/lib/postgresql/data"]}
    file, notes = converted(compose(app={"image": "a", "volumes": ["rows:/rows"]}, store=store))
    assert (file.spec.volumes, "its mount of the files of store" in notes["left out"]) == ((), True)


def test_services_that_share_a_socket_share_a_node() -> None:
    service = {"image": "a", "volumes": ["sockets:/sockets"]}
    assert converted(compose(sink=service, sender=dict(service)))[0].spec.service("sender").beside == (
        "sink",
    )


def test_the_source_is_not_mounted_over_its_image_and_a_volume_of_the_dockerfile_is_kept() -> None:
    files = compose(app={"build": ".", "volumes": [".:/app", "/app/node_modules"]})
    file, _ = converted({**files, "Dockerfile": 'FROM node\nVOLUME ["/uploads"]'})
    assert file.spec.service("app").volumes == ("app-uploads:/uploads",)


@pytest.mark.parametrize(
    ("mount", "problem"),
    [("./a.toml:/etc/a.toml", "there is no file"), ("./a.db:/a.db", "a single file of data")],
)
def test_a_file_that_cannot_be_a_config_is_refused(mount: str, problem: str) -> None:
    with pytest.raises(UsageError, match=problem):
        converted({**compose(app={"image": "a", "volumes": [mount]}), "a.db": ""})


def test_no_secret_reaches_a_file_that_git_would_commit() -> None:
    environment = {
        "HOOK": "${A}",
        "CONN": "u:${A}@tcp(rows)/x",
        "LINK": "pg://store?p=quince77",
        "TZ": "${TZ}",
    }
    app = {
        "image": "a",
        "environment": {**environment, "spring.db.password": "dotted-secret"},
        "env_file": [{"path": "raw", "format": "raw"}],
        "secrets": ["stamp"],
        "configs": ["settings"],
        "command": ["sh", "-c", "setup -pquince77 && serve"],
    }
    files = compose(app=app, store=STORE) | {
        ".env": "A=private-a\nSTAMP=private-b\nTZ=Asia/Tokyo",
        "raw": "R=ab$cd",
    }
    files["compose.yaml"] += (
        "secrets: {stamp: {environment: STAMP}}\nconfigs: {settings: {content: 'a=${A}'}}"
    )
    file, _ = converted(files)

    new_files = [path for path in Path().iterdir() if path.is_file() and path.name not in files]
    public = "".join(path.read_text() for path in new_files)
    assert not [word for word in ("private-", "quince77", "dotted-secret", "ab$") if word in public]
    assert "Asia/Tokyo" in public
    assert variables(file, "app").items() >= {"R": "ab$cd", "CONN": "u:private-a@tcp(rows)/x"}.items()
    assert variables(file, "app")["spring.db.password"] == "dotted-secret"
    assert file.spec.service("app").command == "sh -c 'setup -p${APP_SCRIPT_PASSWORD} && serve'"
    configs = dict(file.spec.service("app").configs)
    assert Path(configs["/run/secrets/stamp"].removeprefix("template:")).read_text() == "{secret.STAMP}"
    assert Path(configs["/settings"]).read_text() == "a=private-a"


def test_secrets_of_one_name_keep_their_values_and_ignore_this_computer(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("SECRET_KEY", "of another project")
    services = {
        name: {"image": "a", "environment": {"SECRET_KEY": f"of-{name}"}} for name in ("shop", "blog")
    }
    file, _ = converted(compose(**services))
    assert [variables(file, name) for name in services] == [
        {"SECRET_KEY": "of-shop"},
        {"SECRET_KEY": "of-blog"},
    ]
    assert "SECRET_KEY" not in file.secrets


def test_a_word_that_only_looks_secret_is_accepted() -> None:
    app = {
        "build": {"context": ".", "args": {"NEXT_PUBLIC_MAP_KEY": "pk_123"}},
        "entrypoint": "/opt/walnut/start",
        "environment": {"BUCKET_KEY": "walnut"},
    }
    service = converted(compose(app=app))[0].spec.service("app")
    assert (service.entrypoint, dict(service.build_env)) == (
        "/opt/walnut/start",
        {"NEXT_PUBLIC_MAP_KEY": "pk_123"},
    )


@pytest.mark.parametrize(
    ("value", "is_secret"),
    [
        ('port: 80\nhmac_key: "walnut99"\n', True),
        ('{"mail":{"token":"walnut99"}}', True),
        ("mail['smtp_password'] = 'walnut99'", True),
        ("-Xmx1g -Dapi.secret=walnut99", True),
        ("https://example.org/feed?page=1&token=walnut99", True),
        ("key_file: /run/walnut99\nuse_token: true", False),
        ("http://auth:8080/walnut99", False),
        ("valkey:6379,walnut99:6379", False),
    ],
)
def test_a_secret_among_the_settings_in_a_variable_stays_out_of_the_file(value: str, is_secret: bool) -> None:
    file, _ = converted(compose(web={"image": "a", "environment": {"SETTINGS": value}}))
    assert variables(file, "web") == {"SETTINGS": value}
    assert ("walnut99" not in Path("cluster.yaml").read_text()) == is_secret


def test_a_redis_with_modules_keeps_its_data_on_a_disk_and_stays_private() -> None:
    file, notes = converted(compose(index={"image": "redis/redis-stack", "ports": ["8001:8001"]}))
    [service] = file.spec.services
    assert (service.volumes, service.domains, service.publish) == (("index-data:/data",), (), ())
    assert "index-data has a database" in notes["to-do"]


def test_a_folder_of_configs_hides_the_files_of_the_image_and_a_single_config_does_not() -> None:
    volumes = ["./sites:/etc/nginx/conf.d", "./sites/a.conf:/etc/a.conf", "www:/www", "./sites:/www/sites:ro"]
    file, _ = converted({**compose(door={"image": "nginx", "volumes": volumes}), "sites/a.conf": "server {}"})
    assert file.spec.service("door").scratch == ("/etc/nginx/conf.d:755", "/www/sites:755")
