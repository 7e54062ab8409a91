"""A file's `dns` against BIND, before the cluster has a machine."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.report import Silent
from fabfile.core.spec.backup import Backup, Restore
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.dns import Dns
from fabfile.flows.dns import access, facts, keeper
from fabfile.flows.session import unsaved
from tests.core.clusterfile.files import parsed
from tests.nameserver import NameServer, name_server


@pytest.fixture(scope="module")
def bind(tmp_path_factory: pytest.TempPathFactory) -> Iterator[NameServer]:
    with name_server(tmp_path_factory.mktemp("dns")) as server:
        server.put("_sirikata-cluster.taken.example.org", "TXT", "cluster=other-1234")
        before = server.lines()
        yield server
        assert server.lines() == before


@pytest.fixture(autouse=True)
def _empty_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(tmp_path))
    monkeypatch.delenv("DNS_TOKEN", raising=False)


def described(bind: NameServer, *domains: str, **options: Any) -> ClusterSpec:
    dns = {"provider": "rfc2136", "token": "DNS_TOKEN", "server": bind.server, **options}
    web = {"command": "/bin/true", "domain": list(domains or ["example.org"]), "port": 8000}
    return parsed({"name": "shop", "hosts": ["192.0.2.1"], "dns": dns, "services": {"web": web}}).spec


def problems(spec: ClusterSpec, token: str) -> list[str]:
    session = unsaved(replace(spec, dns=Dns(), services=()), Silent())
    _, found = access.offered(session, spec, {"DNS_TOKEN": token}, restores=False)
    return [problem.spelled() for problem in found]


@pytest.mark.parametrize(
    ("token", "words"),
    [
        ("", "Export that variable"),
        ("{}", "must have the form hmac-sha256:"),
        ("hmac-sha256:cluster:A", "must have the form hmac-sha256:"),
        ("Bearer {}", "one word"),
        ("hmac-sha256:cluster:AAAA", "refuses the token"),
        ("hmac-sha256:unknown:{}", "refuses the token"),
        ("hmac-sha256:reader:{}", "an update of example.org with REFUSED"),
    ],
)
def test_a_wrong_token_is_a_sentence(bind: NameServer, token: str, words: str) -> None:
    [problem] = problems(described(bind), token.format(bind.secret))
    assert words in problem
    assert bind.secret not in problem


def test_all_wrong_names_are_reported_at_once(bind: NameServer) -> None:
    spec = described(bind, "example.org", "example.net", "taken.example.org")
    no_zone, taken = problems(spec, bind.token())
    assert "has no zone for example.net" in no_zone
    assert "the cluster other-1234 keeps the records of taken.example.org" in taken


def test_a_zone_leaves_the_other_domains_to_the_user(bind: NameServer) -> None:
    assert problems(described(bind, "example.org", "example.net", zone="example.org"), bind.token()) == []
    [problem] = problems(described(bind, zone="ample.org"), bind.token())
    assert "no domain of a service is in the zone ample.org" in problem


def test_a_rehearsal_and_a_copy_need_no_token(bind: NameServer) -> None:
    real = replace(described(bind), backup=Backup(to="/backups"))
    assert problems(replace(real, provider="local"), "") == []
    assert problems(replace(real, restore=Restore(read_only=("/backups",))), "") == []
    assert problems(replace(real, restore=Restore()), "") != []


def test_the_hosts_have_no_addresses_before_they_have_joined(bind: NameServer) -> None:
    session = unsaved(described(bind), Silent())
    assert (facts.addresses(session), keeper.gather(session).hosts) == ([], ())


@pytest.mark.parametrize(
    ("dns", "words"),
    [
        ({"ttl": 5}, ["add provider", "add token"]),
        (
            {"provider": "bind", "token": "se-cret", "zone": "A b"},
            ["one of", "name of a secret", "lower case"],
        ),
        ({"provider": "hetzner", "token": "T", "ttl": 30, "server": "x"}, ["at least 60", "a URL"]),
        ({"provider": "rfc2136", "token": "T", "ttl": 601}, ["1 to 600", "primary name server"]),
        ({"provider": "rfc2136", "token": "T", "server": "ns:70000"}, ["primary name server"]),
    ],
)
def test_a_file_gets_all_its_problems(dns: dict[str, Any], words: list[str]) -> None:
    with pytest.raises(UsageError) as refusal:
        parsed({"name": "shop", "dns": dns})
    assert [word for word in words if word not in str(refusal.value)] == []
    assert "se-cret" not in str(refusal.value)
