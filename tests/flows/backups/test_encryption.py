"""A new bucket gets backups that are not encrypted only if the file says so."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.report import Silent
from fabfile.core.spec.backup import Backup, RestoreRequest
from fabfile.core.spec.cluster import new_spec
from fabfile.flows.clusterfile import wanted
from fabfile.flows.session import unsaved
from tests.core.clusterfile.files import parsed

PLACE = "s3://bucket/shop"
ENCRYPTED = {"backup": {"to": PLACE, "key": "BACKUP_KEY"}}
OWN = {"volumes": {"media": {"backup": "s3://other/media"}}}


@pytest.fixture(autouse=True)
def variables(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("AWS_SESSION_TOKEN", raising=False)
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "BACKUP_KEY"):
        monkeypatch.setenv(name, "long-enough-for-a-key")


def accepted(keys: dict[str, Any], saved_place: str = "", restore: RestoreRequest | None = None) -> Backup:
    session = unsaved(replace(new_spec("demo"), backup=Backup(to=saved_place)), Silent())
    final = wanted.read(session, parsed({"name": "demo", "outbound": True, **keys}), restore).final
    assert final
    return final.backup


@pytest.mark.parametrize(
    ("keys", "sentence"),
    [
        ({"backup": PLACE}, "Add 'key: BACKUP_KEY', or write 'key: none'"),
        (OWN, "no key encrypts its own repository s3://other/media.*'key: none'"),
        (OWN | ENCRYPTED, f"Leave it out, so that its backups go to {PLACE}"),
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
