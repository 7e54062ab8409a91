"""A cluster of containers with the habits of public images."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from .lab import Cluster, Home, eventually
from .registry import Registry, base_layer, busybox, layer, registry, save
from .stores import Stores
from .web import Site, node_addresses, own_authority

TOKEN = 'first line $HOME\n"second" ü \\n'
_APP = Path(__file__).with_name("wiki_app") / "app.py"
_ENTRYPOINT = b"""#!/bin/sh -e
echo "starting $VERSION" >/dev/stdout
chown -R www-data /data
exec setpriv --reuid=www-data --regid=www-data --clear-groups "$@"
"""


@dataclass(kw_only=True)
class Wiki(Stores):
    registry: Registry

    @property
    def services(self) -> dict[str, Any]:
        return self.document["services"]

    def push(self, version: str, name: str = "wiki:2", *more: bytes) -> str:
        """It starts as root, changes the owner of its volume, and then listens on port 80 as another user."""
        files = {"app/app.py": _APP.read_bytes(), "start": _ENTRYPOINT, "data/welcome": version.encode()}
        return self.registry.push(
            name,
            [base_layer(), layer(files), *more],
            Entrypoint=["/start"],
            Cmd=["python3", "app.py", "serve"],
            Env=[f"VERSION={version}"],
            WorkingDir="/app",
            StopSignal="SIGQUIT",
            Healthcheck={"Test": ["CMD-SHELL", "test ! -e /data/ill-$(hostname)"]},
            Volumes={"/data": {}},
        )

    def sites(self) -> list[Site]:
        authority = own_authority(self.cluster)
        return [Site("wiki.example.org", address, authority) for address in node_addresses(self.cluster)]

    def said(self, service: str, command: str, *options: str) -> str:
        return self.cluster.ok("service.run", service, command, *options).out.strip()

    def await_well(self) -> None:
        def is_well() -> bool:
            return self.cluster.fab("cluster.status", "--check").exit == 0

        eventually(is_well, within=120, what="the status has no problem")

    @contextmanager
    def changed(self, service: str, **keys: Any) -> Iterator[None]:
        """Give a service other keys in the file, for a command that is expected to leave it as it is."""
        former = self.services[service]
        self.services[service] = former | keys
        try:
            yield
        finally:
            self.services[service] = former


def search(folder: Path) -> dict[str, Any]:
    """A service from an archive, whose image has neither a shell nor an /etc/passwd."""
    files = {"busybox": busybox(), "www/index.html": b"found\n"}
    command = ["httpd", "-f", "-p", "7700", "-h", "/www"]
    save(
        folder / "search.tar",
        [layer(files)],
        Entrypoint=["/busybox"],
        Cmd=command,
        User="1000",
        Volumes={"/index": {}},
    )
    options = {"publish": ["2222:7700"], "ready": "tcp:7700", "scratch": ["/index"], "stop-timeout": 1}
    return {"image": "./search.tar", **options}


@contextmanager
def wiki(home: Home, folder: Path, **keys: Any) -> Iterator[Wiki]:
    """The file and its images.  No cluster runs yet."""
    with registry(folder / "registry") as server:
        (folder / "wiki.ini").write_text(
            "host = {database.host}\ntoken = {secret.TOKEN}\ntitle = {page.title}\n"
        )
        web = {
            "image": f"{server.host}/wiki:2",
            "registry-login": {server.host: "REGISTRY_LOGIN"},
            "database": "db",
            "redis": "queue",
            "volumes": ["uploads:/data", "uploads:/direct:direct"],
            "links": ["search:finder"],
            "scratch": ["/run/wiki"],
            "configs": {"/etc/wiki.ini": {"template": "./wiki.ini"}},
            "secret": "TOKEN",
            "migrate": "python3 app.py migrate",
            "domain": "wiki.example.org",
            "port": 80,
            "copies": "all",
        }
        job = {"extends": "web", "command": "sh -c 'echo $$VERSION >/data/job'", "schedule": "0 3 * * *"}
        services = {
            "db": {"postgresql": {"init": "create table pages as select 'initial' as name"}},
            "queue": {"redis": {}},
            "web": web,
            "job": job,
            "search": search(folder),
        }
        name = f"wiki-{os.getpid()}"
        document = {
            "name": name,
            "files": server.trust,
            "volumes": {"uploads": {}},
            "services": services,
            **keys,
        }
        variables = {**home.environment, "TOKEN": TOKEN, "REGISTRY_LOGIN": server.login}
        made = Wiki(Cluster(replace(home, environment=variables), name), folder, document, registry=server)
        made.push("1")
        yield made


if (
    __name__ == "__main__"
):  # the reader's own application, for docs/guides/images.md and docs/guides/compose.md
    save(Path("wiki.tar"), [base_layer()], Cmd=["python3", "-m", "http.server", "80"], StopSignal="SIGINT")
    Path("wiki").mkdir()
    Path("wiki/base.tar").write_bytes(base_layer())
    Path("wiki/app.py").write_bytes(_APP.read_bytes())
    steps = ["FROM scratch", "ADD base.tar app.py /", "ENV VERSION=1", "STOPSIGNAL SIGQUIT"]
    steps.append('CMD test "$SECRET_KEY" && python3 app.py migrate && exec python3 app.py serve')
    Path("wiki/Dockerfile").write_text("\n".join(steps))
