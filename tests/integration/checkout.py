"""The example of the README in the repositories of several operators."""

import json
import os
import shutil
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tests.pages import DOCS

from .lab import Cluster, Done, Home

# Clusters of one name on this host count as the same.
NAME = f"file-{os.getpid()}"
EXAMPLE = (DOCS / "examples/cluster.yaml").read_text().replace("name: guestbook", f"name: {NAME}")


def on_port(port: int) -> dict[str, Any]:
    """The keys that give the example's service a port which a test knows, and earlier releases accept."""
    command = yaml.safe_load(EXAMPLE)["services"]["web"]["command"].replace("PORT", str(port))
    return {"command": command, "ready": f"http://localhost:{port}/health", "port": port}


@dataclass
class Checkout:
    """An operator's home, and clone of the repository."""

    home: Home
    folder: Path

    @property
    def file(self) -> Path:
        return self.folder / "cluster.yaml"

    @property
    def cluster(self) -> Cluster:
        return Cluster(self.home, NAME)

    def colleague(self, name: str, **environment: str) -> "Checkout":
        """Another clone with an empty home."""
        folder = self.folder.with_name(name)
        shutil.copytree(self.folder, folder)
        return Checkout(Home(folder.with_suffix(".home"), self.home.environment | environment), folder)

    def edit(self, old: str, new: str) -> None:
        assert old in self.file.read_text()
        self.file.write_text(self.file.read_text().replace(old, new))

    def fab(self, task: str, *options: str) -> Done:
        return self.home.fab(task, f"--file={self.file}", *options, timeout=3000)

    def up(self, *options: str) -> Done:
        done = self.fab("up", *options)
        assert done.exit == 0, done
        return done

    def steps(self) -> list[Any]:
        done = self.fab("plan", "--json", "--check")
        assert done.exit in (0, 4), done
        steps = json.loads(done.out)["steps"]
        assert (done.exit == 4) == bool(steps)
        return steps

    def service_ids(self) -> set[str]:
        return {service["id"] for service in json.loads(self.cluster.ok("service.list", "--json").out)}

    def page(self) -> Any:
        """The guestbook, as a node gets it from its proxy."""
        domain = "guestbook.example.org"
        command = f"curl -fsSk --resolve {domain}:443:127.0.0.1 https://{domain}/"
        return json.loads(self.cluster.ok("cluster.nodes.ssh", "0", f"--command={command}").out)


def checkout(home: Home, folder: Path, provider: str = "") -> Checkout:
    shutil.copytree(DOCS / "examples/guestbook", folder / "alice/guestbook")
    alice = Checkout(home, folder / "alice")
    alice.file.write_text(provider + EXAMPLE)
    return alice


def deploy_from_an_empty_home(alice: Checkout, **environment: str) -> Checkout:
    """Bob finds the cluster and changes it; Alice's next command keeps his change."""
    assert alice.steps() == []
    bob = alice.colleague("bob", **environment)
    assert bob.steps() == []
    app = bob.folder / "guestbook/app.py"
    app.write_text(app.read_text().replace("Welcome", "Hello"))
    assert "adopted" in bob.up().err
    assert bob.steps() == []

    repaired = alice.cluster.ok("up")
    assert "fetched the changes" in repaired.err
    assert "no changes" in repaired.err
    assert alice.page()["greeting"] == "Hello"
    assert [step["subject"] for step in alice.steps() if step["effect"] == "restart"] == ["web"]
    shutil.copy(app, alice.folder / "guestbook")
    return bob
