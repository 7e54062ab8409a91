"""A cluster that Puppet has never provisioned gets its packages once, and before the first Puppet run."""

import subprocess
from dataclasses import replace

import pytest

from fabfile.core import preinstall
from fabfile.core.clusterfile.wanted import Wanted
from fabfile.core.result import Result
from fabfile.core.spec.database import Database
from fabfile.core.spec.service import Service
from fabfile.core.spec.software import Need, Software
from fabfile.flows.phase import steps_of
from fabfile.flows.postgresql.edits import can_precede_puppet
from fabfile.flows.session import Session
from fabfile.flows.software.phase import before_puppet
from tests.builders import node, spec

from .fakes import opened
from .scripted import scripted

WANTED = Software(needs=(Need("package", "jq"), Need("user", "app"), Need("class", "mine")))
WEB = Service("web", "/bin/true")


def actions(session: Session) -> list[str]:
    return [step.action for step in steps_of(before_puppet(WANTED).operations(session))]


def test_packages_and_users_come_first_and_classes_wait() -> None:
    assert actions(opened(spec())) == ["add the package jq", "add the user app"]


def test_a_package_that_has_failed_the_first_run_goes_before_the_next() -> None:
    failed = spec(software=Software(needs=(Need("package", "broken"),)))
    assert "remove the package broken" in actions(opened(failed))


def test_the_software_of_a_cluster_in_use_is_saved_only_after_it_has_worked() -> None:
    provisioned = opened(spec())
    provisioned.store.update_state(certified=("node0",))
    assert actions(provisioned) == []
    assert actions(opened(spec(services=(WEB,)))) == []


def test_a_bare_cluster_needs_no_layer_of_packages() -> None:
    assert preinstall.installation(spec(services=(WEB,))) == ""


def test_clusters_with_the_same_packages_share_a_layer() -> None:
    one = spec(software=WANTED, databases=(Database(id="db", address="auto"),))
    other = replace(one, name="other", databases=(Database(id="shop", address="auto", port=5433),))
    assert preinstall.installation(one) == preinstall.installation(other)
    assert (
        subprocess.run(["sh", "-n"], input=preinstall.installation(one), text=True, check=False).returncode
        == 0
    )


@pytest.mark.parametrize(("address", "proxied"), [("auto", "''"), ("none", "yes")])
def test_only_a_database_without_an_address_brings_the_proxy(address: str, proxied: str) -> None:
    cluster = spec(databases=(Database(id="db", address=address),))
    assert f"proxied={proxied}\n" in preinstall.installation(cluster)


PACKAGES = Software(needs=(Need("package", "jq"),))
DATABASE = Database(id="db", address="auto")
INSTALLED = Result(0, "installed " * 4, "")


@pytest.mark.parametrize(
    ("software", "database", "packages", "is_early"),
    [
        (PACKAGES, DATABASE, INSTALLED, True),
        (PACKAGES, DATABASE, Result(1, "installed " * 3, "no packages found matching jq"), False),
        (PACKAGES, DATABASE, Result(0, "installed " * 3 + "not-installed", ""), False),
        (PACKAGES, replace(DATABASE, address="none"), INSTALLED, False),
        (replace(PACKAGES, code="puppet"), DATABASE, INSTALLED, False),
    ],
)
def test_a_database_precedes_puppet_only_if_it_needs_nothing_from_it(
    software: Software, database: Database, packages: Result, is_early: bool
) -> None:
    session, _ = scripted(spec(software=PACKAGES), [node(0)], {"dpkg-query": packages})
    assert can_precede_puppet(session, Wanted(software=software, databases=[database])) == is_early
