from collections.abc import Iterator
from pathlib import Path

import pytest

from sirikata_node.dns.provider import Account
from tests.dns_apis import TOKEN
from tests.nameserver import NameServer, name_server


def account(provider: str, server: str, token: str = TOKEN, cluster: str = "shop-1111") -> Account:
    assert "127.0.0.1" in server
    return Account(provider=provider, token=token, server=server, ttl=60, cluster=cluster)


@pytest.fixture
def bind(tmp_path: Path) -> Iterator[NameServer]:
    with name_server(tmp_path) as server:
        yield server
