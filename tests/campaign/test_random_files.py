"""Random cluster files, one after the other: tests/flows/test_file.py on real machines."""

import json
import os
import random
import shutil
from collections.abc import Iterator
from typing import Any

import pytest

from fabfile.core.files.yaml import dump
from fabfile.core.preview import Step, summary

from ..integration.checkout import NAME, Checkout, checkout
from ..integration.lab import Home, eventually, machine

pytestmark = pytest.mark.usefixtures("real_machines")

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "6"))
PACKAGES = ("hello", "figlet")
DOMAINS = ("one.example.org", "two.example.org")
CONSENT = ("--yes", "--delete-data")
Content = dict[str, Any]


def random_file(chance: random.Random) -> Content:
    services: Content = {}
    web = {
        "source": "./guestbook",
        "command": "/usr/bin/python3 -m http.server --bind 127.0.0.1 8000",
        "user": "nobody",
        "copies": "all",
        "port": 8000,
        "domain": chance.sample(DOMAINS, chance.randint(1, 2)),
    }
    if chance.random() < 0.7:
        settings = {"work_mem": chance.choice(["4MB", "8MB"]), "max_connections": chance.choice([100, 110])}
        services["db"] = {"postgresql": {"settings": settings}}
        web["database"] = "db"
    if chance.random() < 0.8:
        services["web"] = web
    packages = chance.sample(PACKAGES, chance.randint(0, 2))
    return {"name": NAME, "size": chance.choice([3, 3, 4]), "packages": packages, "services": services}


@pytest.fixture(scope="module")
def operator(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Checkout]:
    folder = tmp_path_factory.mktemp("random")
    made = checkout(Home(folder / "home"), folder)
    made.file.write_text(dump({"name": NAME, "size": 3}))
    try:
        made.up()
        yield made
    finally:
        machine("purge", made.cluster.id)
        shutil.rmtree(folder)


def assert_nodes_match(operator: Checkout, content: Content) -> None:
    """Look at the machines themselves."""
    services = content["services"]
    names = [node["name"] for node in json.loads(operator.cluster.ok("cluster.nodes.list", "--json").out)]
    nodes = [operator.cluster.machine(name) for name in names if name != "puppet"]
    assert len(nodes) == content["size"]

    for node in nodes:
        assert len(node.said("crm_node --partition").split()) == content["size"]
        installed = [name for name in PACKAGES if node.sudo(f"test -e /usr/bin/{name}").exit == 0]
        assert sorted(installed) == sorted(content["packages"])

        query = "select current_setting('work_mem'), current_setting('max_connections')"
        shown = node.sudo(f'cd /; runuser -u postgres -- psql -Atc "{query}"').out.strip()
        settings = services["db"]["postgresql"]["settings"] if "db" in services else {}
        assert shown == "|".join(map(str, settings.values()))

        def served(node: Any = node) -> set[str]:
            request = "curl -fsk --resolve {0}:443:127.0.0.1 https://{0}/app.py"
            return {name for name in DOMAINS if node.sudo(request.format(name)).exit == 0}

        domains = set(services.get("web", {}).get("domain", ()))
        eventually(lambda domains=domains: served() == domains, within=10, what=f"it serves {domains}")


def actions(lines: list[str]) -> set[str]:
    return {line.partition(": ")[2] for line in lines}


def assert_plan_is_taken(operator: Checkout) -> None:
    """After a change of the size, the nodes also need repairs that no plan can show."""
    planned = [Step(step["subject"], step["action"]) for step in operator.steps()]
    lines = operator.up(*CONSENT).err.partition("after these steps:\n")[2].splitlines()
    taken = [line.strip() for line in lines if line.startswith("  ")]
    if any(step.action == "add it" or step.action.endswith("terminate its machine") for step in planned):
        shown = summary(step for step in planned if not step.action.startswith("set up the booted machines"))
        assert actions(shown) <= actions(taken)
    else:
        assert taken == summary(planned)


def kill_after(operator: Checkout, lines: int) -> None:
    """Cut `up` off when it has reported that much progress."""
    with operator.home.start("up", f"--file={operator.file}", *CONSENT) as process:
        assert process.stderr
        for _ in range(lines):
            print(process.stderr.readline(), end="")
        process.kill()


@pytest.mark.parametrize("seed", range(ROUNDS))
def test_a_file_is_reached_by_its_plan_and_after_an_interruption(operator: Checkout, seed: int) -> None:
    chance = random.Random(seed)
    for is_cut_off in (False, True):
        content = random_file(chance)
        print(content)
        operator.file.write_text(dump(content))
        if is_cut_off:
            kill_after(operator, chance.randint(2, 6))
            operator.up(*CONSENT)
        else:
            assert_plan_is_taken(operator)
        assert operator.steps() == []
        assert_nodes_match(operator, content)
