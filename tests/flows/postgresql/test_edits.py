"""What a file and a command plan for a database."""

from dataclasses import replace

from fabfile.core.clusterfile.wanted import Wanted
from fabfile.core.preview import Step
from fabfile.core.spec.database import Database
from fabfile.flows.phase import steps_of
from fabfile.flows.postgresql import edits
from tests.builders import spec

DB = Database(id="db", address="198.18.0.100", databases=("shop",))


def ignore(*_: object) -> None:
    pass


def test_a_file_and_a_command_name_the_databases_and_the_logins_of_a_new_server() -> None:
    entry = replace(DB, container_logins=(("clerk", "CLERK_PASSWORD"),))
    expected = [Step("db", "add this PostgreSQL server", ("databases: shop", "container logins: clerk"))]

    assert steps_of(edits.plan(spec(), edits.Facts(), entries=[entry], added=ignore)) == expected
    assert steps_of(edits.of_command(Wanted(databases=[entry]), ignore).plan(spec(), None)) == expected


def test_only_a_repeated_command_runs_without_a_step() -> None:
    saved = spec(databases=(DB,))
    assert edits.plan(saved, edits.Facts(), entries=[DB], added=ignore) == []

    [operation] = edits.of_command(Wanted(databases=[DB]), ignore).plan(saved, None)
    assert (operation.steps, operation.is_due) == ([], True)
