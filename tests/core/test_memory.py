"""The sizes of a specification against the memory of a node."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core import memory
from fabfile.core.spec.database import Database
from fabfile.core.spec.redis import Redis
from tests.builders import adhoc, service


def database(shared_buffers: str) -> Database:
    return Database(id="db", address="none", settings=(("shared_buffers", shared_buffers),))


@pytest.mark.parametrize(
    ("changes", "declared"),
    [
        ({"services": (service(),), "databases": (Database(id="db", address="none"),)}, 0),
        ({"databases": (database("1.5GB"),)}, 1536),
        ({"databases": (database("16384"),)}, 128),
        ({"redis": (Redis(id="queue"), Redis(id="cache", number=1, memory="1G"))}, 1280),
        (
            {"services": (service("a", memory="1G", copies="all"), service("b", memory="2G", copies="all"))},
            3072,
        ),
        ({"services": (service("a", memory="1G"), service("b", memory="2G"))}, 2048),
        ({"services": (service("a", memory="1G", on=1, failover=False), service("b", memory="2G"))}, 3072),
        ({"services": (service("a", memory="1G", on=2, failover=False),)}, 0),
    ],
)
def test_a_node_needs_what_is_declared_for_it(changes: dict[str, Any], declared: int) -> None:
    assert sum(memory.needs(replace(adhoc(), **changes), 1).values()) == memory.SYSTEM + declared


def test_the_warning_names_every_part() -> None:
    cluster = replace(adhoc(), services=(service(memory="1G"),))
    assert memory.warning(cluster, 1, 1950) == ""
    assert memory.warning(cluster, 0, 1950) == (
        "node0 has 1950 MiB of memory, but may need 2174: 500 for the system and the cluster, 650 for the"
        " Puppet master, 1024 for web. Declare smaller sizes, or use a larger machine"
    )
