"""redis.look ID: prints the state of this node's part of a Redis as JSON."""

import glob
import json
import os
import sys
import time
from collections.abc import Iterator
from dataclasses import asdict, replace

from .. import actions, corosync, files
from ..shared.messages import Danger
from ..shared.redis.layout import unit_file
from ..shared.redis.state import State
from . import client, health, member, record, rules
from .member import Member
from .rules import Info, Opinion


def state(own: Member) -> State:
    opinions = client.opinions(own)
    elected = rules.majority(list(opinions.values()))
    info = client.info(client.server(own, own.host))
    outdated = [
        program
        for program in ("sentinel", "server")
        if files.read_bytes(own.loaded_file(program)) not in (b"", own.digest(program))
    ]
    if info and files.read_text(own.release_file) != member.RELEASE:
        outdated.append("monitor")
    found = State(
        has_data=own.has_data(),
        damaged=own.is_damaged(),
        synced=os.path.getmtime(own.synced_file) if own.has_data() else 0,
        elected=elected.primary if elected else "",
        is_down=elected is not None and _is_down(own, info, elected),
        sentinels=tuple(host for host, opinion in opinions.items() if opinion),
        outdated=tuple(outdated),
        has_relay=own.has_relay,
    )
    if known := record.parse(files.read_text(own.sentinel_file)):
        found = replace(found, recorded=known.primary, epoch=known.epoch, current_epoch=known.current_epoch)
    return _with_server(found, own, info, elected) if info else found


def _is_down(own: Member, info: Info, elected: Opinion) -> bool:
    """Sentinels that have just started take some seconds to say so."""
    if elected.is_down:
        return True
    has_never_answered = info.get("master_link_down_since_seconds") == "-1"
    return has_never_answered and not client.info(client.server(own, elected.primary))


def _with_server(found: State, own: Member, info: Info, elected: Opinion | None) -> State:
    role = "syncing"
    if rules.leads(own.host, info, elected):
        role = "primary"
    elif rules.follows(info, elected) and rules.is_eligible(info):
        role = "replica"
    offset = int(info["master_repl_offset"])
    behind = {host: max(offset - confirmed, 0) for host, confirmed in rules.confirmed_offsets(info).items()}
    promoted = files.read_text(own.promoted_file)
    return replace(
        found,
        role=role,
        eligible=rules.is_eligible(info),
        offset=offset,
        behind=behind,
        memory=int(info["used_memory"]) - int(info["mem_not_counted_for_evict"]),
        limit=int(info["maxmemory"]),
        evicts=info["maxmemory_policy"].startswith("allkeys"),
        unsaved="err" in (info["aof_last_write_status"], info["aof_last_bgrewrite_status"]),
        promoted=time.time() - float(promoted) if promoted else None,
    )


def dangers(own: Member, found: State) -> Iterator[Danger]:
    holders = own.holders
    return health.dangers(corosync.cluster_name(), own.id, holders.get(own.host, own.host), holders, found)


def main(arguments: list[str]) -> int:
    [redis_id] = arguments
    paths = [*glob.glob(f"{member.ETC}/{redis_id}/*"), *glob.glob(unit_file("*"))]
    checksums = actions.checksums(paths)
    active = tuple(actions.active_units(member.units(redis_id)))

    found = State()
    if redis_id in member.ids():
        own = Member.load(redis_id)
        found = state(own)
        problems = [danger.text for danger in dangers(own, found) if danger.kind != "redis-failover"]
        found = replace(found, problems=tuple(problems))
    json.dump(asdict(replace(found, files=checksums, active=active)), sys.stdout)
    return 0
