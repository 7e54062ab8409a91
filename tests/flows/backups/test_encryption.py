"""A new bucket gets backups that are not encrypted only if the file says so."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.backups.places import Access
from fabfile.core.errors import UsageError
from fabfile.core.report import Silent
from fabfile.core.spec.backup import Backup, RestoreRequest
from fabfile.core.spec.cluster import new_spec
from fabfile.core.spec.database import Database
from fabfile.flows.backups import access
from fabfile.flows.clusterfile import wanted
from fabfile.flows.facts import places as facts
from fabfile.flows.postgresql import backups
from fabfile.flows.session import Session, unsaved
from tests.core.clusterfile.files import parsed

PLACE = "s3://bucket/shop"
ENCRYPTED = {"backup": {"to": PLACE, "key": "BACKUP_KEY"}}
OWN_PLACE = "s3://other/media"
OWN = {"volumes": {"media": {"backup": OWN_PLACE}}}
KEY = "long-enough-for-a-key"


@pytest.fixture(autouse=True)
def variables(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("AWS_SESSION_TOKEN", raising=False)
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "BACKUP_KEY"):
        monkeypatch.setenv(name, KEY)


def accepted(keys: dict[str, Any], saved_place: str = "", restore: RestoreRequest | None = None) -> Backup:
    session = unsaved(replace(new_spec("demo"), backup=Backup(to=saved_place)), Silent())
    final = wanted.read_wanted(session, parsed({"name": "demo", "outbound": True, **keys}), restore).final
    assert final
    return final.backup


@pytest.mark.parametrize(
    ("keys", "sentence"),
    [
        ({"backup": PLACE}, "Add 'key: BACKUP_KEY', or write 'key: none'"),
        (OWN, "no key encrypts its own repository s3://other/media.*'key: none'"),
    ],
)
def test_a_new_bucket_without_a_key_is_refused(keys: dict[str, Any], sentence: str) -> None:
    with pytest.raises(UsageError, match=sentence):
        accepted(keys)


def test_a_file_may_decline_the_key() -> None:
    assert accepted({"backup": {"to": PLACE, "key": "none"}}) == Backup(to=PLACE)
    assert accepted(OWN | {"backup": {"key": "none"}}) == Backup()


def test_a_bucket_with_backups_stays_usable_without_a_key() -> None:
    assert accepted({"backup": PLACE}, saved_place=PLACE) == Backup(to=PLACE)
    assert accepted({"backup": PLACE}, restore=RestoreRequest()) == Backup(to=PLACE)


def cluster(keys: dict[str, Any], passphrases: dict[str, str]) -> Session:
    """One that has applied a file with those keys, and has those keys for its places."""
    spec = parsed({"name": "demo", **keys}).spec
    session = unsaved(replace(new_spec("demo"), backup=spec.backup, volumes=spec.volumes), Silent())
    session.store.save_spec(session.spec)
    for place, passphrase in passphrases.items():
        facts.save_access(session, place, Access(key=("id", "secret"), passphrase=passphrase))
    return session


@pytest.mark.parametrize(
    ("before", "stored", "passphrase"),
    [
        ({}, {}, KEY),
        (ENCRYPTED, {PLACE: KEY}, KEY),
        (ENCRYPTED | OWN, {PLACE: KEY, OWN_PLACE: KEY}, KEY),
        (ENCRYPTED | OWN, {PLACE: KEY, OWN_PLACE: ""}, ""),
    ],
)
def test_the_own_bucket_of_an_entry_gets_the_key_unless_it_has_backups_without_it(
    before: dict[str, Any], stored: dict[str, str], passphrase: str
) -> None:
    by_place, problems = access.read(
        cluster(before, stored), parsed({"name": "demo"} | ENCRYPTED | OWN).spec, {}
    )
    assert (by_place[OWN_PLACE].passphrase, problems) == (passphrase, [])


def test_a_new_key_needs_a_new_folder_for_each_encrypted_repository() -> None:
    session = cluster(ENCRYPTED | OWN, {PLACE: "the former key", OWN_PLACE: "the former key"})
    file = parsed({"name": "demo", "backup": {"to": f"{PLACE}2", "key": "BACKUP_KEY"}, **OWN})
    _, [problem] = access.read(session, file.spec, {})
    assert f"{OWN_PLACE} are encrypted with another key" in problem.text


def test_a_command_needs_the_key_of_the_cluster_or_a_flag_for_a_new_bucket() -> None:
    database = Database(id="db", address="", backup=OWN_PLACE)
    without_key = cluster({}, {})
    with pytest.raises(UsageError, match="anybody who can read"):
        backups.require_encryption(without_key, database, unencrypted=False)
    backups.require_encryption(without_key, database, unencrypted=True)

    with_key = cluster(ENCRYPTED, {PLACE: KEY})
    backups.require_encryption(with_key, database, unencrypted=False)
    with pytest.raises(UsageError, match="are encrypted with the cluster's key"):
        backups.require_encryption(with_key, database, unencrypted=True)
