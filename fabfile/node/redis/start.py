"""redis.start server|sentinel ID: writes the configuration that the program rewrites, and becomes it."""

import os
import sys
import time
from typing import NoReturn

from .. import files
from . import aof, client, position, record, rules
from .member import Member

_PROGRAM = "/usr/bin/redis-server"
_POLL_INTERVAL = 0.3  # seconds


def main(arguments: list[str]) -> NoReturn:
    program, redis_id = arguments
    member = Member.load(redis_id)
    files.replace(member.loaded_file(program), member.digest(program))
    if program == "sentinel":
        _start_sentinel(member)
    _start_server(member)


def _start_sentinel(member: Member) -> NoReturn:
    known = record.parse(files.read_text(member.sentinel_file))
    if known is None:
        sys.exit(f"{member.sentinel_file} names no primary. To repair it: fab up NAME")
    settings = files.read_text(f"{member.etc}/sentinel.conf")
    text = record.lines(known, member.id, member.hosts, member.port) + settings
    files.replace(member.sentinel_file, text.encode(), 0o600)
    _become(member.sentinel_file, "--sentinel")


def _start_server(member: Member) -> NoReturn:
    if not os.path.exists(member.manifest):
        files.remove(member.synced_file)
    aof.repair(member)

    primary = _await_primary(member)
    text = f"include {member.etc}/server.conf\n"
    if primary != member.host:
        aof.set_aside(member)
        text += f"replicaof {primary} {member.port}\n"
    path = f"{member.runtime}/{position.configuration_name(position.on_disk(member))}"
    files.replace(path, text.encode(), 0o600)
    _become(path)


def _await_primary(member: Member) -> str:
    """The host of the server that this one is to copy, or its own."""
    others = [client.server(member, host) for host in member.hosts if host != member.host]
    since = time.monotonic()
    reported = ""
    while True:
        elected = rules.majority(list(client.opinions(member).values()))
        if elected is None:
            reason = "waiting for a majority of the Sentinels"
            since = time.monotonic()
        elif elected.primary != member.host:
            return elected.primary
        else:
            infos = [client.info(other) for other in others]
            if rules.may_resume(infos, has_data=member.has_data(), waited=time.monotonic() - since):
                return member.host
            reason = "waiting until a replica with the latest data is promoted"
        if reason != reported:
            print(reason, flush=True)
            reported = reason
        time.sleep(_POLL_INTERVAL)


def _become(*arguments: str) -> NoReturn:
    os.execv(_PROGRAM, [_PROGRAM, *arguments])
