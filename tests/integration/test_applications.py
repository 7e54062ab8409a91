"""Three applications share rented hosts.  Each has its own folder, and its own pipeline.

shop    starts in the cluster's file, with a database
orders  has the same ids, and a Redis, a volume and a disk
blog    has its database on the server of shop
"""

import http.client
import os
import shutil
import socket
import ssl
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import yaml

from fabfile.core.spec import streams

from .lab import Cluster, Done, Home, eventually
from .minio import Minio, Moto, minio
from .production.world import PROJECT, connect, push
from .registry import Registry, registry
from .rig import Rig, rig
from .stores import FAULTS, Stores
from .test_rented import HOSTS

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]

CLUSTER = "prod"
STORES = {"shop": ["postgresql"], "blog": ["postgresql"], "orders": ["postgresql", "redis", "volume", "disk"]}
SHOP = """\
services:
  web:
    image: ${REGISTRY_HOST}/orders
    command: [postgresql]
    ports: ["80:8000"]
    environment:
      DATABASE_URL: postgres://clerk:medlar55@db/orders
    depends_on: [db]
  db:
    image: postgres:16
    environment: {POSTGRES_USER: clerk, POSTGRES_PASSWORD: medlar55, POSTGRES_DB: orders}
"""


@dataclass
class Shared:
    """`files` has the content of each file, by the name of its folder.  `written`: by application."""

    folder: Path
    images: Registry
    bucket: Minio
    stack: ExitStack
    hosts: Rig = field(init=False)
    home: Home = field(init=False)
    files: dict[str, dict[str, Any]] = field(default_factory=dict)
    written: dict[str, set[str]] = field(default_factory=dict)

    def rent(self, name: str) -> None:
        """New hosts and a new computer, in place of the former ones."""
        self.stack.close()
        wanted = [{"name": host, "rented": True, "packages": True} for host in HOSTS]
        self.hosts = self.stack.enter_context(
            rig(f"rented-{os.getpid()}", self.folder / name / "person", *wanted)
        )
        connect(self.hosts, self.bucket.address, self.images.address)
        self.hosts.know(*HOSTS)
        self.home = self.hosts.owner(self.folder / name / "home")
        self.home.environment |= self.bucket.environment
        self.home.environment |= {"REGISTRY_HOST": self.images.host, "REGISTRY_LOGIN": self.images.login}

    @property
    def cluster(self) -> Cluster:
        return Cluster(self.home, CLUSTER)

    def path(self, name: str) -> Path:
        return self.folder / name / "cluster.yaml"

    def convert(self, name: str, *options: str) -> dict[str, Any]:
        self.home.ok("init", f"--name={CLUSTER}", f"--file={self.path(name)}", *options)
        content = self.files[name] = yaml.safe_load(self.path(name).read_text())
        for service in content["services"].values():
            if "image" in service:
                service["registry-login"] = {self.images.host: "REGISTRY_LOGIN"}
        return content

    def option(self, *names: str) -> str:
        for name in names:
            self.path(name).parent.mkdir(exist_ok=True)
            self.path(name).write_text(yaml.safe_dump(self.files[name]))
        return "--file=" + ",".join(str(self.path(name)) for name in names)

    def up(self, name: str, *options: str) -> Done:
        return self.home.fab("up", self.option(name), *options, timeout=3000)

    def pipeline(self, name: str) -> Done:
        """A job of CI, which has a login to a host, but neither the state nor the keys of the backups."""
        job = self.hosts.owner(self.folder / f"job-{os.urandom(4).hex()}")
        job.environment["REGISTRY_LOGIN"] = self.images.login
        adopt = ("cluster.adopt", CLUSTER, f"--host=debian@{HOSTS[0]}")
        return job.fab(*adopt, "up", self.option(name), timeout=3000)

    def require_no_steps(self, *names: str) -> None:
        for name in names:
            self.home.ok("plan", self.option(name), "--check")

    def request(self, app: str, method: str, path: str = "/") -> str:
        """What a new visitor of the second host gets.  Raises OSError."""
        domain = f"{app}.example.org"
        authority = self.home.path / f"clusters/{CLUSTER}/secrets/proxy-authority.crt"
        plain = socket.create_connection((self.hosts.hosts[HOSTS[1]].address, 443), timeout=90)
        with closing(http.client.HTTPConnection(domain)) as connection:
            context = ssl.create_default_context(cafile=authority)
            connection.sock = context.wrap_socket(plain, server_hostname=domain)
            connection.request(method, path)
            response = connection.getresponse()
            body = response.read().decode()
        if response.status != 200:
            raise OSError(f"{method} {domain}{path}: {response.status} {body}")
        return body

    def order(self, app: str) -> None:
        order = f"{app}-{os.urandom(4).hex()}"
        for store in STORES[app]:
            self.request(app, "POST", f"/{store}/{order}")
        self.written.setdefault(app, set()).add(order)

    def require_orders(self, *apps: str) -> None:
        """Each application has its own orders, and no others."""

        def responds(app: str, store: str) -> bool:
            with suppress(OSError):
                return self.request(app, "GET", f"/{store}") is not None
            return False

        for app in apps:
            for store in STORES[app]:
                eventually(lambda: responds(app, store), within=90, what=f"{app} has {store}")  # noqa: B023
                assert set(self.request(app, "GET", f"/{store}").split()) == self.written[app]

    @contextmanager
    def visited(self, *apps: str) -> Iterator[None]:
        """Asserts that their visitors get no error during the block."""
        errors = []
        ended = threading.Event()

        def visit(app: str) -> None:
            while not ended.wait(1):
                try:
                    self.order(app)
                except (OSError, http.client.HTTPException) as error:
                    errors.append(error)

        with ThreadPoolExecutor() as pool:
            visitors = [pool.submit(visit, app) for app in apps]
            try:
                yield
            finally:
                ended.set()
        assert [visitor.result() for visitor in visitors] == [None] * len(apps)
        assert errors == []
        self.require_orders(*apps)

    def python(self, service: str, code: str) -> Done:
        return self.cluster.fab("service.run", service, f'python3 -c "{code}"', "--exec")


def describe(shared: Shared) -> None:
    (shared.folder / "main").mkdir()
    (shared.folder / "main/compose.yaml").write_text(SHOP)
    main = shared.convert("main")
    del main["outbound"]
    main |= {"hosts": [f"debian@{host}" for host in HOSTS], "backup": shared.bucket.backup}
    main |= {"files": shared.images.trust, "allow": {"db/blog": ["blog"]}}
    main["services"]["web"]["domain"] = "shop.example.org"
    main["services"]["db"]["postgresql"]["databases"].append("blog")

    shutil.copytree(PROJECT, shared.folder / "orders")
    shared.convert("orders", "--app=orders")["volumes"]["archive"]["disk"] = "100M"

    web = {key: main["services"]["web"][key] for key in ("image", "command", "port", "registry-login")}
    web |= {"domain": "blog.example.org", "database": "db/blog"}
    shared.files["blog"] = {"name": CLUSTER, "app": "blog", "services": {"web": web}}


@pytest.fixture(scope="module")
def empty(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shared]:
    folder = tmp_path_factory.mktemp("applications")
    with registry(folder / "registry") as images, minio(folder / "s3", Moto) as bucket, ExitStack() as stack:
        push(images, "first")
        made = Shared(folder, images, bucket, stack)
        made.rent("first")
        describe(made)
        yield made


@pytest.fixture(scope="module")
def shared(empty: Shared) -> Shared:
    """The pipelines of two applications deploy them at once, beside the visitors of the third."""
    done = empty.up("main")
    assert done.exit == 0, done

    with empty.visited("shop"), ThreadPoolExecutor() as pool:
        for done in pool.map(empty.pipeline, ["orders", "blog"]):
            assert done.exit == 0, done
    empty.order("orders")
    empty.order("blog")
    return empty


def test_each_file_leaves_the_others_alone(shared: Shared) -> None:
    shared.require_no_steps("main", "orders", "blog")
    assert "no changes" in shared.up("main").err
    shared.require_orders("shop", "orders", "blog")

    views = {view["name"]: view for view in shared.cluster.status()["applications"]}
    assert views["orders"]["ids"] == ["orders-archive", "orders-db", "orders-queue", "orders-web"]
    assert [view["missing"] for view in views.values()] == [[], []]
    print(shared.cluster.ok("cluster.status").out)
    logs = shared.cluster.ok("service.logs", "--app=orders", "--lines=2000").out
    assert "orders-db" in logs
    assert "blog-web" not in logs

    exported = shared.folder / "exported.yaml"
    for options in ([], ["--app=orders"]):
        exported.write_text(shared.cluster.ok("cluster.export", *options).out)
        shared.home.ok("plan", f"--file={exported}", "--check")


def test_a_container_reaches_only_its_own_services_and_logins(shared: Shared) -> None:
    def page(service: str, host: str) -> bool:
        return (
            shared.python(service, f"import urllib.request as u; u.urlopen('http://{host}:8000')").exit == 0
        )

    def login(service: str, host: str, password: str) -> Done:
        url = f"postgres://clerk:{password}@{host}/orders"
        return shared.python(service, f"import psycopg2; psycopg2.connect('{url}')")

    addresses = streams.addresses(["web", "db", "orders-archive", "blog-web"])
    ping = "import socket as s; s.socket(type=s.SOCK_DGRAM, proto=s.IPPROTO_ICMP).connect(('archive', 0))"
    assert shared.python("orders-web", ping).exit == 0
    assert page("orders-web", "archive")
    assert page("orders-web", addresses["orders-archive"])
    assert not page("orders-web", "blog-web")
    assert not page("orders-web", addresses["blog-web"])
    assert not page("orders-web", addresses["web"])
    assert not page("web", addresses["orders-archive"])

    assert login("web", addresses["db"], "medlar55").exit == 0
    assert "Connection refused" in login("orders-web", addresses["db"], "medlar55").err
    assert "authentication failed" in login("orders-web", "db", "medlar55").err
    assert "authentication failed" in login("blog-web", "db", "medlar55").err

    shared.files["orders"]["allow"] = {"archive": ["cluster"]}
    assert shared.up("orders").exit == 0
    eventually(lambda: page("web", "orders-archive"), within=10, what="the shop reaches the archive")
    assert not page("blog-web", addresses["orders-archive"])
    del shared.files["orders"]["allow"]
    assert shared.up("orders").exit == 0
    assert not page("web", addresses["orders-archive"])


def test_one_is_deployed_and_rolled_back_while_visitors_use_the_others(shared: Shared) -> None:
    with shared.visited("shop", "blog"):
        push(shared.images, "second")
        done = shared.up("orders")
        assert done.exit == 0, done
        assert [shared.request(app, "GET") for app in ("orders", "shop", "blog")] == [
            "second",
            "first",
            "first",
        ]

        rolled_back = shared.cluster.ok("service.rollback", "--app=orders").out
        assert "orders-archive" in rolled_back
        assert shared.request("orders", "GET") == "first"
    push(shared.images, "first")


def test_an_application_leaves_the_clusters_file_with_its_data(shared: Shared) -> None:
    main = shared.files["main"]
    moved = {key: main.pop(key) for key in ("services", "allow", "secrets-file")}
    shared.files["shop"] = {"name": CLUSTER, "app": "shop", "prefix": False, **moved}
    shutil.copytree(shared.folder / "main/.cluster-secrets", shared.folder / "shop/.cluster-secrets")

    with shared.visited("shop", "blog"):
        assert "move it from the cluster's file to the application shop" in shared.up("shop").err
        done = shared.up("shop", "--yes")
        assert done.exit == 0, done
        assert "restart" not in done.err
        shared.require_no_steps("shop", "main")


def test_all_outlive_a_host(shared: Shared) -> None:
    machines = {f"node{index}": shared.hosts[host] for index, host in enumerate(HOSTS)}
    victim = Stores(shared.cluster, shared.folder, {}, machines).victim("node0")
    assert FAULTS["power cut"].make(victim)
    try:
        shared.require_orders("shop", "orders", "blog")
    finally:
        FAULTS["power cut"].lift(victim)
    eventually(
        lambda: shared.cluster.fab("cluster.status", "--check").exit == 0, within=120, what="all is well"
    )


@pytest.mark.last
def test_all_come_back_after_the_loss_of_everything_and_one_is_removed(shared: Shared) -> None:
    for volume in ("orders-uploads", "orders-archive"):
        shared.cluster.ok("volume.backup", volume)
    for database in ("db", "orders-db"):
        shared.cluster.ok("postgresql.backup", database)
    shared.rent("second")
    for folder in shared.folder.glob("*/.cluster-secrets"):
        shutil.rmtree(folder)

    refused = shared.up("main", "--restore")
    assert refused.exit == 2, refused
    assert "the backups also have the data of blog" in refused.err
    shared.home.ok("up", shared.option(*shared.files), "--restore", timeout=3000)
    shared.require_orders("shop", "blog")
    for store in ("postgresql", "volume", "disk"):
        assert set(shared.request("orders", "GET", f"/{store}").split()) == shared.written["orders"]
    shared.require_no_steps(*shared.files)

    with shared.visited("shop", "blog"):
        refused = shared.cluster.fab("service.remove", "--app=orders")
        assert refused.exit == 2, refused
        assert "orders-db: stop it, and delete its data" in refused.err
        shared.cluster.ok("service.remove", "--app=orders", "--delete-data")
    assert "orders." not in shared.cluster.ok("secrets.list").out
    assert [
        view["name"] for view in shared.cluster.status()["applications"] if view["name"] == "orders"
    ] == []
