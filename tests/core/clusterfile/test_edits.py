"""An edit of any field is a step of the plan, or refused with the way to do it: never ignored."""

from dataclasses import fields, replace
from typing import Any

import pytest

from fabfile.core.clusterfile import keys, plan
from fabfile.core.clusterfile.edits import edits
from fabfile.core.clusterfile.keys import DATABASE_OPTIONS
from fabfile.core.clusterfile.wanted import Wanted
from fabfile.core.errors import UsageError
from fabfile.core.services import difference
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.host import Host
from fabfile.core.spec.redis import REDIS_OPTIONS
from fabfile.core.spec.service_options import WORDS
from fabfile.flows.backups import edits as backups
from fabfile.flows.membership import remove
from fabfile.flows.phase import steps_of
from fabfile.flows.postgresql import edits as databases
from fabfile.flows.redis import edits as redis
from fabfile.flows.volumes import edits as volumes

from .files import KEY, OTHER_KEY, parsed

Content = dict[str, Any]
LOCAL: Content = {"name": "demo"}
EC2: Content = {"name": "demo", "provider": "ec2"}
CHECKSUM = "0" * 64


def saved(content: Content) -> ClusterSpec:
    """The specification after that file was applied."""
    file = parsed(content)
    return edits(replace(file.spec, databases=()), file).final


def outcome(before: Content, after: Content) -> str:
    """`applied` or `refused`; empty if the edit has no effect."""
    existing = saved(before)
    file = parsed(after)
    try:
        edited = edits(existing, file)
    except UsageError as error:
        has_lines = all(problem.startswith("cluster.yaml:") for problem in error.problems)
        return "refused" if has_lines else str(error)

    present = {service.id: service for service in existing.services}
    steps = plan.setting_steps(existing, edited.grown)
    steps += steps_of(remove.plan(existing, edited.leaving))
    steps += steps_of(databases.plan(existing, databases.Facts(), entries=edited.databases, added=print))
    steps += steps_of(databases.plan_removals(existing, edited.databases))
    steps += steps_of(volumes.plan_changes(existing, file.spec.volumes))
    steps += steps_of(volumes.plan_removals(existing, {}, entries=file.spec.volumes))
    steps += steps_of(redis.plan_changes(existing, file.spec.redis))
    steps += steps_of(redis.plan_removals(existing, file.spec.redis))
    steps += steps_of(backups.plan(existing, {}, Wanted(final=edited.final)))
    steps += plan.software_steps("demo", existing.software, file.spec.software)
    steps += difference.plan(file.spec.services, present, existing.services).steps()
    return "applied" if steps else ""


def assert_edit(before: Content, after: Content, there: str, back: str = "") -> None:
    assert outcome(before, after) == there
    assert outcome(after, before) == (back or there)
    assert outcome(after, after) == ""


# For each key: a value, and the outcome.
OPTIONS: dict[str, tuple[Any, str]] = {
    "size": (5, "applied"),
    "provider": ("ec2", "refused"),
    "suite": ("bookworm", "refused"),
    "puppet-master": ("puppet.example.org", "refused"),
    "profile": ("cloud", "applied"),
    "user": ("operator", "refused"),
    "sirikata-url": ("https://example.org/s.tar.bz2", "refused"),
    "sirikata-sha256": (CHECKSUM, "refused"),
    "fencing": (False, "applied"),
    "quorum-device": ("own", "applied"),
    "link": ("own", "applied"),
    "outbound": (True, "applied"),
    "metrics": (True, "applied"),
    "trusted-proxies": (["203.0.113.0/24", "proxy-protocol:10.0.0.0/24"], "applied"),
    "metrics-clients": (["203.0.113.7/32"], "applied"),
    "proxy-address": ("none", "applied"),
    "acme": ("letsencrypt", "applied"),
    "acme-root": ("ROOT", "applied"),
    "load-balancer": (True, "applied"),
    "acme-check": (False, "applied"),
    "certificates": (["SHOP"], "applied"),
}


OF_THE_FIREWALL = ("firewall", "close-ports")


@pytest.mark.parametrize("key", [key for key in keys.OPTIONS if key not in OF_THE_FIREWALL])
def test_an_option(key: str) -> None:
    value, expected = OPTIONS[key]
    after = LOCAL | {key: value}
    if key.startswith("sirikata"):
        after |= {name: OPTIONS[name][0] for name in ("sirikata-url", "sirikata-sha256")}
    if key.startswith("acme-"):
        after["acme"] = "letsencrypt"
    assert_edit(LOCAL, after, expected)


@pytest.mark.parametrize("key", OF_THE_FIREWALL)
def test_the_firewall_of_own_hosts_stays_unless_the_file_states_it(key: str) -> None:
    hosts = {"name": "demo", "hosts": ["one", "two"]}
    assert_edit(hosts | {key: False}, hosts | {key: True}, "applied")
    assert outcome(hosts | {key: False}, hosts) == ""
    assert outcome(hosts | {key: True}, hosts) == ""


EC2_OPTIONS: dict[str, Any] = {
    "keypair": "key",
    "instance-type": "m5.large",
    "group": "web",
    "ami": "ami-01234567",
    "subnets": ["subnet-01234567"],
    "spot": True,
    "types": ["m5.large"],
    "max-price": "0.1",
    "address": "private",
    "instance-profile": "nodes",
    "zones": "one",
    "disk": 20,
    "tags": ["a=b"],
    "ttl": "8h",
}


@pytest.mark.parametrize("key", [key for key in keys.EC2_OPTIONS if key not in ("region", "pem")])
def test_an_option_of_ec2(key: str) -> None:
    shared = {"spot": True} if key == "max-price" else {}
    expected = "applied" if key in ("instance-profile", "ttl") else "refused"
    assert_edit(EC2 | {"ec2": shared}, EC2 | {"ec2": shared | {key: EC2_OPTIONS[key]}}, expected)


def test_the_region_stays_unless_the_file_names_another_one() -> None:
    there = EC2 | {"ec2": {"region": "eu-west-1"}}
    assert outcome(there, EC2) == ""
    assert outcome(there, EC2 | {"ec2": {"region": "us-east-1"}}) == "refused"


def test_the_paths_of_private_keys_are_saved_without_a_step() -> None:
    assert edits(saved(EC2), parsed(EC2 | {"ec2": {"pem": "key"}})).grown.ec2.pem == "/repo/key"
    before, after = (LOCAL | {"hosts": [{"host": "a", "key": key}]} for key in ("old", "new"))
    assert edits(saved(before), parsed(after)).grown.adhoc.hosts[0].key == "/repo/new"
    assert outcome(before, after) == ""


HOST: dict[str, Any] = {
    "host": "c",
    "user": "debian",
    "port": 2222,
    "jump": "gate",
    "address": "10.0.0.2",
    "host-key": KEY,
    "workdir": "/srv/work",
    "capabilities": ["ssd"],
    "fence": {"agent": "fence_ipmilan"},
}


@pytest.mark.parametrize("key", [keys.word(field.name) for field in fields(Host) if field.name != "key"])
def test_a_setting_of_a_host(key: str) -> None:
    after = LOCAL | {"hosts": ["a", {"host": "b", key: HOST[key]}]}
    assert_edit(LOCAL | {"hosts": ["a", "b"]}, after, "refused" if key == "address" else "applied")


def test_hosts_are_matched_by_name_and_the_puppet_master_stays() -> None:
    before = LOCAL | {"hosts": ["a", "b", "c"]}
    edited = edits(saved(before), parsed(LOCAL | {"hosts": ["d", "c", "a"]}))
    assert edited.leaving == [1]
    assert {index: host.host for index, host in edited.final.hosts.items()} == {0: "a", 2: "c", 3: "d"}
    assert outcome(before, LOCAL | {"hosts": ["b", "c"]}) == "refused"


SECTIONS: dict[str, Any] = {
    "node-types": {0: "web"},
    "operators": {"alice": KEY},
    "packages": ["curl"],
    "users": ["app"],
    "classes": ["motd"],
    "files": {"/etc/motd": "motd"},
    "services": {"web": "/bin/true"},
    "volumes": {"media": {}},
    "alerts": {"ops": {"webhook": "URL"}},
    "dns": {"provider": "cloudflare", "token": "DNS_TOKEN"},
    "heartbeat": "URL",
    "backup": {"to": "/srv/backups"},
}
# The name selects the cluster; Puppet code is compared by its content, on a cluster.
ELSEWHERE = ("name", "puppet-code", "ec2", "hosts", "defaults", "secrets-file")
# test_applications.py has these.
ELSEWHERE += ("app", "prefix", "allow")


@pytest.mark.parametrize("key", [key for key in keys.SECTIONS if key not in ELSEWHERE])
def test_a_section(key: str) -> None:
    assert_edit(LOCAL, LOCAL | {key: SECTIONS[key]}, "applied")


def test_a_replaced_key_of_an_operator_is_revoked() -> None:
    edited = edits(
        saved(LOCAL | {"operators": {"al": KEY}}), parsed(LOCAL | {"operators": {"al": OTHER_KEY}})
    )
    assert edited.grown.revoked == (KEY,)


SERVICE: dict[str, Any] = {
    **dict.fromkeys(("command", "cwd", "pidfile", "ready", "health", "log", "data"), "/srv/other"),
    **dict.fromkeys(("monitor", "start-timeout", "stop-timeout", "min-uptime", "drain-timeout", "on"), 2),
    **dict.fromkeys(("after", "depends-on", "with", "apart-from"), "other"),
    **dict.fromkeys(("build", "migrate", "user", "source", "probe-host"), "make"),
    "env": {"A": "b"},
    "failover": False,
    "address": "10.0.0.9",
    "copies": "all",
    "stop-signal": "INT",
    "kill-mode": "mixed",
    "memory": "1G",
    "cpu": "1",
    "database": "db",
    "secret": "TOKEN",
    "domain": "shop.example.org",
    "redirect-from": "www.example.org",
    "sticky": True,
    "max-wait": 0,
    "works-without-database": True,
    "password": "LOGIN",
    "allow-from": ["203.0.113.0/24"],
    "rate-limit": "10/s",
    "error-page": "sorry.html",
    "port": 8000,
    "extends": "base",
    "schedule": "@daily",
    "timezone": "Europe/Berlin",
    "time-limit": 60,
    "env-from": {"HOST": "database.host"},
    "build-env": {"B": "c"},
    "open-files": 4096,
    "low-ports": True,
    "volumes": ["media:./media"],
    "scratch": ["./tmp"],
    "scratch-size": "64M",
    "redis": "queue",
    "publish": ["2222:22"],
    "links": ["db:wiki-db"],
    "expose": [7700],
    "open-ports": [27015, "7000-7010/udp"],
    "configs": {"/etc/app.ini": "app.ini"},
    "image": "wiki:2",
    "dockerfile": "Containerfile",
    "registry-login": {"example.org": "LOGIN"},
    "require-current-image": True,
    "entrypoint": "start",
    **dict.fromkeys(("run-once", "literal", "tls", "local-volumes"), True),
    **dict.fromkeys(("internal", "read-only", "no-new-privileges"), True),
    "reaches": ["db"],
    "cap-drop": ["ALL"],
    "cap-add": ["CHOWN"],
    "hostname": "wiki",
    "data-mount": "/data",
    "backup-pause": 20,
    "build-target": "live",
}
_IMAGE = {"source": "", "image": "./app"}
_NEEDED: dict[str, dict[str, Any]] = {
    **dict.fromkeys(
        ("image", "dockerfile", "registry-login", "require-current-image", "entrypoint", "links"), _IMAGE
    ),
    **dict.fromkeys(("run-once", "literal", "local-volumes", "hostname", "build-target"), _IMAGE),
    **dict.fromkeys(("reaches", "internal", "read-only", "cap-drop", "no-new-privileges"), _IMAGE),
    "cap-add": {**_IMAGE, "cap-drop": ["ALL"]},
    "tls": {**_IMAGE, "domain": "old.example.org", "port": 443},
    "data-mount": {**_IMAGE, "on": 0, "failover": False, "data": "/srv/web"},
    **{key: {"schedule": "@hourly"} for key in ("timezone", "time-limit")},
    "scratch-size": {"scratch": "./tmp"},
    "env-from": {"database": "db"},
    "build-env": {"build": "true"},
    **{key: {"domain": "old.example.org", "port": 3000} for key in ("domain", "port", "drain-timeout")},
    **{key: {"domain": "old.example.org", "port": 3000} for key in ("redirect-from", "sticky")},
    **{key: {"domain": "old.example.org", "port": 3000} for key in ("max-wait", "works-without-database")},
    **{key: {"domain": "old.example.org", "port": 3000} for key in ("password", "allow-from")},
    **{key: {"domain": "old.example.org", "port": 3000} for key in ("rate-limit", "error-page")},
    "data": {"on": 0, "failover": False},
    "backup-pause": {"on": 0, "failover": False, "data": "/srv/web"},
    "failover": {"on": 0},
    "probe-host": {"ready": "http://localhost/"},
}


@pytest.mark.parametrize("key", WORDS.values())
def test_an_option_of_a_service(key: str) -> None:
    others = {"other": "/bin/true", "db": {"postgresql": {}}, "base": {"command": "./a", "source": "app"}}
    others["queue"] = {"redis": {}}
    web = {"command": "/bin/true", "source": "app", **_NEEDED.get(key, {})}
    before, after = (
        LOCAL | {"volumes": {"media": {}}, "services": others | {"web": entry}}
        for entry in (web, web | {key: SERVICE[key]})
    )
    assert_edit(before, after, "applied")


def test_only_a_database_refuses_a_bucket_with_a_dot() -> None:
    dotted = LOCAL | {"outbound": True, "backup": {"to": "s3://backups.example.org/shop", "key": "none"}}
    assert outcome(LOCAL, dotted) == "applied"
    assert outcome(LOCAL, dotted | {"services": {"db": {"postgresql": {}}}}) == "refused"


def test_the_backups_of_a_volume() -> None:
    before, after = (LOCAL | {"volumes": {"media": entry}} for entry in ({}, {"backup": "/srv/backups"}))
    assert_edit(before, after, "applied")


@pytest.mark.parametrize("key", [option.name for option in REDIS_OPTIONS])
def test_an_option_of_a_redis(key: str) -> None:
    values = {"memory": "1G", "eviction": "allkeys-lru", "settings": {"databases": "32"}}
    before, after = (LOCAL | {"services": {"queue": {"redis": entry}}} for entry in ({}, {key: values[key]}))
    assert_edit(before, after, "applied")


# For each key: a value, the outcome, and that of the way back.
DATABASE: dict[str, tuple[Any, str, str]] = {
    "databases": (["db", "shop"], "applied", "refused"),
    "roles": (["reader"], "applied", "refused"),
    "extensions": (["pg_trgm"], "applied", "applied"),
    "clients": (["10.0.0.0/8"], "applied", "applied"),
    "settings": ({"work_mem": "8MB"}, "applied", "applied"),
    "address": ("10.0.0.8", "refused", "refused"),
    "port": (5433, "applied", "applied"),
    "locale": ("en_US.UTF-8", "refused", "refused"),
    "backup": ("/srv/backups", "applied", "refused"),
    "init": ("create table a ();", "applied", "applied"),
    "container-logins": ({"shop": "PASSWORD"}, "applied", "applied"),
    "conf": ({"a.conf": "work_mem = 8MB"}, "applied", "applied"),
}


@pytest.mark.parametrize("key", DATABASE_OPTIONS)
def test_an_option_of_a_database(key: str) -> None:
    value, there, back = DATABASE[key]
    entries = ({"address": "10.0.0.9"}, {"address": "10.0.0.9", key: value})
    before, after = (LOCAL | {"services": {"db": {"postgresql": entry}}} for entry in entries)
    assert_edit(before, after, there, back)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("size: 2\nservices: {db: {postgresql: {}}}", "3: db: a database needs 3 nodes"),
        ("services:\n  web:\n    command: /bin/true\n    on: 3", "5: web: no node 3"),
        ("node-types:\n  3: web", "3: there is no node 3"),
        ("packages: [{name: curl, type: web}]", "2: no node has the type 'web'"),
        ("suite: bookworm", "2: the cluster 'demo' exists with suite 'trixie'"),
    ],
)
def test_a_file_is_checked_against_the_nodes_that_remain(text: str, problem: str) -> None:
    with pytest.raises(UsageError, match=problem):
        edits(saved(LOCAL | {"size": 4}), parsed(f"name: demo\n{text}"))


def test_steps_that_delete_or_restart_are_marked() -> None:
    before = saved(LOCAL | {"size": 4, "services": {"db": {"postgresql": {}}, "a": "/bin/a", "b": "/bin/b"}})
    file = parsed(LOCAL | {"services": {"a": "/bin/other"}})
    present = {service.id: service for service in before.services}
    steps = difference.plan(file.spec.services, present, before.services).steps()
    steps += steps_of(databases.plan_removals(before, file.spec.databases))
    steps += steps_of(remove.plan(before, edits(before, file).leaving))
    effects = {step.subject: step.effect for step in steps}
    assert effects == {"a": "restart", "b": "delete", "db": "delete", "node3": "delete"}
