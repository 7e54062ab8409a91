"""How far a server has got before it restarted, so that two replicas can go on after a blackout.

A server that loads its append-only file has lost its offset.  So that file must tell:

1. Every few seconds, the primary sets a key and deletes it again in one step.  Clients never see this mark,
   but it is in the files of the replicas, followed by the same bytes in each.
2. Before a server starts, it finds its last mark and counts the bytes after it.
3. That position is a part of the name of its configuration file, which INFO shows to the other nodes.
"""

import glob
import mmap
import os
import re
from contextlib import suppress
from typing import NamedTuple

from .. import files
from . import record, rules
from .client import Client
from .member import Member
from .rules import Info

INTERVAL = 5  # seconds between two marks
_KEY = "sirikata-position"
# A full server still acknowledges deletions, so it needs marks, too.
_SCRIPT = "#!lua flags=allow-oom\nredis.call('SET', KEYS[1], ARGV[1]) redis.call('DEL', KEYS[1])"
_BEFORE_MARK = f"\r\nSET\r\n${len(_KEY)}\r\n{_KEY}\r\n".encode()
_MARK = r"(\d+)-([0-9a-f]{40})-(\d+)"
_LONGEST_MARK = 150  # bytes
# With `aof-timestamp-enabled`, each server adds these by its own clock.
_TIMESTAMP = re.compile(rb"#TS:\d+\r\n")


class Position(NamedTuple):
    """The last mark in a server's file, and the `length` of the file from there on, in bytes.

    epoch    of the election of the primary that has made the mark
    history  that primary's replication id, which also changes when it restarts
    offset   its replication offset
    """

    epoch: int
    history: str
    offset: int
    length: int


def epoch_of(primary: str, member: Member) -> int | None:
    """That of the last election, unless this node's Sentinel has recorded another host as the primary."""
    known = record.parse(files.read_text(member.sentinel_file))
    return known.epoch if known and known.primary == primary else None


def mark(server: Client, info: Info, epoch: int) -> None:
    """Raises Unavailable."""
    server.call("EVAL", _SCRIPT, "1", _KEY, f"{epoch}-{info['master_replid']}-{info['master_repl_offset']}")


def on_disk(member: Member) -> Position | None:
    """None if the newest file has no mark, as just after a rewrite."""
    names = re.findall(r"^file (\S+) seq \d+ type i\b", files.read_text(member.manifest), re.MULTILINE)
    # After a full synchronization, a server confirms writes while its manifest still lists the old files.
    is_superseded = bool(glob.glob(f"{member.aof_folder}/temp-*.incr"))
    if not names or is_superseded or not member.has_data():
        return None

    with (
        suppress(OSError, ValueError),  # the file is missing or empty
        open(f"{member.aof_folder}/{names[-1]}", "rb") as file,
        mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content,
    ):
        start = content.rfind(_BEFORE_MARK)
        text = content[start : start + _LONGEST_MARK].decode(errors="replace")
        if found := re.search(rf"{_KEY}\r\n\$\d+\r\n{_MARK}\r\n", text):
            length = len(_TIMESTAMP.sub(b"", content[start:]))
            return Position(int(found[1]), found[2], int(found[3]), length)
    return None


def configuration_name(position: Position | None) -> str:
    return f"redis.{'-'.join(map(str, position))}.conf" if position else "redis.conf"


def of_waiting(info: Info) -> Position | None:
    """That of a replica which has loaded its files, and has not reached a primary since; else None."""
    found = re.fullmatch(rf"redis\.{_MARK}-(\d+)\.conf", os.path.basename(info.get("config_file", "")))
    if not found or info.get("master_link_down_since_seconds") != "-1":
        return None
    if info["loading"] != "0" or info["aof_enabled"] != "1" or not rules.is_saved(info):
        return None
    return Position(int(found[1]), found[2], int(found[3]), int(found[4]))


def has_all_writes(own: Position | None, other: Position | None, epoch: int | None) -> bool:
    """Whether a replica has all that either of the two has confirmed.  `epoch`: that of the last election.

    Without a mark of that epoch, the longer file may end in writes of a former primary that were dropped.
    """
    if own is None or other is None or own.epoch != epoch:
        return False
    return own.epoch > other.epoch or (own.history == other.history and own >= other)
