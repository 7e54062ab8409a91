"""The keys for images, configs and published ports."""

import hashlib
from typing import Any

import pytest

from fabfile.core.clusterfile.edits import edits
from fabfile.core.clusterfile.write import write
from fabfile.core.errors import UsageError
from fabfile.core.spec import configs, images, streams

from .files import parsed

DIGEST = "sha256:" + "a" * 64


def file_of(**services: Any) -> dict[str, Any]:
    return {"name": "demo", "volumes": {"data": {}}, "services": {"db": {"postgresql": {}}, **services}}


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("redis", "docker.io/library/redis:latest"),
        ("redis:7.2", "docker.io/library/redis:7.2"),
        ("example/wiki:2", "docker.io/example/wiki:2"),
        ("localhost/wiki", "localhost/wiki:latest"),
        ("images:5000/a/b__c", "images:5000/a/b__c:latest"),
        (f"example.org/wiki:2@{DIGEST}", f"example.org/wiki@{DIGEST}"),
    ],
)
def test_a_name_has_the_defaults_of_docker(text: str, name: str) -> None:
    assert str(images.parse(text)) == name


def test_containers_may_do_what_programs_of_a_node_may_not_and_are_exported_as_they_were_read() -> None:
    web = {"image": {"build": "wiki"}, "port": 80, "copies": "all", "domain": "a.example.org", "user": "1:2"}
    web |= {"volumes": ["data:/var/log"], "scratch": ["/run"], "health": "curl localhost"}
    web |= {"configs": {"/etc/a": "a", "/etc/b": {"template": "b"}}, "publish": ["2222:22"]}
    other = {"image": "other.tar", "port": 80, "copies": "all", "domain": "b.example.org"}
    spec = parsed(file_of(other=other, web=web, worker={"extends": "web", "command": "work"})).spec

    assert [service.image for service in spec.services] == ["/repo/other.tar", "/repo/wiki", "/repo/wiki"]
    assert dict(spec.service("worker").configs) == {"/etc/a": "/repo/a", "/etc/b": "template:/repo/b"}
    assert parsed(write(spec, lambda path: path.removeprefix("/repo/"))).spec.services == spec.services


@pytest.mark.parametrize(
    ("keys", "reason"),
    [
        ({"image": "Wiki"}, "must be a name in lower case"),
        ({"image": "https://example.org/wiki.tar"}, "must be a name in lower case"),
        ({"image": "me:hunter2@example.org/wiki"}, "must be a name in lower case"),
        ({"image": {"build": ".", "args": {}}}, "must be a name, a path or {build: FOLDER}"),
        ({"source": "."}, "the image already contains the program"),
        ({"build": "make"}, "a Dockerfile builds an image"),
        ({"address": "auto"}, "only the proxy reaches a container"),
        ({"command": "serve --pid PIDFILE"}, "a container ends with its first process"),
        ({"command": "serve && more"}, "which only a shell interprets"),
        ({"build-env": {"A": "b"}}, "built from a folder"),
        ({"image": ".", "dockerfile": "../Dockerfile"}, "inside the folder"),
        ({"registry-login": {"example.org": "me:hunter2"}}, "expects the name of a secret"),
        ({"volumes": ["data:/proc/x"]}, "would hide a system folder"),
        ({"volumes": ["data:./x"]}, "needs an absolute path"),
        ({"configs": {"./app.ini": "/etc/app.ini"}}, "needs an absolute path"),
        ({"configs": {"/etc/": "app.ini"}}, "must start with the path in the service"),
        ({"publish": ["22:22"]}, "belongs to SSH"),
        ({"publish": ["5432:1"]}, "belongs to db"),
        ({"publish": ["99:1", "99:2"]}, "belongs to web"),
        ({"publish": ["53:53/udp"]}, "only TCP"),
        ({"publish": ["127.0.0.1:99:99"]}, "as in 2222:22"),
        ({"publish": ["99:1"], "schedule": "0 3 * * *"}, "is for a service that keeps running"),
        ({"links": ["nobody:x"]}, "which containers cannot reach"),
        ({"links": ["db:web"]}, "leads to web already"),
        ({"expose": [70000]}, "must be from 1 to 65535"),
    ],
)
def test_a_key_that_cannot_work_is_refused_with_its_reason(keys: dict[str, Any], reason: str) -> None:
    with pytest.raises(UsageError) as refusal:
        parsed(file_of(web={"image": "wiki", **keys}))
    assert reason in str(refusal.value)
    assert "hunter2" not in str(refusal.value)


def test_only_the_named_ports_of_a_program_of_the_nodes_are_open_to_containers() -> None:
    plain = {"command": "/bin/serve", "expose": [7700]}
    assert not streams.of(parsed(file_of(plain=plain)).spec.services)

    containers = {"open": {"image": "a"}, "narrow": {"image": "a", "expose": [1], "publish": ["99:2"]}}
    carried = streams.of(parsed(file_of(plain=plain, hidden="/bin/work", **containers)).spec.services)
    assert carried.ports == {"plain": {7700}, "open": set(), "narrow": {1, 2}}
    assert (carried.open, carried.published) == ({"open"}, {99: ("narrow", 2)})


def test_each_id_has_an_address_of_its_own_that_others_do_not_change() -> None:
    assert streams.addresses(["db"])["db"] == streams.addresses(["a", "db", "z"])["db"]
    assert len(set(streams.addresses(["plumless", "buckeroo"]).values())) == 2  # one CRC-32


def test_a_template_keeps_the_braces_of_its_application() -> None:
    template = "{secret.A} {cache.url} {api.address} {user.address} {page.title} {}"
    assert configs.used(template, ["cache"], ["api"]) == ["secret.A", "cache.url", "api.address"]
    assert (
        configs.fill("{secret.A} {page.title}", {"secret.A": "{secret.A}\\1"}) == "{secret.A}\\1 {page.title}"
    )


def test_a_hundred_variables_and_a_second_name_of_a_redis_fit_three_nodes() -> None:
    variables = {f"V{number}": hashlib.sha256(bytes(number)).hexdigest() for number in range(100)}
    web = {"image": "wiki", "env": variables, "links": ["queue:broker"]}
    file = parsed(file_of(web=web, queue={"redis": {}}))
    assert edits(parsed({"name": "demo"}).spec, file).final.services == file.spec.services
