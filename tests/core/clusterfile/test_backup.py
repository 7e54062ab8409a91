"""The key `backup` at the top of a cluster file."""

from dataclasses import replace
from typing import Any

import pytest
import yaml

from fabfile.core.clusterfile.edits import edits
from fabfile.core.clusterfile.write import write
from fabfile.core.ec2 import account
from fabfile.core.errors import UsageError
from fabfile.core.spec.backup import Backup, Restore

from .files import parsed

FILE = {
    "name": "demo",
    "backup": {"to": "/srv/all", "key": "BACKUP_KEY"},
    "volumes": {"media": {}, "own": {"backup": "/srv/own"}},
    "services": {"db": {"postgresql": {}}},
}


def test_it_covers_the_entries_without_a_place_of_their_own() -> None:
    spec = parsed(FILE).spec
    assert [entry.backup for entry in (*spec.databases, *spec.volumes)] == [
        "/srv/all",
        "/srv/all",
        "/srv/own",
    ]


def test_an_export_names_the_place_once() -> None:
    text = write(parsed(FILE).spec)
    assert text.count("/srv/all") == 1
    assert parsed(yaml.safe_load(text)).spec == parsed(FILE).spec


def test_an_export_keeps_the_variables_of_the_access_key() -> None:
    spec = parsed(FILE | {"backup": {"to": "s3://bucket", "access-key": "ID", "secret-key": "SECRET"}}).spec
    assert parsed(yaml.safe_load(write(spec))).spec.backup == spec.backup


def test_a_text_is_the_place() -> None:
    assert parsed({"name": "demo", "backup": "/srv/all/"}).spec.backup == Backup(to="/srv/all")


@pytest.mark.parametrize(
    ("value", "sentence"),
    [
        ({"key": "BACKUP_KEY"}, "it needs a repository"),
        ({"keep": "30d"}, "it needs a repository"),
        ({"to": "/srv/all", "every": "5h"}, "every must be one of 1h, 2h"),
        ({"to": "/srv/all", "keep": "4 moons"}, "keep must be a number of days, such as 30d, got '4 moons'"),
        ({"to": "bucket"}, "to must be the path of a folder"),
        ({"to": "/srv/all", "key": "the key itself"}, "key must be the name of a secret"),
        ({"to": "/srv/all", "ca": "S3_CA"}, "applies only to S3"),
        ({"to": "s3://bucket", "access-key": "BUCKET_ID"}, "name both access-key and secret-key"),
        (
            {"to": "s3://bucket", "access-key": "BUCKET_ID", "secret-key": "the key itself"},
            "secret-key must be the name of a variable",
        ),
        ({"to": "/srv/all", "keys": "BACKUP_KEY"}, "Did you mean 'key'"),
    ],
)
def test_a_mistake_is_named_once_and_shows_no_key(value: Any, sentence: str) -> None:
    with pytest.raises(UsageError) as refusal:
        parsed(FILE | {"backup": value})
    [problem] = refusal.value.problems
    assert sentence in problem
    assert "itself" not in problem


def test_a_copy_gets_no_backups_at_a_place_that_it_only_reads() -> None:
    file = parsed(FILE)
    existing = replace(file.spec, databases=(), restore=Restore(read_only=("/srv/all",)))
    assert edits(existing, file).final.databases[0].backup == ""


def test_on_ec2_the_backups_of_secrets_alone_need_a_profile() -> None:
    file = parsed({"name": "demo", "ec2": {"region": "us-east-1"}, "backup": "s3://bucket/shop"})
    final = edits(replace(file.spec, backup=Backup()), file).final
    assert final.ec2.instance_profile == account.own_name(final)
