"""What a node asks of a registry, and how it explains a refusal."""

import hashlib
import json
from typing import Any

import pytest

from fabfile.effects.host import free_port
from tests.integration.lab import call
from tests.integration.registry import layer, save

from .conftest import LOGIN, Front, Node


def looked_up(node: Node, host: str, tag: str = "1", login: str = LOGIN) -> dict[str, Any]:
    return node.run("digests", {"web": {"name": f"{host}/wiki:{tag}", "logins": {host: login}}})["web"]


def pulled(node: Node, host: str) -> dict[str, Any]:
    request = {"kind": "registry", "name": f"{host}/wiki:1", "repository": f"{host}/wiki", "digest": ""}
    return node.run("acquire", request | {"logins": {host: LOGIN}})


def push_list(registry: Front, *platforms: dict[str, str]) -> str:
    """Push an image for each platform, whose number is the name of its volume.  Returns the list's digest."""
    layout = registry.folder / "layout"
    for number, platform in enumerate(platforms):
        files = layer({"number": bytes(number)})
        save(registry.folder / "one.tar", [files], platform["architecture"], Volumes={f"/{number}": {}})
        copy = ["skopeo", "copy", "docker-archive:one.tar", f"oci:layout:{number}"]
        assert call(copy, cwd=registry.folder).exit == 0

    index = json.loads((layout / "index.json").read_text())
    for entry, platform in zip(index["manifests"], platforms, strict=True):
        entry["platform"] = {"os": "linux", **platform}
    text = json.dumps(index).encode()
    checksum = hashlib.sha256(text).hexdigest()
    (layout / "blobs/sha256" / checksum).write_bytes(text)
    kind = "application/vnd.oci.image.index.v1+json"
    index["manifests"] = [{"mediaType": kind, "digest": f"sha256:{checksum}", "size": len(text)}]
    (layout / "index.json").write_text(json.dumps(index))
    return registry.copy("oci:layout", "1")


def own_architecture() -> str:
    return call(["dpkg", "--print-architecture"]).out.strip()


@pytest.mark.parametrize("registry", ["token", "htpasswd"], indirect=True)
def test_the_check_of_a_tag_downloads_no_manifest(node: Node, registry: Front) -> None:
    for _ in ("first", "moved"):
        digest = registry.push("1")
        assert looked_up(node, registry.host) == {"digest": digest}
        assert registry.manifests == ["HEAD"]


def test_the_settings_of_the_node_decide_which_registry_is_asked(node: Node, registry: Front) -> None:
    registry.push("1")
    rule = f'[[registry]]\nlocation = "{registry.host}"\nblocked = true\n'
    (node.settings / "registries.conf").write_text(rule)
    assert "is blocked" in looked_up(node, registry.host)["error"]
    assert registry.manifests == []


def test_a_pull_downloads_a_list_of_platforms_once(node: Node, registry: Front) -> None:
    own = own_architecture()
    platforms = [{"architecture": "s390x"}, {"architecture": own, "os": "windows"}, {"architecture": own}]
    digest = push_list(registry, *platforms)
    image = pulled(node, registry.host)
    assert (image["digest"], image["volumes"]) == (digest, ["/2"])
    assert registry.manifests == ["HEAD", "GET", "GET", "GET", "GET"]


def test_a_variant_that_the_node_cannot_run_is_passed_over(node: Node, registry: Front) -> None:
    own = own_architecture()
    push_list(registry, {"architecture": own, "variant": "v99"}, {"architecture": own})
    assert pulled(node, registry.host)["volumes"] == ["/1"]


def test_a_list_without_the_architecture_of_the_node_is_named(node: Node, registry: Front) -> None:
    push_list(registry, {"architecture": "s390x"})
    assert "no such image for the architecture" in pulled(node, registry.host)["error"]


@pytest.mark.parametrize(
    ("path", "status", "reason"),
    [
        ("/manifests/", 429, "the registry limits the requests"),
        ("/token", 429, "the registry limits the requests"),
        ("/manifests/", 403, "the registry refuses the login"),
        ("/token", 403, "the registry refuses the login"),
        ("/manifests/", 503, "the registry has a fault of its own"),
        ("/token", 500, "the registry has a fault of its own"),
        ("/manifests/", 404, "the registry has no such image"),
    ],
)
def test_a_refusal_has_its_real_reason(
    node: Node, registry: Front, path: str, status: int, reason: str
) -> None:
    registry.refusals[path] = status
    answer = looked_up(node, registry.host)
    assert answer["error"].startswith(reason)
    assert not answer["is_unreached"]


def test_a_limit_that_begins_during_a_pull_is_named(node: Node, registry: Front) -> None:
    registry.push("1")
    registry.refusals["/manifests/sha256"] = 429
    assert pulled(node, registry.host)["error"].startswith("the registry limits the requests")


@pytest.mark.parametrize("registry", ["token", "htpasswd"], indirect=True)
def test_an_expired_login_is_named_and_not_shown(node: Node, registry: Front) -> None:
    registry.push("1")
    error = looked_up(node, registry.host, login="shipper:hunter2")["error"]
    assert error.startswith("the registry refuses the login")
    assert "hunter2" not in error


def test_a_registry_that_is_not_trusted_is_not_asked(node: Node, registry: Front) -> None:
    registry.push("1")
    (node.settings / "certs.d" / registry.host / "ca.crt").unlink()
    assert "does not trust the certificate" in looked_up(node, registry.host)["error"]
    assert registry.manifests == []


def test_a_registry_that_is_down_is_unreached(node: Node) -> None:
    answer = looked_up(node, f"127.0.0.1:{free_port(0)}")
    assert answer["error"].startswith("the node cannot reach the registry")
    assert answer["is_unreached"]
