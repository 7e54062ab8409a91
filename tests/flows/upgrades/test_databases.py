"""What `up` and the commands do with the databases of earlier versions."""

from dataclasses import replace

import pytest

from fabfile.core.preview import Step
from fabfile.core.spec.database import Database
from fabfile.flows import up
from fabfile.flows.phase import steps_of
from fabfile.flows.postgresql import phase as databases
from fabfile.flows.upgrades import database_addresses
from fabfile.flows.upgrades.database_addresses import Placement
from fabfile.flows.upgrades.postgresql_agent import phase as postgresql_agent
from tests.builders import spec

from ..fakes import opened

DB = Database(id="db", address="198.18.0.100")
SPEC = replace(spec(), databases=(DB,))


@pytest.mark.parametrize(
    ("placement", "steps"),
    [
        (Placement(DB), []),
        (Placement(DB, is_sticky=True), [Step("db", "let its address leave a standby")]),
        (Placement(DB, scored=["node1"]), [Step("node1", "drop its permanent promotion score of db")]),
    ],
)
def test_each_wrong_placement_of_an_address_is_a_step(placement: Placement, steps: list[Step]) -> None:
    assert steps_of(database_addresses.plan(SPEC, [placement])) == steps


def test_an_unconverted_database_is_left_alone_with_a_warning() -> None:
    facts = postgresql_agent.Facts(left_alone=[DB])
    assert postgresql_agent.plan(SPEC, facts) == []
    [warning] = postgresql_agent.warnings(SPEC, facts)
    assert "fab postgresql.convert demo db" in warning


def test_a_database_is_converted_before_its_repair_and_its_address_corrected_afterwards() -> None:
    wanted = [postgresql_agent.PHASE, databases.PHASE, database_addresses.PHASE]
    assert [phase for phase in up.prepare(opened(spec())).phases if phase in wanted] == wanted
