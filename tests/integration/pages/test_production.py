"""The path to production, with rented hosts, BIND, Pebble, MinIO and a webhook for the reader's own."""

import os
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.manual.reader import Reader, open_shell
from tests.nameserver import name_server
from tests.pages import DOCS, Example, examples
from tests.receivers import Webhook, webhook

from .. import programs
from ..lab import eventually, machine
from ..minio import minio
from ..pebble import pebble
from ..rig import Rig, rig
from ..test_rented import documented_ports
from .conftest import NO_ACCOUNT
from .examples import remove_clusters

DOMAIN = "guestbook.example.org"
HOSTS = {"one": "203.0.113.11", "two": "198.51.100.12", "three": "192.0.2.13", "spare": "192.0.2.14"}
REPLACEMENT = "Replace a lost host"


@dataclass
class Customer:
    """`values` has the words of the page that a reader replaces, each with its value here."""

    reader: Reader
    hosts: Rig
    chat: Webhook
    values: dict[str, str]

    def fill_in(self, text: str) -> str:
        for word, value in self.values.items():
            text = text.replace(word, value)
        return text

    def follow(self, example: Example) -> None:
        """Run a command, or add the lines of a block to the cluster file."""
        text = self.fill_in(example.text)
        if example.language == "sh":
            self.reader.run(text)
        else:
            file = self.reader.folder / "cluster.yaml"
            file.write_text(file.read_text().replace("size: 3\n", "") + text)

    def await_message(self, words: str) -> None:
        def has_arrived() -> bool:
            return any(words in request.body["text"] for request in self.chat.at("/ops"))

        eventually(has_arrived, within=120, what=f"a message says {words!r}")


@pytest.fixture
def customer(venv: Path, tmp_path: Path) -> Iterator[Customer]:
    programs.require("pebble", "pebble")
    with ExitStack() as stack:
        s3 = stack.enter_context(minio(tmp_path / "minio"))
        wanted = [{"name": name, "rented": True} for name in HOSTS]
        hosts = stack.enter_context(rig(f"rented-{os.getpid()}", tmp_path / "person", *wanted))
        hosts.route(
            *(f"{protocol} dport {port}" for protocol, port in documented_ports()), internet=s3.address
        )
        hosts.know(*HOSTS)
        s3.connect(hosts)

        address = hosts.hosts["two"].address
        zone = stack.enter_context(name_server(tmp_path, hosts.gate))
        acme = stack.enter_context(pebble(tmp_path, hosts.gate, zone.server, lifetime=90 * 86400))
        authority = tmp_path / "authority.crt"
        authority.write_text(acme.authority)
        chat = stack.enter_context(webhook(hosts.gate))

        entered = {
            "BACKUP_ACCESS_KEY": s3.environment["AWS_ACCESS_KEY_ID"],
            "BACKUP_SECRET_KEY": s3.environment["AWS_SECRET_ACCESS_KEY"],
            "DNS_TOKEN": zone.token(),
            "OPS_URL": f"http://{hosts.gate}:{chat.port}/ops",
            "PING_URL": f"http://{hosts.gate}:{chat.port}/ping",
        }
        values = {f"read -rs {name}": f"read -rs {name} <<<{value}" for name, value in entered.items()}
        values |= {f"root@{example}": f"debian@{name}" for name, example in HOSTS.items()}
        values |= {
            "docs/examples": f"{DOCS}/examples",
            "provider: cloudflare": f'provider: rfc2136, server: "{zone.server}"',
            "acme: letsencrypt": f"acme: {acme.directory}\nacme-root: ACME_ROOT",
            f"https://{DOMAIN}": f"--noproxy '*' --connect-to ::{address} --cacert {authority} https://{DOMAIN}",
            "s3://my-bucket/guestbook?region=eu-central-1": f"{s3.backup['to']}\n  ca: S3_CA",
        }

        home = hosts.owner(tmp_path / "home")
        stack.callback(remove_clusters, home)
        environment = home.env | NO_ACCOUNT | {"ACME_ROOT": acme.root, "S3_CA": s3.environment["S3_CA"]}
        environment["PATH"] = f"{venv}/bin:{environment['PATH']}"
        folder = tmp_path / "work"
        folder.mkdir()
        yield Customer(stack.enter_context(open_shell(folder, environment)), hosts, chat, values)


@pytest.mark.timeout(3600)  # the page creates three clusters
def test_a_reader_gets_from_a_rehearsal_to_a_restore_and_replaces_a_lost_host(customer: Customer) -> None:
    steps = examples((DOCS / "guides/production.md").read_text())
    typed = "\n".join(step.text for step in steps)
    assert [word for word in customer.values if word not in typed] == [], "it would reach a foreign host"

    for step in steps:
        if step.heading != REPLACEMENT:
            customer.follow(step)
    customer.await_message("this is a test")
    assert customer.chat.at("/ping")

    assert machine("remove", customer.hosts.hosts["one"].cluster, "one").exit == 0
    customer.await_message("node0 was lost")
    for step in steps:
        if step.heading == REPLACEMENT:
            customer.follow(step)

    customer.await_message("node0 is online again")
    visit = customer.fill_in(f"curl -fsS https://{DOMAIN}")
    visit = visit.replace(customer.hosts.hosts["two"].address, customer.hosts.hosts["spare"].address)
    assert "the first real entry" in customer.reader.run(visit)
    customer.reader.run("fab plan --check postgresql.check-backup guestbook db")
