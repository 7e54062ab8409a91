"""`extends`, `env-from` and `env-file` in a cluster file."""

from pathlib import Path
from typing import Any

import pytest

from fabfile.core.clusterfile.read import read
from fabfile.core.clusterfile.write import write
from fabfile.core.errors import UsageError
from fabfile.core.files.yaml import dump
from fabfile.core.pacemaker.cib import parse_services, services_xml
from fabfile.core.spec.service import Service
from fabfile.effects.files.surroundings import of_file
from tests.builders import nodes

from .files import parsed, refusals

WEB = {
    "command": "./serve",
    "source": "app",
    "user": "shop",
    "env": {"MODE": "web", "TOKEN": "public", "SHARED": "yes"},
    "env-from": {"HOST": "database.host"},
    "secret": ["KEY", "MAIL"],
    "database": "db",
    "migrate": "./migrate",
    "copies": "all",
    "domain": "a.org",
    "port": 8000,
    "ready": "tcp:8000",
}


def cluster(**services: Any) -> dict[str, Any]:
    return {"name": "demo", "services": {"db": {"postgresql": {}}, "web": WEB, **services}}


def test_a_service_takes_how_its_base_runs_but_not_where_or_for_whom() -> None:
    own = {"extends": "web", "command": "./work", "env": {"MODE": "worker", "MAIL": "off"}, "secret": "TOKEN"}
    spec = parsed(cluster(worker=own)).spec
    assert spec.service("worker") == Service(
        "worker",
        "./work",
        extends="web",
        source="/repo/app",
        user="shop",
        database="db",
        env={"SHARED": "yes", "MODE": "worker", "MAIL": "off"},
        env_from={"HOST": "database.host"},
        secrets=["KEY", "TOKEN"],
    )
    assert parsed(write(spec)).spec == spec
    assert write(spec).count("SHARED") == 1


def test_every_new_kind_of_option_returns_from_pacemakers_configuration() -> None:
    job = Service(
        "job", "/bin/a", schedule="0 3 * * *", low_ports=True, build_env={"A": "b = 'é'"}, peers={"c": "::1"}
    )
    assert parse_services(services_xml([job], nodes()), nodes()) == {"job": job}


@pytest.mark.parametrize(
    ("entry", "sentence"),
    [
        ({"extends": "shop"}, "extends names 'shop', which is not another service"),
        ({"extends": "db"}, "which is not another service"),
        ({"extends": "worker"}, "which extends web itself"),
        ({"extends": "web", "source": "other"}, "it runs from the release of web"),
        ({"extends": "web", "migrate": "x"}, "migrate runs once for all, so it belongs to web"),
        ({"schedule": "@daily", "copies": "all"}, "copies is for a service that keeps running"),
        ({"time-limit": "1h"}, "time-limit is for a job: add schedule"),
        ({"build-env": {"A": "b"}}, "build-env needs build"),
        ({"env-from": {"A": "database.host"}}, "refers to its database: add database"),
        ({"env-from": {"A": "database.hots"}, "database": "db"}, "'database.hots', which is unknown"),
        ({"env-from": {"A": "localhost"}}, "refers to nothing"),
        ({"env-from": {"A": "http://{web.address}/"}}, "the address of web, which has no address"),
        ({"env-file": {"file": "x"}}, "env-file must be a path"),
    ],
)
def test_what_cannot_work_is_refused(entry: dict[str, Any], sentence: str) -> None:
    content = cluster(worker={"extends": "web", "command": "./work"}, other={"command": "/bin/true", **entry})
    assert sentence in "\n".join(refusals(dump(content)))


def read_beside(folder: Path, entry: dict[str, Any]) -> Service:
    text = dump({"name": "demo", "services": {"web": {"command": "/bin/true", **entry}}})
    return read("cluster.yaml", text, of_file(str(folder / "cluster.yaml"))).spec.services[0]


def test_later_env_files_and_the_other_options_win(tmp_path: Path) -> None:
    (tmp_path / "a.env").write_bytes(
        b'\xef\xbb\xbfA=1\r\nB="two\\nlines" # remark\r\nC=3\r\nKEY=development\r\n'
    )
    (tmp_path / "b.env").write_text("A='$literal'\n")
    files = ["a.env", {"path": "missing.env", "required": False}, "b.env"]
    web = read_beside(tmp_path, {"env_file": files, "env": {"C": "own"}, "secret": "KEY"})
    assert dict(web.env) == {"A": "$literal", "B": "two\nlines", "C": "own"}


@pytest.mark.parametrize(
    ("text", "sentence"), [(None, "a.env"), ("A=1\nPASSWORD='hunter2\n", "a.env:2: PASSWORD")]
)
def test_a_missing_or_damaged_env_file_is_named_without_its_values(
    tmp_path: Path, text: str | None, sentence: str
) -> None:
    if text:
        (tmp_path / "a.env").write_text(text)
    with pytest.raises(UsageError, match=sentence) as raised:
        read_beside(tmp_path, {"env-file": "a.env"})
    assert "hunter2" not in str(raised.value)
