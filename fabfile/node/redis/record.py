"""What a Sentinel has to remember across a restart, as lines of its configuration.  No side effects."""

import re
from typing import NamedTuple


class Record(NamedTuple):
    """The host of the primary and the epoch of its election; the last epoch that it has seen or voted in."""

    primary: str
    epoch: int
    current_epoch: int


def parse(text: str) -> Record | None:
    """None if the text names no primary."""
    primary = re.search(r"^sentinel monitor \S+ \"?([^\s\"]+)", text, re.MULTILINE)
    epoch = re.search(r"^sentinel config-epoch \S+ (\d+)", text, re.MULTILINE)
    current_epoch = re.search(r"^sentinel current-epoch (\d+)", text, re.MULTILINE)
    if not (primary and epoch and current_epoch):
        return None
    return Record(primary[1], int(epoch[1]), int(current_epoch[1]))


def lines(record: Record, redis_id: str, hosts: list[str], port: int) -> str:
    """The record, with all replicas: Sentinel learns them only from a primary that runs."""
    quorum = len(hosts) // 2 + 1
    written = [
        f"sentinel monitor {redis_id} {record.primary} {port} {quorum}",
        f"sentinel config-epoch {redis_id} {record.epoch}",
        # It does not vote again in that epoch.
        f"sentinel leader-epoch {redis_id} {record.current_epoch}",
        f"sentinel current-epoch {record.current_epoch}",
    ]
    written += [
        f"sentinel known-replica {redis_id} {host} {port}" for host in hosts if host != record.primary
    ]
    return "".join(f"{line}\n" for line in written)
