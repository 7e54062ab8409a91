"""What `fab init` makes of a Compose project."""

from pathlib import Path

import pytest

from fabfile.core.compose import syntax
from fabfile.core.errors import UsageError
from fabfile.core.releases.exposure import Private
from fabfile.effects.files import context

from .conversion import compose, converted, variables
from .shop import FILES


def test_the_servers_become_the_clusters_own() -> None:
    spec = converted()[0].spec
    [database] = spec.databases
    assert (database.databases, database.extensions) == (("shop", "reports"), ("vector", "pg_trgm"))
    assert database.container_logins == (
        ("postgres", "POSTGRES_PASSWORD"),
        ("reports", "DB_REPORTS_PASSWORD"),
    )
    assert database.init == "GRANT ALL ON DATABASE shop TO reports;\nCREATE TABLE items (name text);"
    assert [need.name for need in spec.software.needs] == ["postgresql-17-pgvector"]
    assert [(redis.id, redis.memory) for redis in spec.redis] == [("cache", "64M")]
    legacy = spec.service("legacy")
    assert [f"{volume.name}:/var/lib/mysql" for volume in spec.volumes if volume.disk] == list(legacy.volumes)


def test_the_application_keeps_its_names_and_its_logins() -> None:
    file = converted()[0]
    web = file.spec.service("web")
    assert (web.image, web.depends_on, web.redis, web.links) == (
        "example/shop:2",
        ("db",),
        "cache",
        ("db:shop-db",),
    )
    assert variables(file, "web") == {
        "LEVEL": "override",
        "SECRET_KEY": 'own "$password\\n',
        "USE_KEY": "true",
        "DB_USER": "postgres",
        "DB_PASSWORD": "db-password",
        "PRICE": "5$ ",
        "FROM_DOTENV": "v2",
        "EMPTY": "",
        "CACHE": "redis://:cache-password@cache:6379/1",
    }
    assert (web.port, web.publish, web.volumes) == (8000, ("2222:22",), ("media:/data",))
    assert dict(web.configs) == {"/etc/shop.ini": str(Path("shop.ini").absolute())}
    assert (web.hostname, web.local_volumes, web.database) == ("web", False, "")

    worker = file.spec.service("worker-1")
    assert (worker.command, worker.copies, worker.memory) == ("work --all", "2", "1024M")
    assert (worker.depends_on, worker.redis, worker.hostname) == (("db", "web"), "cache", "")
    assert "worker-1:Worker.1" in worker.links


def test_no_password_reaches_the_cluster_file_the_output_or_a_build() -> None:
    file, notes = converted({**FILES, "Dockerfile": ""})
    assert file.secrets["POSTGRES_PASSWORD"] == "db-password"
    assert Path(".cluster-secrets/shop.env").stat().st_mode & 0o777 == 0o600
    assert Path(".cluster-secrets/.gitignore").read_text() == "*\n"
    public = Path("cluster.yaml").read_text() + Path("db-init.sql").read_text() + str(notes)
    assert "-password" not in public and "$password" not in public
    entries = context.scan(Path(), "Dockerfile", Private(paths=["app.env"]))  # its env-file
    assert not [entry for entry in entries if "secrets" in entry.path]


def test_nothing_is_dropped_in_silence() -> None:
    _, notes = converted()
    for phrase in ("debug", "port 9000", "port 53/udp", "./init/1.sh"):
        assert phrase in notes["left out"]
    assert "has a database, so it gets a disk" in notes["to-do"]
    assert "compose.yaml:15: the variable UNSET is not set" in notes["to-do"]


def test_the_rows_of_an_init_script_are_not_taken_for_statements() -> None:
    rows = (
        "COPY people FROM stdin;\nGrant Smith;\n\\.\ninsert into a values (';\ngrant x;', $b$; grant y;$b$);"
    )
    db = {"image": "postgres", "volumes": ["./a.sql:/docker-entrypoint-initdb.d/a.sql"]}
    file, _ = converted({**compose(db=db), "a.sql": f"{rows}\nGRANT a TO b;"})
    assert file.spec.databases[0].init == rows


def test_a_password_in_the_file_of_a_secret_becomes_that_of_the_login() -> None:
    db = {
        "image": "postgres",
        "secrets": ["key"],
        "environment": {"POSTGRES_PASSWORD_FILE": "/run/secrets/key"},
    }
    files = compose(web={"image": "a", "secrets": ["key"], "depends_on": ["db"]}, db=db)
    files["compose.yaml"] += "secrets: {key: {file: ./key}}"
    file, _ = converted({**files, "key": "hunter2\n"})
    assert file.secrets == {"POSTGRES_PASSWORD": "hunter2"}
    assert dict(file.spec.service("web").configs) == {"/run/secrets/key": str(Path("key").absolute())}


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


def test_a_container_gets_as_long_to_stop_as_under_docker() -> None:
    files = compose(web={"image": "shop"}, worker={"image": "shop", "stop_grace_period": "1m"})
    services = converted(files)[0].spec.services
    assert {service.id: service.stop_timeout for service in services} == {"web": 10, "worker": 60}


@pytest.mark.parametrize(
    ("name", "value", "is_secret"),
    [
        ("STRIPE_SK", "quince77", True),
        ("PAYMENTS", "sk_test_quincemedlar", True),
        ("MAILER", "3f9a1c0be47d52a8690f1e2d", True),
        ("GIT_SHA", "3f9a1c0be47d52a8690f1e2d", False),
        ("STRIPE_PUBLISHABLE_KEY", "pk_test_3f9a1c0be47d52a8690f", False),
        ("MODEL", "sentence-transformers/all-MiniLM-L6-v2", False),
    ],
)
def test_a_key_in_the_compose_file_stays_out_of_the_cluster_file(
    name: str, value: str, is_secret: bool
) -> None:
    file, _ = converted(compose(web={"image": "example/web:1", "environment": {name: value}}))
    assert variables(file, "web") == {name: value}
    assert (value not in Path("cluster.yaml").read_text()) == is_secret
