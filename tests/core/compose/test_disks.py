"""Code and databases get replicated disks, and plain files do not."""

from typing import Any

import pytest

from .conversion import compose, converted

POSTGRESQL = {"image": "postgres", "environment": {"POSTGRES_PASSWORD": "quince77"}}
FILES = {"site/index.php": "<?php", "state/app.sqlite3": "", "pictures/a.svg": "<svg/>"}


@pytest.mark.parametrize(
    ("app", "path"),
    [
        ({"image": "wordpress"}, "/var/www/html"),
        ({"image": "a", "volumes": ["themes:/www/wp-content/themes"]}, "/www/wp-content/themes"),
        ({"image": "mongo:7"}, "/data/db"),
        ({"image": "a", "volumes": ["a:/data"]}, "/data"),
        ({"image": "a", "volumes": ["cache:/cache"]}, "/cache"),
        ({"image": "rabbitmq"}, "/var/lib/rabbitmq"),
        ({"image": "minio/minio", "command": "server /objects --console-address :9001"}, "/objects"),
        ({"image": "a", "environment": {"URL": "sqlite:////app/data/a.db"}}, "/app/data"),
        ({"image": "a", "volumes": ["code:/var/www/html"]}, "/var/www/html"),
        ({"image": "a", "volumes": ["./site:/app"]}, "/app"),
        ({"image": "a", "volumes": ["./state:/state"]}, "/state"),
        ({"image": "a", "volumes": ["a:/a"], "environment": {"URL": "sqlite:////a/b/c.db"}}, "/a"),
        ({"image": "a", "volumes": ["a:/app/own"], "command": "serve --file=./own/a.sqlite"}, "/app/own"),
        ({"image": "a", "volumes": ["a:/data"], "environment": {"ENGINE": "SQLite"}}, "/data"),
        ({"image": "rabbitmq:4", "volumes": ["a:/var/lib/rabbitmq/mnesia"]}, "/var/lib/rabbitmq/mnesia"),
        ({"image": "minio/minio", "volumes": ["uploads:/objects"], "command": "server /objects"}, "/objects"),
        ({"image": "getmeili/meilisearch", "volumes": ["./index:/meili_data"]}, "/meili_data"),
        ({"image": "grafana/grafana", "volumes": ["a:/var/lib/grafana"]}, "/var/lib/grafana"),
    ],
)
def test_code_or_a_database_gets_a_disk_and_fails_over(app: dict[str, Any], path: str) -> None:
    file, notes = converted(compose(app=app, db=POSTGRESQL) | FILES)
    [volume] = file.spec.volumes
    service = file.spec.service("app")
    assert (service.volumes, service.failover) == ((f"{volume.name}:{path}",), True)
    assert f"gets a disk. Check that {volume.disk} are enough" in notes["to-do"]


@pytest.mark.parametrize(
    "services",
    [
        {"app": {"image": "a", "volumes": ["a:/data"], "deploy": {"replicas": 2}}, "db": POSTGRESQL},
        {"app": {"image": "a", "volumes": ["uploads:/data"]}},
        {"app": {"image": "a", "volumes": ["./pictures:/pictures"], "environment": {"CACHE": "/tmp/a.db"}}},
        {"app": {"image": "nginx", "volumes": ["pages:/var/www/html"]}},
    ],
)
def test_plain_files_get_a_plain_volume(services: dict[str, Any]) -> None:
    [volume] = converted(compose(**services) | FILES)[0].spec.volumes
    assert volume.disk == ""


def test_the_data_of_an_application_without_a_server_count_as_a_database() -> None:
    file, notes = converted(compose(app={"image": "a", "volumes": ["media:/media", "a:/app/data"]}))
    assert {volume.name: volume.disk for volume in file.spec.volumes} == {"a": "2G", "media": ""}
    assert "the volume a has files that may be a database" in notes["to-do"]


def test_the_services_that_share_code_share_its_disk_and_its_node() -> None:
    door = {"image": "nginx", "volumes": ["./site:/www:ro"], "deploy": {"replicas": 2}, "depends_on": ["app"]}
    app = {"image": "nextcloud", "volumes": ["./site:/var/www/html"]}
    file, notes = converted(compose(door=door, app=app, setup=dict(app)) | FILES)
    assert [(service.volumes, service.beside) for service in file.spec.services] == [
        (("site:/var/www/html",), ("door",)),
        (("site:/www:ro",), ()),
        (("site:/var/www/html",), ("door",)),
    ]
    assert "copy the files of ./site into the volume site" in notes["to-do"]
    assert "door: its replicas" in notes["left out"]


def test_the_libraries_below_a_mounted_source_come_from_the_image() -> None:
    app = {"build": ".", "volumes": [".:/app", "modules:/app/node_modules"]}
    service = converted(compose(app=app) | {"package.json": "{}"})[0].spec.service("app")
    assert (service.failover, service.volumes) == (True, ())


def test_a_queue_without_a_mount_is_named() -> None:
    file, notes = converted(compose(queue={"image": "nats"}))
    assert (file.spec.volumes, "the data of queue" in notes["does not survive a machine"]) == ((), True)
