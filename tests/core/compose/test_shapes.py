"""The common shapes of Compose projects, and what becomes public."""

from pathlib import Path
from typing import Any

import pytest

from fabfile.core.errors import UsageError
from fabfile.library.clusterfile import convert, read_cluster_file

from .conversion import compose, converted, variables
from .shop import lay_out

SOCKET = "/var/run/docker.sock:/var/run/docker.sock"
TRAEFIK_FILE = """\
entryPoints: {web: {address: ':443'}, flower: {address: ':5555'}}
http:
  routers:
    site: {rule: 'Host(`example.net`) || Host(`www.example.net`)', service: site, middlewares: [csrf]}
    media: {rule: 'Host(`example.net`) && PathPrefix(`/media/`)', service: media, entryPoints: [web]}
    flower: {rule: 'Host(`example.net`)', service: flower, entryPoints: [flower]}
  middlewares: {csrf: {headers: {hostsProxyHeaders: [X-CSRFToken]}}}
  services:
    site: {loadBalancer: {servers: [{url: 'http://app:5000'}]}}
    media: {loadBalancer: {servers: [{url: 'http://files'}]}}
    flower: {loadBalancer: {servers: [{url: 'http://flower:5555'}]}}
"""


def public(files: dict[str, str]) -> dict[str, Any]:
    """The domains, the port and the published ports of each service that has any."""
    found = {}
    for service in converted(files)[0].spec.services:
        if service.domains or service.publish:
            found[service.id] = (*service.domains, f"{service.port}{' tls' * service.tls}", *service.publish)
    return found


def ports(*items: str, image: str = "example/app", **keys: Any) -> dict[str, Any]:
    return {"image": image, "ports": list(items), **keys}


@pytest.mark.parametrize(
    ("services", "expected"),
    [
        (
            {"inbox": ports("8025:8025", "25:25", image="axllent/mailpit"), "app": ports("81:81")},
            ("app", "81"),
        ),
        ({"api": ports("81:81"), "door": ports("80:80", image="nginx")}, ("door", "80")),
        ({"api": ports("81:81"), "page": ports("82:82", depends_on=["api"])}, ("page", "82")),
        ({"rows": ports("3306:3306", image="mysql"), "app": ports("81:81")}, ("app", "81")),
        ({"one": ports("127.0.0.1:81:81"), "two": ports("127.0.0.1:82:82")}, None),
        ({"app": ports("443:8443")}, ("app", "8443 tls")),
        ({"door": {"image": "caddy", "network_mode": "host"}, "app": ports("127.0.0.1:81:81")}, None),
    ],
)
def test_only_the_main_application_becomes_public(services: dict[str, Any], expected: Any) -> None:
    assert public(compose(**services)) == (
        {expected[0]: ("shop.example.org", expected[1])} if expected else {}
    )


def test_a_protocol_may_be_written_in_capitals() -> None:
    assert public(compose(mail=ports("25:25/TCP"))) == {"mail": ("0", "25:25")}


def test_traefik_is_replaced_by_its_labels_and_a_protected_route_stays_private() -> None:
    def labels(name: str, rule: str, *more: str) -> dict[str, Any]:
        port = f"traefik.http.services.{name}.loadbalancer.server.port=8000"
        return {"image": "a", "labels": [f"traefik.http.routers.{name}.rule={rule}", port, *more]}

    guard = [
        "traefik.http.routers.admin.middlewares=login",
        "traefik.http.middlewares.login.basicauth.users=a:b",
    ]
    files = compose(
        door=ports("80:80", image="traefik:3", volumes=[SOCKET]),
        app=labels("app", "Host(`localhost`)") | {"depends_on": ["door"]},
        api=labels("api", "Host(`api.example.net`)"),
        admin=labels("admin", "Host(`admin.example.net`)", *guard),
        off=labels("off", "Host(`off.example.net`)", "traefik.enable=false"),
        narrow=labels("narrow", "Host(`a.example.net`) && ClientIP(`10.0.0.0/8`)"),
    )
    assert public(files) == {"app": ("shop.example.org", "8000"), "api": ("api.example.net", "8000")}


@pytest.mark.parametrize(
    ("middleware", "expected"),
    [
        (
            "headers",
            {"app": ("example.net", "www.example.net", "5000"), "files": ("example.net/media", "80")},
        ),
        ("basicAuth", {"door": ("example.net", "www.example.net", "443 tls")}),
    ],
)
def test_a_built_traefik_is_replaced_unless_it_does_more_than_route(middleware: str, expected: Any) -> None:
    door = {"build": ".", "ports": ["80:80", "443:443"]}
    files = compose(door=door, app={"image": "a"}, files={"image": "nginx"}, flower={"image": "a"})
    files["Dockerfile"] = "FROM traefik:3\nCOPY ./traefik.yml /etc/traefik"
    files["traefik.yml"] = TRAEFIK_FILE.replace("headers:", f"{middleware}:")
    assert {name: set(parts) for name, parts in public(files).items()} == {
        name: set(parts) for name, parts in expected.items()
    }


@pytest.mark.parametrize(
    ("image", "path", "text", "expected"),
    [
        (
            "caddy",
            "/etc/caddy/Caddyfile",
            "{\n email a@example.net\n}\n{$SITE} {\n encode gzip\n reverse_proxy app:81 # the shop\n}\n",
            {"app": ("example.net", "81")},
        ),
        (
            "caddy",
            "/etc/caddy/Caddyfile",
            "example.net {\n basic_auth {\n  a b\n }\n reverse_proxy app:81\n}\n",
            {"door": ("example.net", "443 tls")},
        ),
        (
            "caddy",
            "/etc/caddy/Caddyfile",
            "example.net\nroute {\n reverse_proxy app:81\n}\n",
            {"door": ("example.net", "443 tls")},
        ),
        ("caddy", "/etc/caddy/Caddyfile", ":80 {\n file_server\n}\n", {"door": ("shop.example.org", "80")}),
        (
            "nginx",
            "/etc/nginx/nginx.conf",
            "server {\n listen 443 ssl;",
            {"door": ("shop.example.org", "443 tls")},
        ),
        ("nginx", "/etc/nginx/nginx.conf", "server {\n listen 80;", {"door": ("shop.example.org", "80")}),
    ],
)
def test_a_front_proxy_is_replaced_or_gets_its_own_protocol(
    image: str, path: str, text: str, expected: Any
) -> None:
    door = ports(
        "80:80", "443:443", image=image, volumes=[f"./door:{path}"], environment={"SITE": "example.net"}
    )
    assert public({**compose(door=door, app={"image": "a"}), "door": text}) == expected


def test_an_application_stays_private_if_the_login_of_its_proxy_is_left_out() -> None:
    door = {"image": "caddy", "network_mode": "host", "volumes": ["./door:/etc/caddy/Caddyfile"]}
    text = "example.net {\n basic_auth {\n  a b\n }\n reverse_proxy localhost:81\n}\n"
    assert public({**compose(door=door, app=ports("127.0.0.1:81:81")), "door": text}) == {}


def test_a_service_that_others_wait_for_runs_once() -> None:
    app = {"image": "a", "depends_on": {"first": {"condition": "service_completed_successfully"}}}
    files = compose(
        app=app, first={"image": "a"}, db_migrate={"image": "a"}, setup={"image": "a", "restart": "always"}
    )
    spec = converted(files)[0].spec
    assert [service.id for service in spec.services if service.run_once] == ["db_migrate", "first"]
    assert spec.service("app").depends_on == ("first",)


def test_an_image_is_pulled_if_it_is_published_and_else_built() -> None:
    build = {"context": ".", "target": "live"}
    files = compose(
        published={"image": "example/shop", "build": build},
        forced={"image": "example/own", "build": build, "pull_policy": "build"},
        tagged={"image": "shop:latest", "build": build},
        sibling={"image": "shop:latest"},
    )
    built = (str(Path().absolute()), "live")
    services = converted(files)[0].spec.services
    assert [(service.image, service.build_target) for service in services] == [
        built,
        ("example/shop", ""),
        built,
        built,
    ]


def test_a_container_keeps_its_own_text() -> None:
    app = {"image": "a", "command": "serve --role NODE", "user": "${SHOP_UID}:${SHOP_GID}"}
    service = converted(compose(app=app))[0].spec.service("app")
    assert (service.command, service.literal, service.user) == ("serve --role NODE", True, "")


def test_files_include_extend_and_override_each_other() -> None:
    files = {
        "compose.yaml": """
            include: [parts/compose.yaml]
            services:
              app: {extends: {file: base/common.yaml, service: base}, environment: [B=app], ports: ["81:81"]}
              worker: {extends: app, command: work}
            """,
        "compose.override.yaml": """
            services:
              app: {ports: !override ["82:82"]}
              worker: {ports: !reset [], environment: {A: !reset null}}
            """,
        "base/common.yaml": "services: {base: {build: ./code, environment: [A=base, B=base]}}",
        "parts/compose.yaml": "services: {search: {image: 'a/search:${TAG}', volumes: [./a.ini:/a.ini]}}",
        "parts/.env": "TAG=7",
        "parts/a.ini": "",
    }
    file, _ = converted(files)
    app, search, worker = file.spec.services
    assert (search.image, search.configs) == (
        "a/search:7",
        (("/a.ini", str(Path("parts/a.ini").absolute())),),
    )
    assert (app.image, app.port, app.publish) == (str(Path("base/code").absolute()), 82, ())
    assert (variables(file, "app"), variables(file, "worker")) == ({"A": "base", "B": "app"}, {"B": "app"})
    assert (worker.image, worker.command) == (app.image, "work")


@pytest.mark.parametrize(
    ("files", "problem"),
    [
        ({"compose.yaml": "include: [compose.yaml]"}, "includes or extends itself"),
        ({"compose.yaml": "services: {a: {extends: b}, b: {extends: a}}"}, "or extends this one"),
        (
            {
                **compose(app={"image": "a"}),
                ".env": "V0=0123456789\n" + "".join(f"V{n + 1}={f'${{V{n}}}' * 10}\n" for n in range(20)),
            },
            "exceeds the limit",
        ),
    ],
)
def test_a_file_that_would_never_end_is_refused(files: dict[str, str], problem: str) -> None:
    with pytest.raises(UsageError, match=problem):
        converted(files)


@pytest.mark.parametrize(("top", "name"), [("", "project"), ("name: My_Shop\n", "my-shop")])
def test_the_cluster_is_named_after_the_project(top: str, name: str) -> None:
    lay_out(Path(), {"compose.yaml": top + "services: {app: {image: a}}"})
    convert("cluster.yaml", "")
    assert read_cluster_file("cluster.yaml").spec.name == name
