"""Options of the Compose Specification that ask for what a cluster does anyway.  A file may keep them."""

from typing import Any

from ..services.typed import TRUTH
from . import keys

# Labels for SELinux, and hints for the caches of Docker Desktop.
_IDLE_MODES = ("z", "Z", "cached", "delegated", "consistent")
_OWN_DISKS = "The files of a volume are on the disks of the nodes"
_VOLUME_REFUSALS = {
    "driver": f"can only be local. {_OWN_DISKS}: leave it out",
    "driver-opts": f"cannot be applied. {_OWN_DISKS}: leave it out",
    "external": "cannot be applied. The cluster creates each volume: leave it out, then copy the files in",
}


def is_idle_in_entry(key: str, value: Any) -> bool:
    """Whether a key of a service, a database or a Redis changes nothing."""
    return key.startswith("x-") or (key.lower() == "restart" and value in ("always", "unless-stopped"))


def is_idle_in_volume(key: str, value: Any) -> bool:
    """Whether a key of a volume changes nothing."""
    word = keys.word(key.lower())
    if word in _VOLUME_REFUSALS and not value:
        return True
    if word == "external":
        return TRUTH.get(str(value).lower()) is False
    return word in ("name", "labels") or (word == "driver" and value == "local")


def volume_refusal(key: str) -> str:
    """Why a key of Compose's volumes cannot be applied, as a predicate; empty for any other key."""
    return _VOLUME_REFUSALS.get(keys.word(key.lower()), "")


def short_mount(item: Any) -> Any:
    """An item of `volumes` as VOLUME:PATH[:MODE], also from the long syntax and from `VOLUME: PATH`."""
    if isinstance(item, str):
        return _without_idle_modes(item)
    if not isinstance(item, dict) or not all(isinstance(value, str) for value in item.values()):
        return item
    if {"source", "target"} <= item.keys() <= {"type", "source", "target", "read_only", "consistency"}:
        mode = "" if TRUTH.get(item.get("read_only", "no").lower()) is False else ":ro"
        return f"{item['source']}:{item['target']}{mode}"
    return ":".join(*item.items()) if len(item) == 1 else item


def _without_idle_modes(mount: str) -> str:
    if mount.count(":") != 2:
        return mount
    start, _, modes = mount.rpartition(":")
    kept = ",".join(mode for mode in modes.split(",") if mode not in _IDLE_MODES)
    return f"{start}:{kept}" if kept else start
