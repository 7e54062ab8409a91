"""The digest of a tag, by a HEAD request: OCI Distribution Specification, "Checking if content exists".

skopeo can only download a manifest, and registries count that against their limits.  It still handles all
that is unusual, such as mirrors, redirects and client certificates, and it explains all failures.
"""

import base64
import glob
import json
import os
import re
import ssl
from collections.abc import Mapping
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPException, HTTPMessage, HTTPSConnection
from typing import NamedTuple
from urllib.parse import urlencode, urlsplit

from .. import tls
from ..files import read_text

_TIMEOUT = 4  # seconds for each of up to three requests
_SERVERS = {"docker.io": "registry-1.docker.io"}
# containers-certs.d(5), containers-registries.conf(5)
_SETTINGS = ("/etc/containers", "~/.config/containers", "/etc/docker")
_MANIFEST_TYPES = (
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.v2+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.oci.image.index.v1+json",
)


class _Response(NamedTuple):
    status: int
    headers: HTTPMessage
    body: bytes


def digest(name: str, logins: Mapping[str, str]) -> str:
    """The digest of HOST/PATH:TAG; empty if it cannot be had this way.  `logins`: USER:PASSWORD by host."""
    if _has_registry_rules():
        return ""
    host, _, rest = name.partition("/")
    path, _, tag = rest.rpartition(":")
    url = f"https://{_SERVERS.get(host, host)}/v2/{path}/manifests/{tag}"
    headers = {"Accept": ", ".join(_MANIFEST_TYPES)}
    try:
        trust = _trust(host)
        response = _request("HEAD", url, headers, trust)
        if response.status == HTTPStatus.UNAUTHORIZED:
            challenge = response.headers.get("WWW-Authenticate", "")
            headers |= _authorization(challenge, path, logins.get(host, ""), trust)
            response = _request("HEAD", url, headers, trust)
    except (OSError, HTTPException, ValueError, KeyError, TypeError):
        return ""

    if response.status != HTTPStatus.OK or response.headers.get_content_type() not in _MANIFEST_TYPES:
        return ""
    stated = response.headers.get("Docker-Content-Digest", "")
    return stated if re.fullmatch("sha256:[0-9a-f]{64}", stated) else ""


def _settings_files(pattern: str) -> list[str]:
    return [path for folder in _SETTINGS for path in glob.glob(os.path.expanduser(f"{folder}/{pattern}"))]


def _has_registry_rules() -> bool:
    """Whether this node's settings may send a name to another registry, or block it."""
    paths = _settings_files("registries.conf") + _settings_files("registries.conf.d/*.conf")
    return any(re.search(r"^\s*\[+\s*(registry|registries)", read_text(path), re.MULTILINE) for path in paths)


def _trust(host: str) -> ssl.SSLContext:
    context = tls.outside_context()
    for path in _settings_files(f"certs.d/{host}/*.crt"):
        context.load_verify_locations(path)
    return context


def _request(method: str, url: str, headers: Mapping[str, str], trust: ssl.SSLContext) -> _Response:
    """Always with TLS, and without following a redirect, so that a login goes nowhere else."""
    parts = urlsplit(url)
    target = f"{parts.path}?{parts.query}" if parts.query else parts.path
    with closing(HTTPSConnection(parts.netloc, timeout=_TIMEOUT, context=trust)) as connection:
        connection.request(method, target, headers=headers)
        response = connection.getresponse()
        return _Response(response.status, response.headers, response.read())


def _authorization(challenge: str, path: str, login: str, trust: ssl.SSLContext) -> dict[str, str]:
    """The header that answers a challenge: RFC 7617, or the registry's "Token Authentication"."""
    basic = {"Authorization": f"Basic {base64.b64encode(login.encode()).decode()}"} if login else {}
    if not challenge.lower().startswith("bearer "):
        return basic

    fields = dict(re.findall(r'(\w+)="([^"]*)"', challenge))
    query = urlencode({"service": fields.get("service", ""), "scope": f"repository:{path}:pull"})
    separator = "&" if "?" in fields["realm"] else "?"
    grant = dict(json.loads(_request("GET", f"{fields['realm']}{separator}{query}", basic, trust).body))
    return {"Authorization": f"Bearer {grant.get('token') or grant['access_token']}"}
