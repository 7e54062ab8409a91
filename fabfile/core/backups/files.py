"""The files that a node needs for backups.  sirikata_node/backups/settings.py has the same paths."""

import json
from collections.abc import Mapping

from ..files.contents import Files
from ..spec.cluster import ClusterSpec
from ..templates import text
from . import places
from .places import Access

_UNIT = "/etc/systemd/system/sirikata-backups"


def authority(access: Access) -> Files:
    return {access.ca_file: (access.ca, 0o644)} if access.ca else {}


def files(spec: ClusterSpec, by_place: Mapping[str, Access]) -> Files:
    """The text and the mode of each file, by its path; none for most clusters without the key `backup`."""
    wanted: dict[str, tuple[str, int]] = {}
    for access in by_place.values():
        wanted.update(authority(access))
    place = spec.writable(spec.backup.to)
    if not place:
        return wanted

    access = by_place[place]
    settings = {
        "secrets": places.repository(place, places.SECRETS, spec.id, access),
        "certificates": bool(access.passphrase),
        "redis": {
            redis.id: places.repository(place, redis.repository, spec.id, access) for redis in spec.redis
        },
    }
    return wanted | {
        f"{places.ETC}/settings.json": (json.dumps(settings, sort_keys=True), 0o600),
        f"{_UNIT}.service": (text("backups/hourly.service"), 0o644),
        f"{_UNIT}.timer": (text("backups/hourly.timer"), 0o644),
    }
