"""Debian's WordPress with MariaDB, from a Compose file, outlives its rented host and then all of them."""

import json
import os
import re
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from ..pages import DOCS
from .lab import Cluster, Home, call, eventually, machine
from .minio import Minio, minio
from .registry import Registry, debian_layer, layer, registry
from .rig import Rig, rig
from .stores import Stores
from .test_rented import HOSTS, documented_ports

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(5400)]

PROJECT = Path(__file__).with_name("blog")
PACKAGES = "wordpress,wordpress-theme-twentytwentyfive,libapache2-mod-php,mariadb-server-core,hostname"
DOMAIN = "blog.example.org"
PICTURE = DOCS / "dashboard.png"


def push_images(images: Registry) -> None:
    """Only the image has wp-config.php, so WordPress needs a disk that starts with its files."""
    debian = debian_layer("wordpress", PACKAGES)
    settings = {"var/www/html/wp-config.php": (PROJECT / "wp-config.php").read_bytes()}
    for name, files in {"wordpress": settings, "mariadb": {}}.items():
        start = (PROJECT / f"{name}.sh").read_bytes()
        images.push(name, [debian, layer({"start": start, **files})], Cmd=["/start"])


@contextmanager
def rented(laptop: Path, images: Registry, s3: Minio) -> Iterator[tuple[Rig, Home]]:
    """New hosts, and a new computer that has only the keys of the backups."""
    wanted = [{"name": name, "rented": True, "packages": True} for name in HOSTS]
    with rig(f"rented-{os.getpid()}", laptop / "person", *wanted) as hosts:
        ports = [f"{protocol} dport {port}" for protocol, port in documented_ports()]
        hosts.route(*ports, internet=f"{{ {s3.address}, {images.address} }}")
        hosts.know(*HOSTS)
        s3.connect(hosts)
        for name in HOSTS:
            hosts[name].said(f"ip route replace {images.address} via {hosts.gate}")
        home = hosts.owner(laptop / "home")
        home.environment |= s3.environment
        yield hosts, home


def converted(home: Home, folder: Path, images: Registry, s3: Minio) -> Stores:
    shutil.copytree(PROJECT, folder)
    home.environment |= {"REGISTRY_HOST": images.host, "REGISTRY_LOGIN": images.login}
    home.ok("init", f"--file={folder}/cluster.yaml")

    document = yaml.safe_load((folder / "cluster.yaml").read_text())
    del document["outbound"]
    document["hosts"] = [f"debian@{name}" for name in HOSTS]
    document["backup"] = s3.backup
    document["files"] = images.trust
    for service in document["services"].values():
        service["registry-login"] = {images.host: "REGISTRY_LOGIN"}
    return Stores(Cluster(home, "blog"), folder, document)


@dataclass
class Browser:
    """`entrance` is the host to which the domain leads."""

    site: Stores
    hosts: Rig
    entrance: str = "one"

    def get(self, path: str, *options: str) -> str:
        """The body of a successful response; empty for any other."""
        command = ["curl", "-fsS", "--max-time", "120", "--noproxy", "*", "-b", "cookies", "-c", "cookies"]
        command += ["--cacert", f"{self.site.cluster.home.path}/clusters/blog/secrets/proxy-authority.crt"]
        command += ["--resolve", f"{DOMAIN}:443:{self.hosts.hosts[self.entrance].address}"]
        return call([*command, *options, f"https://{DOMAIN}{path}"], cwd=self.site.folder).out

    def install(self) -> None:
        eventually(lambda: self.get("/wp-admin/install.php"), within=120, what="WordPress has its database")
        form = "user_name=a&admin_password=walnut99&admin_password2=walnut99&admin_email=a@example.org"
        assert "Success" in self.get("/wp-admin/install.php?step=2", "-d", f"{form}&blog_public=0")

    def publish(self, title: str) -> None:
        self.get("/wp-login.php", "-d", "log=a&pwd=walnut99")
        nonce = "-HX-WP-Nonce: " + self.get("/wp-admin/admin-ajax.php?action=rest-nonce")
        upload = self.get("/?rest_route=/wp/v2/media", nonce, f"-Ffile=@{PICTURE};filename={title}.png")
        content = f'<img src="{json.loads(upload)["source_url"]}">'
        post = json.dumps({"title": title, "content": content, "status": "publish"})
        assert self.get("/?rest_route=/wp/v2/posts", nonce, "--json", post)
        self.require_post(title)

    def require_post(self, title: str) -> None:
        eventually(lambda: title in self.get("/"), within=120, what=f"the front page has {title}")
        [path] = set(re.findall(rf"/wp-content/uploads/[\d/]+/{title}\.png", self.get("/")))
        download = self.site.folder / "download"
        download.unlink(missing_ok=True)
        self.get(path, "-o", str(download))
        assert download.read_bytes() == PICTURE.read_bytes()


def test_a_post_with_a_picture_outlives_its_host_and_then_the_loss_of_everything(tmp_path: Path) -> None:
    with registry(tmp_path / "registry") as images, minio(tmp_path / "minio") as s3:
        push_images(images)
        with rented(tmp_path / "lost", images, s3) as (hosts, home):
            site = converted(home, tmp_path / "blog", images, s3)
            print(site.up())
            browser = Browser(site, hosts)
            browser.install()
            browser.publish("first-post")

            nodes = {volume["name"]: volume["node"] for volume in site.cluster.status()["volumes"]}
            lost = HOSTS[int(nodes["rows"].removeprefix("node"))]
            browser.entrance = next(host for host in HOSTS if host != lost)
            began = time.monotonic()
            assert machine("remove", hosts.hosts[lost].cluster, lost).exit == 0
            browser.require_post("first-post")
            print(f"the post is served again after {time.monotonic() - began:.0f} s")

            browser.publish("second-post")
            for volume in site.document["volumes"]:
                site.cluster.ok("volume.backup", volume)
            print(site.cluster.fab("cluster.status"))

        shutil.rmtree(tmp_path / "lost")
        shutil.rmtree(site.folder / ".cluster-secrets")
        with rented(tmp_path / "new", images, s3) as (hosts, home):
            site.cluster = Cluster(home, "blog")
            print(site.up("--restore"))
            browser = Browser(site, hosts)
            browser.require_post("first-post")
            browser.require_post("second-post")
            browser.publish("third-post")
            assert site.steps() == []
