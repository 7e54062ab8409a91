"""The dangers of this node's volumes and Redis servers, and their metrics for the node exporter."""

import time
from collections.abc import Iterator
from contextlib import suppress

from ...exposition import Sample, publish
from ...redis import member
from ...shared.messages import Danger
from ...shared.redis.state import State as RedisState
from ...shared.volumes.state import State as VolumesState
from ...volumes import health, settings
from ...volumes import look as volumes

_SIZE_INTERVAL = 300  # seconds
# No danger depends on which replica is behind, and 100,000 pending files would take seconds.
_SAMPLE = 1000


def dangers() -> list[Danger]:
    """There are none on a node without volumes and Redis."""
    found: list[Danger] = []
    gauges: list[Sample] = []
    if known := settings.read():
        with suppress(OSError):  # the mount has just ended, which the next look finds
            state = volumes.state(known, _SIZE_INTERVAL, sample=_SAMPLE)
            found += health.dangers(known, state, time.time())
            gauges += volume_gauges(len(known["holders"]), state)
    for redis_id in member.ids():
        from ...redis import look  # TLS costs memory

        own = member.Member.load(redis_id)
        redis_state = look.state(own)
        found += look.dangers(own, redis_state)
        gauges += redis_gauges(redis_id, len(own.hosts), redis_state)
    publish("storage", gauges)
    return found


def volume_gauges(replicas: int, state: VolumesState) -> Iterator[Sample]:
    yield "sirikata_volumes_replicas", replicas
    yield "sirikata_volumes_connected_replicas", len(state.connected)
    if state.is_formatted:
        yield "sirikata_volumes_disk_bytes", state.disk
        yield "sirikata_volumes_free_bytes", state.free
        yield "sirikata_volumes_healing_files", state.pending
        yield "sirikata_volumes_healing_stalled_seconds", state.stalled
        yield "sirikata_volumes_split_brain_files", len(state.split) + len(state.disputed)
    for name, volume in state.volumes.items():
        if volume.size is not None:
            yield f'sirikata_volume_size_bytes{{volume="{name}"}}', volume.size
        if volume.backed_up:
            yield f'sirikata_volume_backup_timestamp_seconds{{volume="{name}"}}', volume.backed_up


def redis_gauges(redis_id: str, replicas: int, state: RedisState) -> Iterator[Sample]:
    labels = f'{{redis="{redis_id}"}}'
    yield f"sirikata_redis_primary{labels}", state.role == "primary"
    yield f"sirikata_redis_persistence_failing{labels}", state.unsaved
    if state.role != "stopped":
        yield f"sirikata_redis_memory_bytes{labels}", state.memory
        yield f"sirikata_redis_memory_limit_bytes{labels}", state.limit
        yield f"sirikata_redis_evicts{labels}", state.evicts
    if state.role == "primary":
        yield f"sirikata_redis_missing_replicas{labels}", replicas - 1 - len(state.behind)
        yield f"sirikata_redis_lag_bytes{labels}", max(state.behind.values(), default=0)
