"""Which access key a cluster file gets from the environment."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.backups.places import Access
from fabfile.core.report import Silent
from fabfile.core.spec.cluster import new_spec
from fabfile.flows.backups import access
from fabfile.flows.facts import places as facts
from fabfile.flows.replicas import places
from fabfile.flows.session import Session, unsaved
from tests.core.clusterfile.files import parsed

PLACE = "s3://bucket/shop"
NAMES = {"access-key": "BUCKET_ID", "secret-key": "BUCKET_SECRET"}
NAMED = {"backup": {"to": PLACE, **NAMES}}
NEW = {"BUCKET_ID": "new-id", "BUCKET_SECRET": "new-secret"}
STORED = ("stored-id", "stored-secret")


@pytest.fixture(autouse=True)
def key_of_another_program(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"):
        monkeypatch.setenv(name, "foreign")


def cluster(keys: dict[str, Any]) -> Session:
    """One that has applied a file with those keys."""
    session = unsaved(
        replace(new_spec("demo"), backup=parsed({"name": "demo", **keys}).spec.backup), Silent()
    )
    if keys:
        session.store.save_spec(session.spec)
        facts.save_access(session, PLACE, Access(key=STORED))
    return session


def read(session: Session, keys: dict[str, Any]) -> tuple[list[Any], list[str]]:
    """The key for each place, and the sentences of the problems."""
    file = parsed({"name": "demo", **keys})
    by_place, problems = access.read(session, file.spec, file.secrets)
    return [offered.key for offered in by_place.values()], [file.locate(problem)[1] for problem in problems]


@pytest.mark.parametrize(
    ("before", "keys", "variables", "key"),
    [
        ({}, NAMED, NEW, ("new-id", "new-secret")),
        ({"backup": PLACE}, NAMED, NEW, ("new-id", "new-secret")),
        (NAMED, NAMED, {}, STORED),
        (NAMED, {"backup": {"to": f"{PLACE}2", **NAMES}}, {}, STORED),
        ({}, {"backup": NAMES, "volumes": {"media": {"backup": PLACE}}}, NEW, ("new-id", "new-secret")),
    ],
)
def test_only_the_named_variables_count(
    monkeypatch: pytest.MonkeyPatch,
    before: dict[str, Any],
    keys: dict[str, Any],
    variables: dict[str, str],
    key: tuple[str, str],
) -> None:
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert read(cluster(before), keys) == ([key], [])


def test_only_a_new_repository_reads_the_variables_of_aws(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("AWS_SESSION_TOKEN")
    session = cluster({"backup": PLACE})
    assert read(session, {"backup": PLACE}) == ([STORED], [])
    assert read(session, {"backup": f"{PLACE}2"}) == ([("foreign", "foreign")], [])


def test_a_command_that_names_another_bucket_reads_them_too(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in NEW.items():
        monkeypatch.setenv(name, value)
    assert places.for_entry(cluster(NAMED), "s3://other", "db", "to").key == ("new-id", "new-secret")


@pytest.mark.parametrize(
    ("before", "keys", "variables", "sentences"),
    [
        ({"backup": PLACE}, NAMED, {}, ["access-key names a variable", "secret-key names a variable"]),
        (NAMED, NAMED, {"BUCKET_ID": "new-id"}, ["secret-key names a variable that is not set"]),
        ({}, NAMED, NEW | {"BUCKET_SECRET": "two\nlines"}, ["BUCKET_SECRET must be one line"]),
        ({}, {"backup": {"to": "/srv/backups", **NAMES}}, NEW, ["apply only to S3"]),
        ({}, NAMED | {"ec2": {"region": "us-east-1"}}, NEW, ["use their instance profile"]),
    ],
)
def test_names_that_cannot_be_used_are_refused(
    monkeypatch: pytest.MonkeyPatch,
    before: dict[str, Any],
    keys: dict[str, Any],
    variables: dict[str, str],
    sentences: list[str],
) -> None:
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    _, problems = read(cluster(before), keys)
    assert len(problems) == len(sentences)
    assert all(sentence in problem for sentence, problem in zip(sentences, problems, strict=True)), problems
