"""The lifetime of a cluster on EC2: its machines terminate themselves at the time in one of their tags."""

import re
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING

from ..spec.cluster import ClusterSpec
from ..spec.ec2 import NEVER, TTL
from ..templates import program, script
from .tags import TAG_ENDS, tags_of

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import InstanceTypeDef

# The machines compare the times as text; `never` sorts after all of them.
_FORM = "%Y-%m-%dT%H:%MZ"
_UNITS = {"m": "minutes", "h": "hours", "d": "days"}


def ending(ttl: str, now: datetime) -> str:
    """The tag's value for machines that expire after that time: UTC in whole minutes, or `never`."""
    if ttl == NEVER:
        return NEVER
    found = re.fullmatch(TTL, ttl)
    if not found:
        raise ValueError(f"not a lifetime: {ttl!r}")
    # Rounded up, so that no machine exists for less.
    end = now.astimezone(UTC) + timedelta(**{_UNITS[found[2]]: int(found[1])}, seconds=59)
    return end.strftime(_FORM)


def ending_of(instances: Iterable[InstanceTypeDef]) -> str:
    """The earliest expiry time in the tags of instances; empty if none has one."""
    return min(filter(None, (tags_of(each).get(TAG_ENDS) for each in instances)), default="")


def is_over(end: str, now: datetime) -> bool:
    """Whether a tag's value is a time in the past."""
    return bool(end) and end != NEVER and now.astimezone(UTC).strftime(_FORM) >= end


def left(end: str, now: datetime) -> timedelta | None:
    """The time until then, negative afterwards; None if the machines never expire."""
    try:
        return datetime.strptime(end, _FORM).replace(tzinfo=UTC) - now
    except ValueError:
        return None


def lifetime_files(spec: ClusterSpec) -> Mapping[str, str]:
    """The user-data for a cluster with a lifetime: a program, and its timer, which runs each minute."""
    if not spec.ec2.ttl:
        return {}
    return {
        "lifetime": program("cloud-init/lifetime.py"),
        "keep-lifetime": script("cloud-init/keep-lifetime.sh"),
    }
