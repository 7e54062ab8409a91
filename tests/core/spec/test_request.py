"""The options of `up`: each is applied to an existing cluster, or refused with the way to change it."""

from dataclasses import fields, replace
from typing import Any

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.spec.cluster import CLUSTER_OPTIONS, ClusterSpec, DurableState, Specification, new_spec
from fabfile.core.spec.request import new_request, request_of
from tests.builders import service, spec


def test_each_field_is_either_specification_or_state() -> None:
    parts = [field.name for field in (*fields(Specification), *fields(DurableState))]
    assert parts == [field.name for field in fields(ClusterSpec)]


def test_false_is_a_value_but_none_and_empty_text_are_not() -> None:
    assert new_spec("d", fencing=False).fencing is False
    assert new_spec("d", fencing=None, suite="", link="off", ec2=None) == new_spec("d")
    request = new_request("d", {"fencing": False, "size": 0, "suite": "", "provider": None})
    assert request.stated == {"fencing", "size"}
    assert request.wanted == new_spec("d", size=0, fencing=False)


def test_state_and_options_that_are_not_stated_stay() -> None:
    existing = spec(uid="1ab0", removed=(1,), suite="bookworm", link="own", services=(service(),))
    request = new_request("demo", {"size": 5, "link": "off"})
    assert request.apply_to(existing) == replace(existing, size=5, link="")


@pytest.mark.parametrize("key", CLUSTER_OPTIONS)
def test_no_option_is_ignored(key: str) -> None:
    option = CLUSTER_OPTIONS[key]
    existing = spec(provider=option.provider or "local")
    value = option.choices[-1] if option.choices else "other"
    if value == option.default:
        value = option.choices[0]
    request = new_request("demo", {key: value})
    if option.in_place:
        assert option.value_in(request.apply_to(existing)) == value
    else:
        with pytest.raises(UsageError, match=r"To change it, .*fab "):
            request.apply_to(existing)


@pytest.mark.parametrize(
    ("present", "stated", "error"),
    [
        ({"suite": "bookworm"}, {"suite": "trixie"}, r"run: fab cluster\.roll demo --release=trixie$"),
        ({}, {"suite": "bookworm"}, r"suite 'trixie', not 'bookworm'.* fab down demo cluster\.destroy demo"),
        ({}, {"fencing": False, "user": "op"}, r"(?s)user 'admin'.*fab fencing\.off demo"),
        ({}, {"ec2.ttl": "8h"}, "ttl applies to machines on EC2"),
    ],
)
def test_a_refusal_names_the_next_step(present: dict[str, Any], stated: dict[str, Any], error: str) -> None:
    with pytest.raises(UsageError, match=error):
        new_request("demo", stated).apply_to(spec(**present))


@pytest.mark.parametrize("key", ["uid", "removed", "colour"])
def test_only_options_can_be_requested(key: str) -> None:
    with pytest.raises(TypeError, match=key):
        new_request("demo", {key: "1"})


def test_options_may_be_given_as_typed_texts() -> None:
    texts = {"size": "4", "suite": "", "ttl": "8h", "link": "10.1.0.0/24"}
    existing = spec(provider="ec2", suite="bookworm")
    changed = request_of(new_spec("demo", size=4), texts).apply_to(existing)
    assert changed == replace(existing, size=4, link="10.1.0.0/24", ec2=replace(existing.ec2, ttl="8h"))
