"""The differences between a cluster's present and wanted services."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from typing import Any

from ...node.shared import words
from ..pacemaker import cib
from ..preview import Step
from ..spec import copies, placeholders
from ..spec.agents import agent_of, visible
from ..spec.service import Service, Variables, stop_seconds
from ..spec.service_options import FIELDS, OPTIONS, WORDS
from .file import plain

# Not parameters of the resource: Pacemaker applies a change without a restart.
_OUTSIDE = {name for name, field in OPTIONS.items() if not field.parameter}
_OUTSIDE.add("error_page_version")
_VARIABLES = {name: field.word for name, field in FIELDS.items() if field.type == Variables}
_VARIABLES["config_versions"] = "the text of"
_COMMANDS = {name for name, field in OPTIONS.items() if field.split}


@dataclass(frozen=True, kw_only=True)
class Changed:
    """A changed service; `halted`: a command has stopped it, so it is started again."""

    before: Service
    after: Service
    halted: bool = False

    @property
    def restarts(self) -> bool:
        """Whether the change restarts its process."""
        if not _OUTSIDE.issuperset(differing(self.before, self.after)):
            return True
        if copies.resource(self.before) != copies.resource(self.after):
            return True
        return any(cib.is_rewritten(getattr(self.merged, field)) for field in _COMMANDS)

    @property
    def may_move(self) -> bool:
        """Whether the change may forbid its present node.  A new preference moves nothing."""
        before = self.before
        after = self.after
        is_restricted = not after.failover or isinstance(after.on, str)
        if is_restricted and (before.on, before.failover) != (after.on, after.failover):
            return True
        return not (
            set(after.beside) <= set(before.beside) and set(after.apart_from) <= set(before.apart_from)
        )

    def step(self) -> Step:
        """The change as a step of a plan."""
        details = tuple(self.lines())
        if self.restarts:
            return Step(self.after.id, "change and restart", details, effect="restart")
        if self.may_move:
            return Step(self.after.id, "change, and move it if its node no longer fits", details, "restart")
        return Step(self.after.id, "change", details)

    def lines(self) -> list[str]:
        found = ["stopped by a command -> running"] if self.halted else []
        for field in differing(self.before, self.after):
            old, new = getattr(self.before, field), getattr(self.after, field)
            if field in _VARIABLES:
                # The values may be secrets, and the output may end up in logs.
                old, new = dict(old), dict(new)
                deeds = {(True, True): "another value", (False, True): "added", (True, False): "removed"}
                names = [name for name in {**old, **new} if old.get(name) != new.get(name)]
                found += [f"{_VARIABLES[field]} {name}: {deeds[name in old, name in new]}" for name in names]
            elif field == "secrets_version":
                found.append("secrets: other values")
            elif field == "error_page_version":
                if old and new:
                    found.append("error-page: another text")
            elif field in ("port", "auto_port"):
                found.append(f"port: {_port(self.before)} -> {_port(self.after)}")
            elif field == "stop_timeout":
                found.append(f"stop-timeout: {stop_seconds(self.before)} -> {stop_seconds(self.after)}")
            else:
                word = WORDS.get(field, field)
                found.append(f"{word}: {_shown(word, old)} -> {_shown(word, new)}")
        return list(dict.fromkeys(found)) + _placeholder_lines(self.after, differing(self.before, self.after))

    @property
    def merged(self) -> Service:
        """The wanted service, with the cluster's spelling of unchanged values."""
        return replace(
            self.before, **{field: getattr(self.after, field) for field in differing(self.before, self.after)}
        )


@dataclass(frozen=True, kw_only=True)
class Plan:
    """The planned changes; `wanted` are all services that the cluster then has by its specification.

    `others`: the steps for databases and secrets, and for services whose options stay as they are.
    """

    wanted: tuple[Service, ...]
    added: tuple[Service, ...] = ()
    changed: tuple[Changed, ...] = ()
    removed: tuple[Service, ...] = ()
    others: tuple[Step, ...] = ()

    @property
    def empty(self) -> bool:
        return not (self.added or self.changed or self.removed or self.others)

    @property
    def touched(self) -> tuple[Service, ...]:
        """The new configuration of all added and changed services."""
        return (*self.added, *(change.merged for change in self.changed))

    def lines(self) -> list[str]:
        found = [f"~ {step.subject}: {step.action}" for step in self.others]
        for service in self.added:
            found += [f"+ {service.id}", *(f"    {line}" for line in described(service))]
        for change in self.changed:
            found.append(f"~ {change.after.id}" + (", with a restart" if change.restarts else ""))
            found += [f"    {line}" for line in change.lines()]
        return found + [
            f"- {service.id}: {service.image or visible(service.command)}" for service in self.removed
        ]

    def steps(self) -> list[Step]:
        steps = list(self.others)
        steps += [Step(service.id, "add", tuple(described(service))) for service in self.added]
        steps += [change.step() for change in self.changed]
        for service in self.removed:
            steps.append(
                Step(
                    service.id,
                    f"stop and remove: {service.image or visible(service.command)}",
                    effect="delete",
                )
            )
        return steps


def described(service: Service) -> list[str]:
    """The options of a service as text: a line for each option that is set."""
    options = plain(service)
    if service.auto_port:
        options["port"] = _port(service)
    lines = [f"{word}: {_shown(word, value)}" for word, value in options.items()]
    return lines + _placeholder_lines(service, _COMMANDS)


def _port(service: Service) -> str:
    return f"auto (PORT is {service.port})" if service.auto_port else str(service.port)


def _placeholder_lines(service: Service, changed: Collection[str]) -> list[str]:
    """A line for each word that the node replaces in the command lines among those fields."""
    if service.literal or agent_of(service.command):
        return []
    used = placeholders.used("\n".join(getattr(service, field) for field in _COMMANDS.intersection(changed)))
    return [f"{word} becomes {placeholders.MEANINGS[word]}" for word in sorted(used)]


def plan(
    wanted: Sequence[Service],
    present: Mapping[str, Service],
    known: Sequence[Service],
    *,
    halted: Collection[str] = (),
    keep_others: bool = False,
) -> Plan:
    """The changes that lead to `wanted`.

    `present` are the services in the cluster's configuration, `known` those that the specification holds,
    `halted` the ids of those that a command has stopped.  Known services that are not wanted are removed,
    unless `keep_others`; unknown services of the cluster are kept, unless they are wanted.
    """
    ids = {service.id for service in wanted}
    others = tuple(service for service in known if service.id not in ids)
    changes = [
        Changed(before=present[service.id], after=service, halted=service.id in halted)
        for service in wanted
        if service.id in present
    ]
    return Plan(
        wanted=(*others, *wanted) if keep_others else tuple(wanted),
        added=tuple(service for service in wanted if service.id not in present),
        changed=tuple(
            change for change in changes if change.halted or differing(change.before, change.after)
        ),
        removed=() if keep_others else tuple(present.get(service.id, service) for service in others),
    )


def differing(before: Service, after: Service) -> list[str]:
    """The fields in which two services differ, regardless of their spelling."""
    return [
        field.name for field in fields(Service) if _meaning(before, field.name) != _meaning(after, field.name)
    ]


def _meaning(service: Service, field: str) -> Any:
    value = getattr(service, field)
    if field in _COMMANDS:
        try:
            # The order of an agent's parameters means nothing.
            return frozenset(words.split(value)) if agent_of(value) else words.split(value)
        except ValueError:
            return value
    if field in _VARIABLES:
        return dict(value)
    if field == "stop_timeout":
        return stop_seconds(service)
    if field == "user" and not service.image:
        return value or "root"
    return frozenset(value) if isinstance(value, tuple) else value


def _shown(word: str, value: Any) -> str:
    if word == "command":
        return visible(value)
    if word in _VARIABLES.values():
        return ", ".join(value)
    if word == "on":
        return "any" if value is None else str(value)
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, (list, tuple)):
        return ", ".join(value) or "(unset)"
    return str(value) if value != "" else "(unset)"
