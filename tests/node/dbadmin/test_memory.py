"""The memory settings fit the node."""

import pytest

from sirikata_node.dbadmin.memory import settings


@pytest.mark.parametrize(
    ("memory", "databases", "shared_buffers", "work_mem"),
    [(450, 1, 112, 4), (16384, 1, 4096, 20), (16384, 2, 2048, 10), (524288, 1, 131072, 64)],
)
def test_databases_share_a_quarter_for_buffers(
    memory: int, databases: int, shared_buffers: int, work_mem: int
) -> None:
    values = settings(memory, databases)
    assert (values["shared_buffers"], values["work_mem"]) == (shared_buffers, work_mem)
