"""The recipe for Django of docs/guides/deploy.md on rented hosts, which lose their power or are destroyed."""

import json
import os
import re
import shutil
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from ..integration.lab import Cluster, call, eventually
from ..integration.minio import Minio, minio
from ..integration.rig import Rig, rig
from ..integration.shop import Shop
from ..integration.stores import FAULTS
from ..integration.test_rented import HOSTS, documented_ports
from ..pages import DOCS, examples
from .faults import Victim

DOMAIN = "talks.example.org"
REQUIREMENTS = ("pretalx[postgres]==2026.2.1", "gunicorn")
IMAGE = DOCS / "dashboard.png"
ADMINISTRATOR = (
    "DJANGO_SUPERUSER_EMAIL=admin@example.org DJANGO_SUPERUSER_PASSWORD=secret"
    " PRETALX_INIT_ORGANISER_NAME=Us PRETALX_INIT_ORGANISER_SLUG=us"
)
CREATE_EVENT = """
from datetime import date
from pretalx.event.domain.event import create_event
from pretalx.event.models import Organiser
day = date.today()
create_event(
    organiser=Organiser.objects.get(), locales=["en"], name="Days", slug="days", email="days@example.org",
    date_from=day, date_to=day, is_public=True,
)
"""


@dataclass
class Browser:
    """One person's cookies, and the hosts that the domain leads to."""

    hosts: Rig
    folder: Path
    authority: Path

    def get(self, host: str, path: str, *options: str) -> str:
        """The body of a successful response; empty for any other."""
        session = ("-b", "cookies", "-c", "cookies", "-e", f"https://{DOMAIN}/", "--noproxy", "*")
        where = ("--resolve", f"{DOMAIN}:443:{self.hosts.hosts[host].address}", f"https://{DOMAIN}{path}")
        command = ["curl", "-fsS", "--max-time", "20", "--cacert", str(self.authority), *session, *options]
        return call([*command, *where], cwd=self.folder).out

    def post(self, host: str, path: str, *fields: str) -> bool:
        """Send the form of a page.  Returns whether that was accepted."""
        token = re.search(r'name="?csrfmiddlewaretoken"? [^>]*?value="?(\w+)', self.get(host, path))
        if not token:
            return False
        form = [f"-F{field}" for field in (f"csrfmiddlewaretoken={token[1]}", *fields)]
        return self.get(host, path, *form, "-o", os.devnull, "-w", "%{http_code}") == "302"

    def download(self, host: str, path: str) -> bytes:
        file = self.folder / "download"
        file.write_bytes(b"")
        self.get(host, path, "-o", str(file))
        return file.read_bytes()


@dataclass
class Talks:
    cluster: Cluster
    hosts: Rig
    browser: Browser


def await_whole(cluster: Cluster) -> None:
    eventually(lambda: cluster.fab("cluster.status", "--check").exit == 0, within=120, what="all is well")


def write_source(folder: Path) -> None:
    """The hosts reach no package index, so the wheels come with the source."""
    wheels = folder / "wheels"
    pip = [sys.executable, "-m", "pip"]
    # The only dependency that is published without a wheel.
    built = call([*pip, "wheel", "--no-deps", f"--wheel-dir={wheels}", "drf-flex-fields~=1.0.0"])
    assert built.exit == 0, built
    options = ("--python-version=3.13", "--only-binary=:all:", f"--find-links={wheels}", f"--dest={wheels}")
    downloaded = call([*pip, "download", *options, *REQUIREMENTS])
    assert downloaded.exit == 0, downloaded
    (folder / "requirements.txt").write_text("\n".join(["--no-index", "--find-links=wheels", *REQUIREMENTS]))


def write_repository(folder: Path, more: str = "") -> None:
    page = (DOCS / "guides/deploy.md").read_text()
    assert all(f"`{requirement}`" in page for requirement in REQUIREMENTS)
    [recipe] = [block.text for block in examples(page) if block.heading == "Django"]
    text = recipe.replace("size: 3", "hosts: [debian@one, debian@two, debian@three]")
    (folder / "cluster.yaml").write_text(f"{text}\n{more}")
    write_source(folder / "talks")


@contextmanager
def deployed(laptop: Path, *options: str, s3: Minio | None = None, packages: bool = False) -> Iterator[Talks]:
    """The repository in the folder above `laptop`, on new hosts and with a new state directory."""
    wanted = [{"name": host, "rented": True, "packages": packages} for host in HOSTS]
    with rig(f"rented-{os.getpid()}", laptop / "person", *wanted) as hosts:
        hosts.route(
            *(f"{protocol} dport {port}" for protocol, port in documented_ports()),
            internet=s3.address if s3 else "",
        )
        hosts.know(*HOSTS)
        home = hosts.owner(laptop / "home")
        if s3:
            s3.connect(hosts)
            home.environment |= s3.environment
        print(home.ok("up", f"--file={laptop.parent}/cluster.yaml", *options, timeout=3000))
        authority = home.path / "clusters/talks/secrets/proxy-authority.crt"
        yield Talks(Cluster(home, "talks"), hosts, Browser(hosts, laptop, authority))


@pytest.fixture
def talks(real_machines: None, tmp_path: Path) -> Iterator[Talks]:
    write_repository(tmp_path)
    with deployed(tmp_path / "laptop") as made:
        yield made


def create_event(cluster: Cluster) -> None:
    cluster.ok("service.run", "web", f"{ADMINISTRATOR} .venv/bin/python -m pretalx init --noinput")
    cluster.ok(
        "service.run", "web", f".venv/bin/python -m pretalx shell --unsafe-disable-scopes -c '{CREATE_EVENT}'"
    )


def log_in(browser: Browser) -> None:
    assert browser.post("one", "/orga/login/", "login_email=admin@example.org", "login_password=secret")


def upload_portrait(browser: Browser, host: str, name: str, earlier: set[str]) -> str:
    """Change the speaker's name and picture.  Returns the path of the picture that the worker makes of it."""
    fields = ("form=profile", f"name={name}", "biography=Speaks", "avatar_action=upload", f"avatar=@{IMAGE}")
    eventually(lambda: browser.post(host, "/days/me/", *fields), within=90, what=f"{name} is saved")
    eventually(lambda: pictures(browser, host) - earlier, within=120, what="the worker converts the picture")
    return min(pictures(browser, host) - earlier)


def pictures(browser: Browser, host: str) -> set[str]:
    """Those that the worker has converted.  Until then, the page has a thumbnail that is deleted later."""
    stems = re.findall(r"(/media/avatars/\w+)_thumbnail_default", browser.get(host, "/days/me/"))
    return {f"{stem}.webp" for stem in set(stems) if browser.download(host, f"{stem}.webp")}


def lacking(browser: Browser, host: str, uploads: dict[str, bytes]) -> list[str]:
    return [path for path, content in uploads.items() if browser.download(host, path) != content]


def test_pretalx_keeps_its_session_rows_and_uploads_through_a_power_cut_of_each_host(talks: Talks) -> None:
    cluster, browser = talks.cluster, talks.browser
    create_event(cluster)
    log_in(browser)
    name = "Speaker-0"
    path = upload_portrait(browser, "one", name, set())
    uploads = {path: browser.download("one", path)}

    for number, lost in enumerate(HOSTS, start=1):
        await_whole(cluster)
        others = [host for host in HOSTS if host != lost]
        victim = Victim(talks.hosts.hosts[lost].cluster, lost, ())
        assert FAULTS["power cut"].make(victim)

        for host in others:
            # Only a valid session gets that page.
            eventually(
                lambda host=host, name=name: name in browser.get(host, "/days/me/"),
                within=90,
                what=f"{host} shows {name}",
            )
            assert not lacking(browser, host, uploads)
        name = f"Speaker-{number}"
        path = upload_portrait(browser, others[0], name, set(uploads))
        uploads[path] = browser.download(others[1], path)
        cluster.ok("service.run", "periodic")
        FAULTS["power cut"].lift(victim)

    await_whole(cluster)
    assert [content[8:12] for content in uploads.values()] == [b"WEBP"] * 4
    for host in HOSTS:
        assert not lacking(browser, host, uploads)


def test_one_command_brings_pretalx_back_after_the_loss_of_everything(
    real_machines: None, tmp_path: Path
) -> None:
    with minio(tmp_path / "minio") as s3:
        write_repository(tmp_path, f"backup: {json.dumps(s3.backup)}\n")
        # Puppet's packages save minutes here.  The hosts of the restore lack them.
        with deployed(tmp_path / "lost", s3=s3, packages=True) as old:
            create_event(old.cluster)
            log_in(old.browser)
            path = upload_portrait(old.browser, "one", "Speaker-0", set())
            upload = old.browser.download("one", path)
            machines = {f"node{index}": old.hosts[host] for index, host in enumerate(HOSTS)}
            Shop(old.cluster, tmp_path, {}, dict(machines)).back_up()
        shutil.rmtree(tmp_path / "lost")
        s3.require_encrypted("admin@example.org", "Speaker-0", "WEBPVP8", "PRIVATE KEY")

        with deployed(tmp_path / "new", "--restore", s3=s3) as new:
            log_in(new.browser)
            assert "Speaker-0" in new.browser.get("two", "/days/me/")
            assert upload[8:12] == b"WEBP"
            assert new.browser.download("three", path) == upload
            await_whole(new.cluster)
