"""What `fab init` makes of a Compose project."""

from pathlib import Path
from typing import Any

import pytest
import yaml

from fabfile.core.compose import syntax
from fabfile.core.errors import UsageError
from fabfile.effects.files import context
from fabfile.library.clusterfile import convert, read_cluster_file

from .shop import FILES, lay_out


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "project").mkdir()
    monkeypatch.chdir(tmp_path / "project")


def converted(files: dict[str, str] = FILES) -> tuple[Any, dict[str, str]]:
    lay_out(Path(), files)
    notes = convert("cluster.yaml", "shop").notes
    return read_cluster_file("cluster.yaml"), {heading: "\n".join(lines) for heading, lines in notes.items()}


def compose(**services: Any) -> dict[str, str]:
    return {"compose.yaml": yaml.safe_dump({"services": services}, sort_keys=False)}


def test_the_servers_become_the_clusters_own() -> None:
    spec = converted()[0].spec
    [database] = spec.databases
    assert (database.databases, database.extensions) == (("shop", "reports"), ("vector", "pg_trgm"))
    assert database.init == "CREATE TABLE items (name text);"
    assert [need.name for need in spec.software.needs] == ["postgresql-17-pgvector"]
    assert [(redis.id, redis.memory) for redis in spec.redis] == [("cache", "64M")]
    legacy = spec.service("legacy")
    assert (legacy.on, legacy.failover, legacy.data) == (0, False, "/var/lib/mysql")


def test_the_application_keeps_its_names_and_gets_the_new_logins() -> None:
    spec = converted()[0].spec
    web = spec.service("web")
    assert (web.image, web.database, web.redis, web.links) == (
        "example/shop:2",
        "db/shop",
        "cache",
        ("db:shop-db",),
    )
    assert dict(web.env_from) == {
        "DB_USER": "database.user",
        "DB_PASSWORD": "database.password",
        "CACHE": "redis://cache:{cache.port}/1",
    }
    assert dict(web.env) == {
        "LEVEL": "override",
        "USE_KEY": "true",
        "PRICE": "5$ ",
        "FROM_DOTENV": "v2",
        "EMPTY": "",
    }
    assert (web.port, web.publish, web.volumes) == (8000, ("2222:22", "7001:7000"), ("media:/data",))
    assert "password = {database.password}\ntitle = db-password" in Path("web-shop.ini.template").read_text()

    worker = spec.service("worker-1")
    assert (worker.command, worker.copies, worker.memory, worker.depends_on) == (
        "work --all",
        "all",
        "1024M",
        ("web",),
    )
    assert (worker.database, worker.redis) == ("db/reports", "")


def test_no_password_reaches_the_cluster_file_the_output_or_a_build() -> None:
    file, notes = converted({**FILES, "Dockerfile": ""})
    assert file.secrets == {"SECRET_KEY": 'own "$password\\n'}
    assert Path(".cluster-secrets/shop.env").stat().st_mode & 0o777 == 0o600
    assert Path(".cluster-secrets/.gitignore").read_text() == "*\n"
    public = Path("cluster.yaml").read_text() + Path("db-init.sql").read_text() + str(notes)
    assert "-password" not in public and "$password" not in public
    assert not [entry for entry in context.scan(Path(), "Dockerfile") if "secrets" in entry.path]


def test_nothing_is_dropped_in_silence() -> None:
    _, notes = converted()
    for phrase in ("debug", "read_only", "port 9000", "port 53/udp", "./init/1.sh"):
        assert phrase in notes["left out"]
    assert "legacy is bound to node0" in notes["does not survive a machine"]
    assert "compose.yaml:15: the variable UNSET is not set" in notes["to-do"]


def test_the_rows_of_an_init_script_are_not_taken_for_statements() -> None:
    rows = (
        "COPY people FROM stdin;\nGrant Smith;\n\\.\ninsert into a values (';\ngrant x;', $b$; grant y;$b$);"
    )
    db = {"image": "postgres", "volumes": ["./a.sql:/docker-entrypoint-initdb.d/a.sql"]}
    file, _ = converted({**compose(db=db), "a.sql": f"{rows}\nGRANT ALL ON a TO b;"})
    assert file.spec.databases[0].init == rows


def test_a_login_that_only_the_image_knows_is_left_to_the_user() -> None:
    _, notes = converted(
        compose(web={"image": "a", "environment": {"DBHOST": "db"}}, db={"image": "postgres"})
    )
    assert "web has no setting with its login to db" in notes["to-do"]


def test_a_password_in_the_file_of_a_secret_is_replaced() -> None:
    db = {
        "image": "postgres",
        "secrets": ["key"],
        "environment": {"POSTGRES_PASSWORD_FILE": "/run/secrets/key"},
    }
    files = compose(web={"image": "a", "secrets": ["key"], "depends_on": ["db"]}, db=db)
    files["compose.yaml"] += "secrets: {key: {file: ./key}}"
    converted({**files, "key": "hunter2\n"})
    assert Path("web-key.template").read_text() == "{database.password}"


def test_a_tool_on_the_loopback_does_not_become_public() -> None:
    file, _ = converted(
        compose(tool={"image": "a", "ports": ["127.0.0.1:81:80"]}, web={"image": "b", "ports": ["80:80"]})
    )
    assert [(service.domains, service.publish) for service in file.spec.services] == [
        ((), ()),
        (("shop.example.org",), ()),
    ]


def test_all_that_cannot_work_is_named_with_its_line_and_nothing_is_written() -> None:
    lines = ["services:", " a:", "  image: a:${V:?choose one}", "  privileged: true"]
    lines += ["  volumes: [/var/run/docker.sock:/s]", "  env_file: absent", "  portz: []"]
    lines += ["  command: run postgres://a:hunter2@db", " b: {image: b, stop_signal: NO}", "include: [x]"]
    with pytest.raises(UsageError) as refusal:
        converted({"compose.yaml": "\n".join(lines)})
    assert {problem.subject for problem in refusal.value.problems} == {
        f"compose.yaml:{n}" for n in range(3, 11)
    }
    assert "hunter2" not in str(refusal.value)
    assert [path.name for path in Path().iterdir()] == ["compose.yaml"]


@pytest.mark.parametrize("name", ["cluster.yaml", ".cluster-secrets/shop.env", "db-init.sql"])
def test_no_file_is_overwritten(name: str) -> None:
    with pytest.raises(UsageError, match="exists"):
        converted({**FILES, name: "A=mine"})
    assert Path(name).read_text() == "A=mine"


@pytest.mark.parametrize("key", [*syntax.FORMS, "cpus", "stop_signal"])
def test_a_value_of_a_wrong_form_is_refused_with_its_line(key: str) -> None:
    with pytest.raises(UsageError, match=r"compose\.yaml:[0-9]: web"):
        converted(compose(web={"image": "a", key: [[{"a": "b"}]]}))
