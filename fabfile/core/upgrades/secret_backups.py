"""The backups of secrets that earlier versions have made lack some keys of today's."""

from collections.abc import Mapping
from typing import Any

from ...node.shared.contract import ACCOUNT_PREFIX
from ..spec.cluster import ClusterSpec


def without_idle_keys(document: Mapping[str, Any], spec: ClusterSpec) -> dict[str, Any]:
    """A backup without the newer keys that change no restore, so that the last one stays current."""
    needed = dict(document)
    if not needed["applications"]:
        del needed["applications"]
    if not any(service.user.startswith(ACCOUNT_PREFIX) for service in spec.services):
        del needed["root_services"]
    return needed
