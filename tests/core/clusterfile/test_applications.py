"""The file of an application: the names that its entries get, and the names that its containers see."""

import json
from typing import Any

import pytest

from fabfile.core.clusterfile import drill, ownership, write
from fabfile.core.clusterfile.edits import edits
from fabfile.core.errors import UsageError
from fabfile.core.proxy import bundle
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.service import redis_variables
from tests.builders import nodes, spec

from .files import parsed, refusals

IMAGE = "example.org/app"
BLOG: dict[str, Any] = {
    "name": "demo",
    "app": "blog",
    "volumes": {"media": {}},
    "services": {
        "db": {
            "postgresql": {
                "databases": ["first", "db"],
                "container-logins": {"app": "PASSWORD", "any": "none"},
            }
        },
        "queue": {"redis": {}},
        "cache": {"redis": {}},
        "web": {
            "image": IMAGE,
            "database": "db",
            "redis": "queue,cache",
            "volumes": ["media:/media:ro"],
            "secret": "KEY",
            "links": ["db:postgres"],
            "registry-login": {"example.org": "LOGIN"},
            "env-from": {"A": "cache.host", "B": "{database.name}/{secret.KEY}/{queue.url}"},
            "depends-on": ["db", "queue"],
        },
        "worker": {"extends": "web", "command": "work", "after": "web"},
    },
    "allow": {"web": ["shop"]},
}


def applied(*contents: dict[str, Any]) -> ClusterSpec:
    cluster = spec()
    for content in contents:
        cluster = edits(cluster, parsed(content)).final
    return cluster


def test_the_password_of_a_domain_is_a_secret_of_its_application() -> None:
    web = {"command": "/bin/true", "domain": "blog.example.org", "port": 8000, "password": "LOGIN"}
    [guarded] = parsed(BLOG | {"services": {"web": web}}).spec.services
    assert guarded.password == "blog.LOGIN"


def test_entries_and_secrets_get_the_name_of_their_application_wherever_they_are_named() -> None:
    cluster = parsed(BLOG).spec
    web, worker = cluster.services
    assert (web.id, web.database, web.redis) == ("blog-web", "blog-db/db", "blog-queue,blog-cache")
    assert (web.volumes, web.links, web.depends_on) == (
        ("blog-media:/media:ro",),
        ("blog-db:postgres",),
        ("blog-db",),
    )
    assert (web.secrets, web.registry_login) == (("blog.KEY",), (("example.org", "blog.LOGIN"),))
    assert dict(web.env_from) == {
        "A": "blog-cache.host",
        "B": "{database.name}/{secret.KEY}/{blog-queue.url}",
    }
    assert list(redis_variables(web).values()) == ["REDIS_URL", "CACHE_URL"]
    assert (worker.extends, worker.after, worker.secrets) == ("blog-web", ("blog-web",), ("blog.KEY",))
    assert cluster.databases[0].login_secrets == ["blog.PASSWORD"]
    assert cluster.allowed == (("blog-web", "shop"),)


@pytest.mark.parametrize("more", [{}, {"prefix": False}])
def test_the_written_file_of_an_application_means_the_same(more: dict[str, Any]) -> None:
    cluster = applied({"name": "demo", "backup": "/mnt/backups"}, BLOG | more)
    text = write.write(cluster, owner="blog")
    assert "blog-" not in text
    assert edits(cluster, parsed(text)).final == cluster
    assert "services" not in write.write(cluster)


def test_the_backups_of_an_application_follow_the_clusters_file() -> None:
    own = BLOG | {"volumes": {"media": {}, "logs": {"backup": "/mnt/own"}}}
    for files in ([own, {"backup": "/mnt/new"}], [{"backup": "/mnt/old"}, own, {"backup": "/mnt/new"}]):
        cluster = applied(*({"name": "demo", **content} for content in files))
        assert [database.backup for database in cluster.databases] == ["/mnt/new"]
        assert {volume.name: volume.backup for volume in cluster.volumes} == {
            "blog-logs": "/mnt/own",
            "blog-media": "/mnt/new",
        }


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("app: blog\nsize: 5", "3: size belongs in the cluster's file"),
        ("app: Blog", "2: app must be at most 20 lower-case letters"),
        ("app: cluster", "2: app must not be 'cluster'"),
        ("prefix: false", "2: prefix is for the file of an application"),
        ("allow:\n  web: [blog]", "3: allow names 'web', which this file lacks"),
        (
            "services: {web: /bin/true}\nallow: {web: [B]}",
            "3: allow needs the name of an application, got 'B'",
        ),
        ("app: blog\nservices:\n  web:\n    command: x\n    user: a", "5: blog-web: command must"),
        ("app: blog\nservices:\n  web:\n    command: /x\n    secret: shop.KEY", "6: blog-web: secret"),
        (f"app: blog\nvolumes:\n  {'v' * 30}:", "4: volume blog-vvv"),
    ],
)
def test_a_mistake_is_refused_at_its_line(text: str, sentence: str) -> None:
    [problem] = refusals(f"name: demo\n{text}\n")
    assert problem.startswith(f"cluster.yaml:{sentence}")


@pytest.mark.parametrize(
    ("other", "sentence"),
    [
        ({"name": "other"}, "are for different clusters"),
        ({"name": "demo", "app": "blog"}, "the application blog is in both"),
        ({"name": "demo", "services": {"blog-web": "/bin/true"}}, "blog-web is in both"),
    ],
)
def test_files_that_do_not_fit_together_are_refused(other: dict[str, Any], sentence: str) -> None:
    with pytest.raises(UsageError, match=sentence):
        ownership.together([parsed(BLOG), parsed(other)])


def test_a_drill_has_the_applications_and_needs_the_clusters_file() -> None:
    both = ownership.together([parsed(BLOG), parsed({"name": "demo", "backup": "s3://bucket/demo"})])
    copy = drill.of(both).spec
    assert (copy.owner("blog-db"), copy.databases[0].backup) == ("blog", "s3://bucket/demo")
    with pytest.raises(UsageError, match="drill needs the cluster's file, too"):
        drill.of(parsed(BLOG))


def test_a_container_knows_its_own_names_and_what_others_allow() -> None:
    own = {"db": {"postgresql": {}}, "web": {"image": IMAGE}}
    shop = {"name": "demo", "app": "shop", "services": own}
    cluster = applied({"name": "demo", "services": own}, BLOG, shop)
    keys = bundle.Credentials(authority=b"", peer=b"", served={}, redis=dict.fromkeys(cluster.redis_ids, "x"))
    files = json.loads(bundle.render(cluster, [], nodes(), keys))["files"]

    def hosts(name: str) -> dict[str, str]:
        return {host: address for address, host in map(str.split, files[name].splitlines())}

    assert hosts("hosts").keys() == {"web", "db"}
    of_shop = hosts("hosts.shop-web")
    assert of_shop.keys() == {"web", "db", "shop-web", "shop-db", "blog-web"}
    assert of_shop["db"] == of_shop["shop-db"] != hosts("hosts")["db"]
    of_blog = hosts("hosts.blog-worker")
    assert of_blog["postgres"] == of_blog["db"] == of_blog["blog-db"]
