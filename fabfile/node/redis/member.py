"""This node's part of a Redis: its files, and the other members."""

import hashlib
import json
import os
from dataclasses import dataclass

from .. import files
from ..shared.redis import layout
from ..shared.redis.settings import Settings

ETC = layout.ETC
ROOT = layout.ROOT
RUN = "/run"
USER = "sirikata-redis"
# Identifies the code that runs, since each release of this package has a folder of its own.
RELEASE = os.path.dirname(__file__)

# The files that each program reads only when it starts.  The monitor restarts with the server.
_READ_AT_START = {
    "server": ("server.conf", "settings.json", "ca.crt", "node.pem"),
    "sentinel": ("sentinel.conf", "ca.crt", "node.pem"),
}


def units(redis_id: str) -> list[str]:
    """Those that are to run on this node."""
    has_relay = redis_id in ids() and Member.load(redis_id).has_relay
    programs = ["sentinel", "server", "monitor", *(["relay"] if has_relay else [])]
    return [layout.unit(program, redis_id) for program in programs]


def ids() -> list[str]:
    """Each Redis of which this node is a member."""
    names = os.listdir(ETC) if os.path.isdir(ETC) else []
    return sorted(name for name in names if os.path.exists(f"{ETC}/{name}/settings.json"))


@dataclass(frozen=True, kw_only=True)
class Member(Settings):
    """The settings, and the files that follow from them."""

    @classmethod
    def load(cls, redis_id: str) -> "Member":
        return cls(**json.loads(files.read_bytes(f"{ETC}/{redis_id}/settings.json")))

    @property
    def holders(self) -> dict[str, str]:
        """The node of each host name."""
        return dict(zip(self.hosts, files.read_text(f"{self.etc}/holders").split(), strict=False))

    @property
    def etc(self) -> str:
        return f"{ETC}/{self.id}"

    @property
    def home(self) -> str:
        return f"{ROOT}/{self.id}"

    @property
    def runtime(self) -> str:
        return layout.runtime(self.id, RUN)

    @property
    def proxy_socket(self) -> str:
        return f"{self.runtime}/{layout.PROXY_SOCKET}"

    @property
    def server_socket(self) -> str:
        """Where the relay reaches the server."""
        return f"{self.runtime}/server.sock"

    @property
    def aof_folder(self) -> str:
        """Has the server's append-only files."""
        return f"{self.home}/appendonlydir"

    @property
    def damaged_file(self) -> str:
        """Exists while the server cannot load its append-only files."""
        return f"{self.home}/damaged"

    @property
    def manifest(self) -> str:
        """The list of the server's append-only files."""
        return f"{self.aof_folder}/appendonly.aof.manifest"

    @property
    def synced_file(self) -> str:
        """Its time is the last one at which the server had the primary's data."""
        return f"{self.home}/synced"

    @property
    def sentinel_file(self) -> str:
        """Sentinel's own configuration, in which it records the primary."""
        return f"{self.home}/sentinel.conf"

    @property
    def planned_file(self) -> str:
        """Has the host of the last server whose restart a command has announced."""
        return f"{self.runtime}.planned"

    @property
    def release_file(self) -> str:
        """Has the RELEASE of the monitor."""
        return f"{self.runtime}.release"

    @property
    def promoted_file(self) -> str:
        """Its time is that of the failover which has made this server the primary."""
        return f"{self.runtime}/promoted"

    def has_data(self) -> bool:
        """Whether the disk has data that a primary has had, however long ago."""
        return os.path.exists(self.manifest) and os.path.exists(self.synced_file) and not self.is_damaged()

    def is_damaged(self) -> bool:
        return os.path.exists(self.damaged_file)

    def digest(self, program: str) -> bytes:
        """Identifies the files that the `server` or the `sentinel` would read now."""
        contents = [files.read_bytes(f"{self.etc}/{name}") for name in _READ_AT_START[program]]
        return hashlib.sha256(b"\0".join(contents)).hexdigest().encode()

    def loaded_file(self, program: str) -> str:
        """Has the digest() of its last start."""
        return f"{self.home}/{program}.loaded"
