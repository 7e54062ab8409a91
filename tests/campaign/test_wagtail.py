"""Wagtail from `wagtail start`, with the files of docs/guides/volumes.md: an upload outlives its node."""

import re
import sys
from pathlib import Path

from ..integration.lab import Cluster, Home, call, eventually
from ..integration.stores import FAULTS
from ..integration.web import node_addresses
from ..pages import DOCS, examples
from .faults import Victim

DOMAIN = "site.example.org"
IMAGE = DOCS / "dashboard.png"


def must(*command: object, cwd: Path) -> str:
    done = call([str(word) for word in command], cwd=cwd)
    assert done.exit == 0, done
    return done.out


def test_an_image_is_served_by_both_other_nodes_after_a_power_cut(home: Home, tmp_path: Path) -> None:
    must(sys.executable, "-m", "venv", "tools", cwd=tmp_path)
    must("tools/bin/pip", "install", "wagtail", cwd=tmp_path)
    must("tools/bin/wagtail", "start", "mysite", cwd=tmp_path)
    file, settings = [
        block.text
        for block in examples((DOCS / "guides/volumes.md").read_text())
        if block.heading == "Wagtail"
    ]
    (tmp_path / "mysite/mysite/settings/local.py").write_text(settings)
    # Local nodes reach no package index, so the wheels come with the source.
    wheels = ("--python-version=3.13", "--only-binary=:all:", "--dest=mysite/wheels")
    must(
        "tools/bin/pip",
        "download",
        *wheels,
        "-r",
        "mysite/requirements.txt",
        "gunicorn",
        "psycopg",
        "dj-database-url",
        "whitenoise",
        cwd=tmp_path,
    )
    (tmp_path / "cluster.yaml").write_text(file.replace("pip install", "pip install --no-index -f wheels"))
    Home(home.path, {"SECRET_KEY": "a-secret-of-this-test"}).ok(
        "up", f"--file={tmp_path}/cluster.yaml", timeout=1800
    )

    cluster = Cluster(home, "site")
    upload_and_cut_the_power(cluster, tmp_path)
    cluster.ok("down", "--delete-data")


def upload_and_cut_the_power(cluster: Cluster, folder: Path) -> None:
    administrator = "createsuperuser --noinput --username=admin --email=admin@example.org"
    cluster.ok(
        "service.run", "web", f"DJANGO_SUPERUSER_PASSWORD=secret .venv/bin/python manage.py {administrator}"
    )
    addresses = node_addresses(cluster)
    first = addresses[0]

    def curl(address: str, path: str, *options: str) -> str:
        session = ("-b", "cookies", "-c", "cookies", "-e", f"https://{DOMAIN}/", "--noproxy", "*")
        where = ("--resolve", f"{DOMAIN}:443:{address}", f"https://{DOMAIN}{path}")
        return call(["curl", "-fsSk", *session, *options, *where], cwd=folder).out

    def post(path: str, *fields: str) -> None:
        [token, *_] = re.findall(r'name="csrfmiddlewaretoken" value="(\w+)"', curl(first, path))
        curl(first, path, *(f"-F{field}" for field in (f"csrfmiddlewaretoken={token}", *fields)))

    post("/admin/login/", "username=admin", "password=secret")
    post("/admin/images/add/", "title=Dashboard", f"file=@{IMAGE}")
    log = cluster.ok("service.logs", "web", "--access").out
    [receiver] = re.findall(rf"POST {DOMAIN}/admin/images/add/ 302 .* (node\d)", log)
    assert FAULTS["power cut"].make(Victim(cluster.id, receiver, ()))
    others = [address for index, address in enumerate(addresses) if f"node{index}" != receiver]

    fetched = folder / "fetched.png"
    for address in others:
        fetched.unlink(missing_ok=True)

        def is_served(address: str = address) -> bool:
            curl(address, f"/media/original_images/{IMAGE.name}", "--max-time", "10", "-o", str(fetched))
            return fetched.exists() and fetched.read_bytes() == IMAGE.read_bytes()

        eventually(is_served, within=15, what=f"{address} serves the image")
    eventually(
        lambda: "/media/images/dashboard" in curl(others[0], "/admin/images/"), within=20, what="it is listed"
    )
