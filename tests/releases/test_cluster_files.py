"""The cluster files of earlier releases mean the same today, and their schemas have lost no key."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import jsonschema
import pytest
import yaml

from fabfile.core.clusterfile.schema import schema

from .cluster_files import specification

FILES = Path(__file__).with_name("files")
RELEASES = sorted(path.stem for path in FILES.glob("*.jsonl"))
# A file without the key leaves the value of a running cluster alone, so only new clusters notice these.
NEW_DEFAULTS = {"92cf168": {"/profile is 'cloud', not 'lan'"}}
# The specification no longer spells these defaults out.
UNSET_NOW = ("/kill_mode is '', not 'control-group'", "/stop_timeout is None, not 20")


def files_of(release: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in (FILES / f"{release}.jsonl").read_text().splitlines()]


def schema_of(release: str) -> dict[str, Any]:
    return json.loads((FILES / f"{release}.schema.json").read_text())


def changes(then: Any, now: Any, path: str = "") -> Iterator[str]:
    """The fields of a specification that have another value now.  New fields are welcome."""
    if isinstance(then, dict) and isinstance(now, dict):
        for key, value in then.items():
            yield from changes(value, now.get(key), f"{path}/{key}")
    elif isinstance(then, list) and isinstance(now, list | tuple) and len(then) == len(now):
        for index, value in enumerate(then):
            yield from changes(value, now[index], f"{path}/{index}")
    elif then != now:
        yield f"{path} is {now!r}, not {then!r}"


def spellings(rules: Any, path: str = "") -> Iterator[str]:
    """Each key of a schema, with each type and each word that it takes."""
    if not isinstance(rules, dict):
        return
    types = rules.get("type", [])
    yield from (f"{path}: {name}" for name in ([types] if isinstance(types, str) else types))
    yield from (f"{path} = {word}" for word in rules.get("enum", []))
    if "const" in rules:
        yield f"{path} = {rules['const']}"

    for alternative in rules.get("anyOf", []):
        yield from spellings(alternative, path)
    for key, inner in rules.get("properties", {}).items():
        yield from spellings(inner, f"{path}/{key}")
    yield from spellings(rules.get("additionalProperties"), f"{path}/*")
    yield from spellings(rules.get("items"), f"{path}/[]")


@pytest.mark.parametrize("release", RELEASES)
def test_its_files_describe_the_same_clusters(release: str) -> None:
    files = files_of(release)
    assert files
    for file in files:
        changed = set(changes(file["specification"], specification(file["text"])))
        changed = {change for change in changed if not change.endswith(UNSET_NOW)}
        assert changed <= NEW_DEFAULTS.get(release, set()), file["text"]


@pytest.mark.parametrize("release", RELEASES)
def test_an_editor_accepts_its_files_as_before(release: str) -> None:
    then = jsonschema.Draft7Validator(schema_of(release))
    now = jsonschema.Draft7Validator(schema())
    documents = [yaml.safe_load(file["text"]) for file in files_of(release)]
    # PyYAML takes the key `on` for True, which no schema allows.
    valid = [document for document in documents if "True:" not in repr(document) and then.is_valid(document)]
    assert valid
    for document in valid:
        now.validate(document)


@pytest.mark.parametrize("release", RELEASES)
def test_the_schema_has_its_keys_with_their_types_and_words(release: str) -> None:
    assert sorted(set(spellings(schema_of(release))) - set(spellings(schema()))) == []


def test_a_changed_value_and_a_lost_key_are_named() -> None:
    then = {"size": 3, "services": [{"id": "web", "port": 80}]}
    now = {"size": 3, "new": True, "services": ({"id": "web", "port": 81},)}
    assert list(changes(then, now)) == ["/services/0/port is 81, not 80"]

    today = schema()
    del today["properties"]["services"]["additionalProperties"]["properties"]["domain"]
    assert "/services/*/domain: string" in set(spellings(schema_of("1d44d6f5"))) - set(spellings(today))
