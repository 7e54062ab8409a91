"""Stand-ins for the work of Puppet, PostgreSQL and providers on a simulated cluster.

They save what the real flows save.  tests/campaign/test_random_files.py has the same story on real machines.
"""

import json
from dataclasses import replace

import pytest

from fabfile.core.services.resize import without
from fabfile.core.spec.database import Database
from fabfile.core.spec.relations import needed_by
from fabfile.core.spec.software import Software
from fabfile.flows.facts import postgresql
from fabfile.flows.membership import remove as nodes
from fabfile.flows.pacemaker import addresses
from fabfile.flows.postgresql import add, edits, remove
from fabfile.flows.releases import staging
from fabfile.flows.services import planning
from fabfile.flows.session import Session
from fabfile.flows.software import change, checks


class _Running:
    """The view of a database whose servers need no restart, and cannot be asked yet."""

    restart = ()
    state = "starting"


def _declare_database(session: Session, wanted: Database, _moment: object) -> add.Declared:
    known = session.spec.database(wanted.id)
    database = wanted if known else replace(addresses.chosen(session, [wanted])[0], version=17)
    passwords = dict.fromkeys(("replicator", *database.logins), "password")
    session.store.save_secret(postgresql.secret(database), json.dumps(passwords).encode())
    others = tuple(other for other in session.spec.databases if other != known)
    session.save_spec(replace(session.spec, databases=(*others, database)))
    return add.Declared(database=database, known=known, passwords={})


def _delete_database(session: Session, database: Database) -> None:
    assert not needed_by(database.id, session.spec.services)
    rest = tuple(other for other in session.spec.databases if other != database)
    session.save_spec(replace(session.spec, databases=rest))


def _apply_software(session: Session, wanted: Software) -> None:
    users = {need.name for need in wanted.needs if need.kind == "user"}
    needed = {service.user for service in session.spec.services if not service.user.startswith("service-")}
    assert needed <= {*users, "", "root", "nobody"}
    session.save_spec(replace(session.spec, software=wanted))


def _remove_node(session: Session, index: int) -> None:
    session.save_spec(without(session.spec, index))
    staging.publish_manifest(session)


def install(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(add, "declare", _declare_database)
    patch.setattr(add, "provide", lambda session, declared: _Running())
    patch.setattr(remove, "require_removable", lambda session, database, delete_data: None)
    patch.setattr(remove, "delete", _delete_database)
    patch.setattr(edits, "gather", lambda session: edits.Facts())
    patch.setattr(edits, "questions", lambda session, node: [])
    patch.setattr(postgresql, "view", lambda session, database: _Running())
    patch.setattr(planning, "require_suppliers", lambda session, services: None)
    patch.setattr(change, "apply", _apply_software)
    patch.setattr(checks, "require_installable", lambda session, packages: None)
    patch.setattr(checks, "require_unused", lambda session, gone: None)
    patch.setattr(nodes, "require_dispensable", lambda session, index: None)
    patch.setattr(nodes, "take_out", _remove_node)
