"""For each page with examples: what it expects its reader to have, and which examples cannot run here."""

import os
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Literal

from tests.integration.lab import MACHINE
from tests.pages import DOCS, Example, examples
from tests.paths import ROOT


@dataclass(frozen=True)
class Plan:
    """How the examples of a page run.  Keys of `before` and `skipped` are a heading or a part of an example.

    needs    `demo`: the cluster of `fab up demo`; `ec2`: the laboratory; `hosts`: stock machines db1 to db4
    values   words that a reader replaces, each with the value here
    before   a command that brings about what the text before the first such example describes
    skipped  the reason why such examples do not run
    undo     a command after which the next page can use `demo`; without one, the cluster is removed
    then     pages that continue this one: their examples follow in the same shell, in this order
    """

    page: str
    needs: Literal["demo", "ec2", "hosts", "nothing"] = "demo"
    values: Mapping[str, str] = field(default_factory=dict)
    before: Mapping[str, str] = field(default_factory=dict)
    skipped: Mapping[str, str] = field(default_factory=dict)
    undo: str = ""
    then: tuple[str, ...] = ()

    @property
    def pages(self) -> tuple[str, ...]:
        return (self.page, *self.then)

    def examples(self) -> list[Example]:
        """All examples, as they stand on the pages."""
        result = []
        for page in self.pages:
            [path] = DOCS.glob(f"*/{page}.md")
            result += examples(path.read_text())
        return result

    def steps(self) -> list[Example]:
        """Everything that the reader types, in order."""
        steps = []
        pending = dict(self.before)
        for example in self.examples():
            if any(matches(key, example) for key in self.skipped):
                continue
            for key in list(pending):
                if matches(key, example):
                    steps.append(Example(example.heading, "sh", pending.pop(key)))

            text = example.text
            for word, value in self.values.items():
                text = text.replace(word, value)
            steps.append(replace(example, text=text))
        return steps


def matches(key: str, example: Example) -> bool:
    return key == example.heading or key in example.text


# The network of the stock machines.  Two runs of the tests may share a host.
HOSTS = f"manual-{os.getpid()}"

_CLONE_PYTHON = f"PYTHONPATH={ROOT} {sys.executable}"
# Other runs of the tests may have a cluster of that name on this host.
_DEMO_ID = "$(fab cluster.show demo | grep -om1 'demo-[0-9a-f]*')"
_REMOVE_SERVICES = "fab service.remove-all demo"
_EMPTY_CLUSTER = "echo 'name: demo' >empty.yaml && fab up --file=empty.yaml --yes --delete-data"
_SHOP_SQL = "fab cluster.nodes.ssh shop 0 --command='sudo -iu postgres psql -qAt -v ON_ERROR_STOP=1 db'"
_NEW_ORDER = "insert into orders default values"
_BACK_UP_ORDERS = f"""fab postgresql.switch shop db --index=0 &&
{_SHOP_SQL} <<<'set role db; create table orders (id serial primary key); {_NEW_ORDER}; {_NEW_ORDER}' &&
fab postgresql.backup shop db"""
_BUILD_STAND_IN = f"""{_CLONE_PYTHON} -c '
from pathlib import Path
from tests.sirikata.pack import lay_out
lay_out(Path("BUILD"))'"""
_BUILD_PROGRAM = r"""mkdir build &&
printf '#!/bin/sh\ncd /srv/app && exec python3 -m http.server 8080\n' >build/serve && chmod +x build/serve"""
_INSTALL_PROMETHEUS = f"{_CLONE_PYTHON} -m tests.integration.prometheus"
_UNTIL_CTRL_C = "BROWSER=true timeout --preserve-status -s INT 10 sirikata-cluster cluster.dashboard demo"
_TERMINATE_NODE1 = """python -c '
import boto3
from sirikata_cluster import Cluster
ids = [node.id for node in Cluster("web").nodes() if node.name == "node1"]
boto3.client("ec2").terminate_instances(InstanceIds=ids)'"""

EC2_ACCOUNT = Plan(
    "ec2-account",
    needs="nothing",
    values={".venv/bin/python": _CLONE_PYTHON, "my_key_pair": "lab-key"},
    skipped={"pip install": "it would change the environment in which the tests run"},
)

# Each tuple has a module in tests/integration/pages.  A page without `undo` is the last on its cluster.
OPERATIONS_PAGES = (
    Plan("fencing", undo="fab cluster.status demo --wait=300"),
    Plan("local-network", undo="true"),
    Plan("cli", undo="true"),
    Plan("cluster-file", undo="true"),
    Plan(
        "applications",
        skipped={
            "Deploy from a pipeline": "tests/integration/test_applications.py has such jobs, on rented hosts",
            "Backups": "tests/integration/test_applications.py restores several files",
        },
        undo="for app in blog wiki production staging; do fab service.remove demo --app=$app; done",
    ),
    Plan("file-format", undo=_REMOVE_SERVICES),
    Plan(
        "teams",
        values={"cluster.adopt demo": f"cluster.adopt demo --id={_DEMO_ID}"},
        skipped={"GitHub Actions": "it needs GitHub"},
        undo="true",
    ),
    Plan(
        "monitoring",
        values={"fab cluster.dashboard demo": _UNTIL_CTRL_C},
        before={"promtool": _INSTALL_PROMETHEUS},
        undo="true",
    ),
    Plan("alerts", undo=_EMPTY_CLUSTER),
    Plan("corosync", skipped={"witness.example.edu": "it names a foreign host"}),
)
SERVICES_PAGES = (
    Plan(
        "services",
        then=("service-configuration", "service-network", "service-data", "service-daemons"),
        values={"read -rs PASSWORD": "read -rs PASSWORD <<<secret"},
        skipped={
            "device=/dev/vdb": "local nodes have no shared disk",
            "systemd:nfs-server": "it needs that disk, and containers cannot run the kernel's NFS server",
        },
        undo=_REMOVE_SERVICES,
    ),
    Plan(
        "library",
        before={"fab deploy": _BUILD_PROGRAM},
        undo="sirikata-cluster service.remove-all demo",
    ),
    Plan("sirikata", before={"BUILD": _BUILD_STAND_IN}, undo=_REMOVE_SERVICES),
    Plan("https", undo=_EMPTY_CLUSTER),
    Plan("guards", undo=f"{_EMPTY_CLUSTER}; sirikata-cluster secrets.remove demo STAGING_LOGIN"),
    Plan("jobs", undo=_EMPTY_CLUSTER),
    Plan(
        "nodes",
        then=("predefined-types",),
        skipped={" shop ": "tests/integration/test_lifecycle.py types it"},
    ),
    Plan("software", undo=_EMPTY_CLUSTER),
    Plan(
        "deploy",
        values={"docs/examples": f"{DOCS}/examples"},
        skipped={
            "Django": "tests/campaign/test_django.py runs it",
            "Node": "it needs the reader's application",
        },
        undo=_EMPTY_CLUSTER,
    ),
    Plan(
        "secrets",
        values={"read -rs API_KEY": "read -rs API_KEY <<<secret"},
        skipped={"env-from:": "it is a part of a service; tests/integration/test_jobs.py has a whole one"},
    ),
)
DATABASES_PAGES = (Plan("postgresql", undo=_EMPTY_CLUSTER), Plan("postgresql-failures"))
BACKUPS_PAGES = (
    Plan(
        "backups",
        then=("restore", "restore-data", "move-data"),
        needs="nothing",
        before={
            "Rehearse a restore": _BACK_UP_ORDERS,
            "Get deleted rows back": "fab service.add shop web '/usr/bin/sleep infinity' --database=db",
            "Copy production into staging": f"{_SHOP_SQL} <<<'table orders' | sort | xargs |"
            " grep -x '1 2 3' && fab postgresql.add shop staging-db --port=5500",
            "Point-in-time recovery": "fab postgresql.remove shop staging-db --delete-data",
        },
    ),
)
STORAGE_PAGES = (
    Plan(
        "volumes",
        skipped={"Wagtail": "tests/campaign/test_wagtail.py runs it"},
        undo=_EMPTY_CLUSTER,
    ),
    Plan("disks", undo=_EMPTY_CLUSTER),
    Plan("redis"),
)
IMAGES_PAGES = (
    Plan(
        "images",
        before={"fab up": f"{_CLONE_PYTHON} -m tests.integration.wiki"},
        skipped={
            "Private registries": "it names a foreign host; tests/integration/wiki.py has the same keys"
        },
        undo=_EMPTY_CLUSTER,
    ),
    Plan(
        "compose",
        before={
            "fab init": f"{_CLONE_PYTHON} -m tests.integration.wiki",
            "dump.sql": "echo 'drop table pages; create table pages (name text);' >dump.sql"
            " && tar -cf uploads.tar compose.yaml",
        },
    ),
)
HOSTS_PAGES = (
    Plan(
        "upgrades",
        then=("debian-upgrade", "old-databases"),
        needs="nothing",
        before={"Restart and update nodes": "fab up demo --suite=bookworm"},
        skipped={
            "Update on a schedule": "a workflow; tests/integration/test_upkeep.py types its commands",
            "git pull": "it would change the clone under test",
            "Convert SQL_ASCII to UTF8": "tests/integration/test_database_settings.py types it",
        },
    ),
    Plan(
        "own-hosts",
        then=("fence-devices", "hosts"),
        needs="hosts",
        before={"Replace a host": f"{MACHINE} remove {HOSTS} db3"},
        skipped={
            "example.edu": "it names foreign hosts and fence devices",
            "Test the devices": "it needs those fence devices",
            "Diskless SBD (not tested)": "containers have no hardware watchdog",
        },
    ),
)
EC2_PAGES = (
    Plan("migrating", needs="ec2", values={"ahoy.stanford.edu": "own"}),
    EC2_ACCOUNT,
    Plan(
        "ec2",
        then=("ec2-options",),
        needs="ec2",
        values={"my_key_pair": "lab-key"},
        before={
            "Terminated instances": _TERMINATE_NODE1,
            "Lost files": 'rm -r "$SIRIKATA_CLUSTER_HOME/clusters/web"',
        },
        skipped={
            "ami: ami-": "it names an image of the reader's account",
            "Import instances": "it names instances of the reader's account",
        },
    ),
)
PLANS = (
    *OPERATIONS_PAGES,
    *SERVICES_PAGES,
    *DATABASES_PAGES,
    *BACKUPS_PAGES,
    *STORAGE_PAGES,
    *IMAGES_PAGES,
    *HOSTS_PAGES,
    *EC2_PAGES,
)

# Pages whose `console` blocks other tests type, which also look at the machines in between.
TYPED_ELSEWHERE = {"tour": "tests/integration/test_tour.py"}

# Pages of which no example runs here, each with the reason.
SKIPPED_PAGES = {
    "README": "its commands set up the clone and run the tests; .ci/run runs the second one as it stands",
    "CONTRIBUTING": "its commands set up the clone and run the tests, and its code belongs into the sources",
    "dns": "its provider is a foreign host; tests/integration/test_dns.py has the same line for BIND",
    "production": "tests/integration/pages/test_production.py types it, with stand-ins for its foreign hosts",
    "containers": "its image is made up; the story of production has a container with the same keys",
    "architecture": "its code is an excerpt of the sources",
}
