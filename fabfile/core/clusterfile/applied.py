"""What commands have changed since a file was last applied, and which of that the file would take back."""

import hashlib
import json
from collections.abc import Collection, Mapping
from dataclasses import MISSING, asdict, fields
from typing import Any

from ..preview import Step
from ..spec.capabilities import node_type
from ..spec.cluster import CLUSTER_OPTIONS, ClusterSpec
from ..spec.database import Database
from ..spec.images import is_path
from ..spec.node import node_name
from ..spec.service import Service
from ..spec.service_options import WORDS
from .keys import word

# The checksum of each value of a cluster, by its subject and its key.
Values = dict[str, dict[str, str]]

# Paths of an operator's computer, and what follows from other values.
_IGNORED = ("id", "source", "configs", "secrets_version", "peers", "version", "restored")


def values(spec: ClusterSpec, secrets: Mapping[str, str]) -> Values:
    """All that both a file and a command can set.  Defaults are left out, so that new keys change nothing."""
    plain: list[tuple[str, str, Any]] = [(spec.name, "heartbeat", spec.heartbeat)]
    for option in CLUSTER_OPTIONS.values():
        if option.key != "ec2.pem" and option.value_in(spec) != option.default:
            plain.append((spec.name, word(option.name), repr(option.value_in(spec))))
    plain += [(node_name(index), "type", node_type(spec, index)) for index in spec.indexes]
    plain += [(operator.name, "key", operator.key) for operator in spec.operators]
    plain += [(alert.id, "receiver", asdict(alert)) for alert in spec.alerts]
    plain += [(name, "value", value) for name, value in secrets.items()]

    software = spec.software
    plain += [(need.name, f"{need.kind} {need.type}".strip(), True) for need in spec.own_needs]
    plain += [(kept.path, f"file {kept.type}".strip(), asdict(kept)["entries"]) for kept in software.files]
    plain.append((spec.name, "puppet-code", software.code_sha256))

    owners: list[Service | Database] = [*spec.services, *spec.databases]
    for owner in owners:
        for member in fields(owner):
            value = getattr(owner, member.name)
            if member.name == "image" and is_path(value):
                continue
            if member.name not in _IGNORED and (member.default is MISSING or value != member.default):
                key = WORDS.get(member.name, member.name)
                plain.append((owner.id, key, sorted(value) if isinstance(value, tuple) else value))

    checksums: Values = {}
    for subject, key, value in plain:
        checksums.setdefault(subject, {})[key] = hashlib.sha256(json.dumps(value).encode()).hexdigest()
    return checksums


def after_file(applied: Values, saved: Values, spec: ClusterSpec, owners: Collection[str]) -> Values:
    """The saved values of those owners, and the others as their own files have last applied them.

    `spec` has the owners during the change, so also those of the entries that the file has removed.
    """

    def is_stated(subject: str) -> bool:
        application, dot, _ = subject.partition(".")
        is_its_secret = dot and spec.application(application)
        return (application if is_its_secret else spec.owner(subject)) in owners

    others = {subject: keys for subject, keys in applied.items() if not is_stated(subject)}
    return others | {subject: keys for subject, keys in saved.items() if is_stated(subject)}


def undone(applied: Values, saved: Values, wanted: Values) -> list[Step]:
    """A step for each subject with a value that a command has changed, and that the file still has as before.

    What the file lacks altogether is a deletion, which has a step of its own.
    """
    steps = []
    for subject, keys in wanted.items():
        before = applied.get(subject, {})
        now = saved.get(subject, {})
        changed = [key for key in keys | now if keys.get(key) == before.get(key) != now.get(key)]
        if changed:
            action = "undo what a command has changed since the file was last applied"
            details = tuple(changed) if now else ("it was removed",)
            steps.append(Step(subject, action, details, consent="yes"))
    return steps
