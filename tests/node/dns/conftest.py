import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.effects.host import free_port
from fabfile.node.dns import challenge, keeper, servers
from fabfile.node.shared.dns_providers import hetzner, provider
from fabfile.node.shared.dns_providers import zones as zones_module
from fabfile.node.shared.dns_providers.provider import Account, Record
from fabfile.node.shared.dns_providers.zones import Zones
from tests.dns_apis import TOKEN, Clock, route53, stand_in
from tests.nameserver import NameServer, name_server

STAND_INS = ["cloudflare", "digitalocean", "hetzner"]


def account(kind: str, server: str, token: str = TOKEN, cluster: str = "shop-1111") -> Account:
    assert "127.0.0.1" in server
    return Account(provider=kind, token=token, server=server, ttl=60, cluster=cluster)


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Clock:
    """The time of the programs and of the stand-ins.  Name servers are asked at a port that is closed."""
    shared = Clock(time.time() // 2 * 2)
    for module in (challenge, hetzner, keeper, provider, zones_module):
        monkeypatch.setattr(module, "time", shared)
    monkeypatch.setattr(challenge, "CHALLENGES", str(tmp_path / "removed"))
    monkeypatch.setattr(servers, "_PORT", free_port(0))
    return shared


@pytest.fixture(params=["rfc2136", "route53", *STAND_INS])
def zones(request: pytest.FixtureRequest, clock: Clock) -> Iterator[Zones]:
    if request.param == "rfc2136":
        bind = request.getfixturevalue("bind")
        yield Zones(account("rfc2136", bind.server, bind.token()))
    elif request.param == "route53":
        with route53(clock=clock) as hosted:
            yield Zones(account("route53", hosted.url))
    else:
        with stand_in(request.param, clock) as api:
            yield Zones(account(request.param, api.url))


def create(zones: Zones, name: str, *records: str) -> None:
    zones.replace(name, [], [Record(*text.split(), 3600) for text in records])


@pytest.fixture
def bind(tmp_path: Path) -> Iterator[NameServer]:
    with name_server(tmp_path) as server:
        yield server
