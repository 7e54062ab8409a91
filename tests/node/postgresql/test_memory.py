"""The memory settings fit the node."""

import pytest

from fabfile.node.postgresql.memory import settings


@pytest.mark.parametrize(
    ("memory", "databases", "shared_buffers", "work_mem"),
    [(450, 1, 32, 4), (2048, 1, 128, 4), (16384, 1, 3712, 18), (16384, 2, 1856, 9), (524288, 1, 130688, 64)],
)
def test_databases_share_a_quarter_of_what_the_other_programs_leave(
    memory: int, databases: int, shared_buffers: int, work_mem: int
) -> None:
    values = settings(memory, databases)
    assert (values["shared_buffers"], values["work_mem"]) == (shared_buffers, work_mem)
