"""A Redis queue beside a cache, through the proxies."""

import re
import statistics
from collections import defaultdict
from collections.abc import Iterator
from itertools import product

import pytest

from ..integration.lab import Home
from ..integration.stores import Stores, stores
from ..measured import Row

# Clients, commands in each pipeline, and commands in all.
LOADS = [(1, 1, 3_000), (1, 16, 32_000), (50, 1, 30_000), (50, 16, 200_000)]
RUNS = 3


@pytest.fixture(scope="module")
def site(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    services = {"queue": {"redis": {}}, "cache": {"redis": {"eviction": "allkeys-lru"}}}
    with stores(home, tmp_path_factory.mktemp("bench"), services=services) as made:
        yield made


def test_a_queue_beside_a_cache(site: Stores, table: list[Row]) -> None:
    servers = site.cluster.status()["redis"]
    node = site.machine(min(set(site.nodes) - {redis["primary"] for redis in servers}))
    rates = defaultdict(list)
    for _, (clients, pipeline, count), redis in product(range(RUNS), LOADS, servers):
        configuration = f"/etc/sirikata-cluster/redis/{redis['id']}/server.conf"
        login = f"-p {redis['address'].split(':')[1]} -a $(grep -Po 'default on >\\K\\S+' {configuration})"
        output = node.said(f"redis-benchmark {login} -c {clients} -P {pipeline} -n {count} -t set,get --csv")
        for command, rate in re.findall(r'"(SET|GET)","([0-9.]+)"', output):
            label = f"{count:,} {command}, {clients} clients, pipelines of {pipeline}, {redis['id']}"
            rates[label, count].append(float(rate))

    for (label, count), measured in sorted(rates.items()):
        rate = statistics.median(measured)
        table.append((label, count / rate, f"{rate:.0f} a second"))
    assert len(rates) == 2 * len(LOADS) * len(servers)
