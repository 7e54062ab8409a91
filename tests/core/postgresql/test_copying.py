"""Whose a copy is, which services stop for it, and whether it fits."""

import pytest

from fabfile.core.postgresql import copying
from fabfile.core.postgresql.copying import Content, Place
from fabfile.core.spec.database import Database
from fabfile.core.spec.service import Service

GIB = 1 << 30
MAIN = Database(id="main", address="none", databases=("shop", "trial"))
STAGING = Database(id="staging-db", address="none", port=5500, databases=("db",))
SHOP = Place(MAIN, "shop")
EXISTING = {"shop": Content(owner="shop", size=1), "Reports": Content(owner="analyst", size=1)}


@pytest.mark.parametrize(
    ("destination", "owner", "clients"),
    [
        (Place(MAIN, "earlier"), "shop", []),
        (Place(MAIN, "trial"), "trial", ["trial"]),
        (Place(MAIN, "Reports"), "analyst", []),
        (Place(STAGING, "db"), "db", ["container", "staging", "worker"]),
    ],
)
def test_a_copy_belongs_to_its_users_and_stops_only_them(
    destination: Place, owner: str, clients: list[str]
) -> None:
    services = (
        Service(id="web", command="x", database="main"),
        Service(id="report", command="x", after=("main",)),
        Service(id="trial", command="x", database="main/trial"),
        Service(id="staging", command="x", database="staging-db"),
        Service(id="worker", command="x", extends="staging"),
        Service(id="container", command="x", depends_on=("staging-db",)),
    )
    assert copying.owner(SHOP, destination, EXISTING) == owner
    assert copying.clients(services, SHOP, destination) == clients


def test_neither_end_is_guessed_and_the_original_is_never_the_destination() -> None:
    assert copying.place(STAGING, "") == Place(STAGING, "db")
    unnamed = copying.place(MAIN, "")
    assert [problem.field for problem in copying.name_problems(unnamed, unnamed)] == ["", "into"]
    [problem] = copying.name_problems(SHOP, SHOP)
    assert "main/shop itself" in problem.text


@pytest.mark.parametrize(
    ("name", "is_accepted"),
    [
        ("earlier", True),
        ("Reports", True),
        ("Other", False),
        ("postgres", False),
        ("template1", False),
        ("sirikata_unfinished_copy", False),
        ("x" * 64, False),
    ],
)
def test_the_names_of_a_copy(name: str, is_accepted: bool) -> None:
    existing = {**EXISTING, "postgres": Content(owner="postgres", size=1)}
    assert (copying.new_name_problems(Place(MAIN, name), existing) == []) == is_accepted


def test_only_the_primary_needs_room_for_the_scratch_server() -> None:
    free = {"node0": 5 * GIB, "node1": 3 * GIB, "node2": 2 * GIB}
    problems = copying.room_problems(free, "node0", copy=2 * GIB, scratch=3 * GIB)
    assert [(problem.subject, problem.text.split()[3]) for problem in problems] == [
        ("node0", "6144"),
        ("node2", "3072"),
    ]
