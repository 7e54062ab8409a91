"""The check for a firewall, against one host at an address that is not private."""

import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.core.report import Silent
from fabfile.core.spec.host import AdhocOptions, Host
from fabfile.effects.providers.adhoc.provider import AdhocProvider
from fabfile.effects.store.store import Store
from fabfile.flows import session
from fabfile.flows.machines import firewall
from tests import dry
from tests.builders import service, spec

from .lab import eventually
from .rig import Rig, rig


class Warnings(Silent):
    def __init__(self) -> None:
        self.texts: list[str] = []

    def warn(self, text: str) -> None:
        self.texts.append(text)


@pytest.fixture
def hosts(real_machines: None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Rig]:
    with rig(f"hosts-{os.getpid()}", tmp_path / "person", {"name": "one", "packages": True}) as made:
        made.know("one")
        for name, value in made.owner(tmp_path / "home").env.items():
            monkeypatch.setenv(name, value)
        yield made
        dry.close()


def warnings(hosts: Rig) -> list[str]:
    """Those for a cluster with a domain.  Its node has a private address for the other nodes."""
    own = AdhocOptions(hosts=(Host(host="one", user="debian"),))
    cluster = spec("own", size=1, provider="adhoc", puppet_master="one", adhoc=own)
    store = Store(cluster.name)
    store.save_spec(replace(cluster, services=(service(domains=["a.org"], port=8000),)))
    store.update_state(taken={"0": "10.0.0.5"})
    report = Warnings()
    opened = session.reading(cluster.name, report)
    assert isinstance(opened.provider, AdhocProvider)
    opened.provider.trusted_nodes()
    firewall.warn(opened)
    return report.texts


def test_an_internal_port_is_named_until_a_firewall_closes_it(hosts: Rig) -> None:
    host = hosts["one"]
    assert warnings(hosts) == []

    host.said("systemd-run --quiet python3 -m http.server --directory=/var/empty 12443")
    eventually(lambda: host.said("ss -Hltn sport = 12443"), within=30, what="it listens")
    [text] = warnings(hosts)
    assert "can connect to TCP 12443 of node0." in text

    host.said(f"ip rule add ipproto tcp sport 12443 to {hosts.gate} blackhole")
    assert warnings(hosts) == []
