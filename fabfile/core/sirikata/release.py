"""Versions of Sirikata: the wanted version of a cluster, its source, and the services that run from it.

Man pages: sha256sum(1), systemctl(1), stat(1), readlink(1).
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

from ...node.shared.contract import SERVED_ARCHIVES, SIRIKATA_FOLDER
from ..errors import Problem, named
from ..files.transfer import is_sha256
from ..spec.cluster import ClusterSpec
from ..spec.service import Service
from ..templates import script


@dataclass(frozen=True, kw_only=True)
class Release:
    """A version of Sirikata: its URL for the nodes, and its checksum; both are empty for none."""

    url: str = ""
    sha256: str = ""

    @property
    def short(self) -> str:
        """Its short name for the user: the first digits of the checksum."""
        return self.sha256[:12] or "none"

    @property
    def served(self) -> bool:
        """Whether the cluster's Puppet master serves it."""
        return self.url.startswith(SERVED_ARCHIVES)


def current(spec: ClusterSpec) -> Release:
    """The version that the nodes should have."""
    return Release(url=spec.sirikata_url, sha256=spec.sirikata_sha256)


def before(spec: ClusterSpec) -> Release:
    """The previous version."""
    return Release(url=spec.sirikata_before_url, sha256=spec.sirikata_before_sha256)


def with_releases(spec: ClusterSpec, now: Release, earlier: Release) -> ClusterSpec:
    """The specification with these versions: the present one, and the previous one."""
    return replace(
        spec,
        sirikata_url=now.url,
        sirikata_sha256=now.sha256,
        sirikata_before_url=earlier.url,
        sirikata_before_sha256=earlier.sha256,
    )


def is_url(source: str) -> bool:
    """Whether an archive is a URL, not a file."""
    return re.fullmatch(r"[a-z][a-z0-9+.-]*://\S*", source) is not None


def url_problems(url: str) -> list[Problem]:
    """Why nodes cannot download an archive from that URL."""
    if re.fullmatch(r"(http|https|file)://\S+", url):
        return []
    return [Problem("", "archive", f"nodes cannot download {url!r}: use an http, https or file URL")]


def checksum_problems(sha256: str) -> list[Problem]:
    """Why a text is not a checksum; an empty text is not checked."""
    if not sha256 or is_sha256(sha256):
        return []
    text = f"must be 64 hexadecimal digits, got {sha256!r}. To print them: sha256sum ARCHIVE"
    return [Problem("", "sha256", f"{named('sha256')} {text}")]


def published_checksum_script(url: str) -> str:
    """Prints the contents of URL.sha256, read from a node; core.files.checksums.parse_checksum reads it."""
    return script("sirikata/published-checksum.sh", url=url)


def version_script(root: str = SIRIKATA_FOLDER) -> str:
    """Prints the checksum of the installed version of a node; nothing without a complete one."""
    return script("sirikata/version.sh", root=root)


def runs_from(service: Service) -> bool:
    """Whether a service uses the installed version: by its command line, a variable or its folder."""
    root = re.compile(rf"(?<![A-Za-z0-9_./-]){SIRIKATA_FOLDER}/current(?![A-Za-z0-9_.-])")
    return any(map(root.search, (service.command, service.cwd, *(value for _, value in service.env))))


def outdated_script(service_ids: Sequence[str], root: str = SIRIKATA_FOLDER) -> str:
    """Prints, a line each, the services on a node that run from another than the installed version."""
    return script("sirikata/outdated.sh", root=root, ids=service_ids)
