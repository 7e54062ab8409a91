"""Files that containers have shared or kept under Compose are still shared and kept."""

from pathlib import Path
from typing import Any

import pytest

from fabfile.core.survival import design

from .conversion import compose, converted

APP = {"build": "./app", "volumes": ["./app:/srv"]}
DOCKERFILE = {"app/Dockerfile": "FROM debian\nCOPY . /srv\n"}


def mounts(files: dict[str, str]) -> dict[str, tuple[str, ...]]:
    return {service.id: service.volumes for service in converted(files)[0].spec.services}


@pytest.mark.parametrize("mode", ["", ":ro"])
def test_a_folder_inside_another_one_stays_shared(mode: str) -> None:
    shop = {"image": "a", "volumes": ["./files:/files"]}
    thumbs = {"image": "b", "volumes": [f"./files/photos:/photos{mode}"]}
    assert mounts(compose(shop=shop, thumbs=thumbs) | {"files/photos/a.svg": "<svg/>"}) == {
        "shop": ("files:/files", "photos:/files/photos"),
        "thumbs": (f"photos:/photos{mode}",),
    }


def test_a_database_inside_another_folder_stays_its_own() -> None:
    services = {
        "shop": {"image": "a", "volumes": ["./files:/files"]},
        "rows": {"image": "mariadb", "volumes": ["./files/rows:/var/lib/mysql"]},
    }
    assert mounts(compose(**services))["shop"] == ("files:/files",)


def test_a_folder_beside_the_code_that_a_web_server_serves_stays_shared() -> None:
    door = {"image": "nginx", "volumes": ["./app/static:/www:ro"]}
    assert mounts(compose(app=APP, door=door) | DOCKERFILE) == {
        "app": ("static:/srv/static",),
        "door": ("static:/www:ro",),
    }


@pytest.mark.parametrize(
    ("files", "volumes"),
    [
        (["manage.py"], ("media:/srv/media",)),
        (["manage.py", "media/models.py"], ()),
        (["artisan"], ("app:/srv/storage/app",)),
        (["uploads/.keep"], ("uploads:/srv/uploads",)),
        (["index.js"], ()),
    ],
)
def test_the_uploads_beside_mounted_code_are_kept(files: list[str], volumes: tuple[str, ...]) -> None:
    project = compose(app=APP) | DOCKERFILE | {f"app/{file}": "" for file in files}
    file, notes = converted(project)
    assert file.spec.service("app").volumes == volumes
    assert "files that app writes to /srv" in notes["does not survive a machine"]


def test_a_web_server_gets_each_release_of_the_code_that_it_serves() -> None:
    door = {"image": "nginx:1", "volumes": ["./app:/www:ro"]}
    file, _ = converted(compose(app=APP, door=door) | DOCKERFILE | {"app/.env": "KEY=quince77\n"})
    service = file.spec.service("door")
    assert (service.image, service.volumes, service.configs) == (str(Path("app").absolute()), (), ())
    assert Path("app", service.dockerfile).read_text() == "FROM nginx:1\nCOPY . /www\n"


@pytest.mark.parametrize(
    ("keys", "answer"),
    [
        ({"environment": {"URL": "sqlite:////app/shop.db"}}, "partly"),
        ({"environment": {"DATABASE_URL": "file:./shop.db"}}, "partly"),
        ({"environment": {"DB_PATH": "/app/shop.db"}, "volumes": ["uploads:/app/uploads"]}, "partly"),
        ({"environment": {"URL": "sqlite:///own/shop.db"}, "volumes": ["a:/app/own"]}, "yes"),
        ({"environment": {"URL": "sqlite:////own/shop.db"}, "volumes": ["a:/own"]}, "yes"),
        ({"environment": {"URL": "sqlite:////tmp/shop.db"}}, "yes"),
        ({"environment": {"PLACES": "/usr/share/places.db"}}, "yes"),
    ],
)
def test_sqlite_outside_of_all_volumes_is_not_said_to_survive(keys: dict[str, Any], answer: str) -> None:
    file, notes = converted(compose(app={"image": "a", **keys}))
    assert design.survival(file.spec).answer == answer
    assert ("the SQLite database" in notes["does not survive a machine"]) == (answer == "partly")
