"""pgBackRest's configuration, and what it says of backups."""

import json

import pytest

from fabfile.core.backups.places import Access
from fabfile.core.errors import ClusterError
from fabfile.core.postgresql.repository import Repository, configuration, question
from fabfile.core.result import Result
from fabfile.core.spec.database import Database


def lines(backup: str, key: tuple[str, str] | None = None) -> set[str]:
    database = Database(id="db", address="198.18.0.100", version=17, backup=backup)
    return {
        line
        for line in configuration(database, Access(key=key), "demo-0000").splitlines()
        if line.startswith("repo1-")
    }


def test_a_folder_has_a_folder_for_each_database() -> None:
    assert lines("/srv/backups") == {"repo1-path=/srv/backups/db", "repo1-bundle=y", "repo1-retention-full=4"}


def test_a_bucket_is_asked_with_the_role_of_the_instance_or_a_key() -> None:
    found = lines("s3://shop/pg?region=eu-west-1")
    assert {"repo1-path=/pg/db", "repo1-s3-bucket=shop", "repo1-s3-key-type=auto"} <= found
    assert "repo1-s3-endpoint=s3.eu-west-1.amazonaws.com" in found
    found = lines("s3://shop?endpoint=minio.example:9000", ("id", "secret"))
    assert {"repo1-s3-endpoint=minio.example:9000", "repo1-s3-key=id", "repo1-s3-key-secret=secret"} <= found
    assert {"repo1-path=/db", "repo1-s3-uri-style=path"} <= found


def test_only_complete_backups_count() -> None:
    backup = {
        "label": "20261224-010027F",
        "timestamp": {"stop": 1798074027},
        "type": "full",
        "info": {"size": 31026093, "repository": {"delta": 3701830}},
        "archive": {"stop": "000000030000000000000007"},
        "lsn": {"start": "1/7000028", "stop": "1/7000120"},
        "error": False,
    }
    said = [{"db": [{"system-id": 77, "version": "17"}], "backup": [backup, {**backup, "error": True}]}]
    found = question("").read(Result(0, json.dumps(said), ""))
    assert (found.system, found.version, len(found.backups)) == ("77", 17, 1)
    assert (found.backups[0].time, found.backups[0].timeline) == ("2026-12-24 01:00:27+00:00", 3)
    assert found.backups[0].end == 0x107000120


def test_an_empty_repository_has_nothing_and_nonsense_is_an_error() -> None:
    assert question("").read(Result(0, '[{"db": [], "backup": []}]', "")) == Repository()
    with pytest.raises(ClusterError, match="cannot be read"):
        question("").read(Result(0, "oops", ""))
