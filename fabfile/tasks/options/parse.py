"""Typed options as values; problems are collected, so that all are shown at once."""

import os
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from datetime import datetime
from typing import Any

from ...core.errors import ClusterError, Problem, UsageError, as_problems, named, shown
from ...core.pacemaker.rolling import KINDS as KINDS
from ...core.pacemaker.rolling import Work as Work
from ...core.pacemaker.rolling import chosen as chosen
from ...core.services.typed import service as typed_service
from ...core.spec import amounts
from ...core.spec.cluster import is_stated, require_valid
from ...core.spec.request import Request, new_request
from ...core.spec.service import Service
from ...core.spec.service_options import OPTIONS
from . import flags
from .help import parameter, untyped
lazy from ...library import Cluster


class Typed:
    """The options of one command; `problems` collects the invalid ones."""

    def __init__(self) -> None:
        self.problems: list[Problem] = []

    def problem(self, field: str, text: str) -> None:
        """Add a sentence about an option; it follows the option's name."""
        self.problems.append(Problem("", field, f"{named(field)} {text}"))

    def number(self, text: str, field: str, *, least: int | None = None, instead: int = 0) -> int:
        """An integer; `instead` if the text is not one."""
        return self.value(lambda: number(text, field, least=least), instead=instead)

    def value[T](self, make: Callable[[], T], *, instead: T) -> T:
        """The result of `make`; `instead` if it raises UsageError."""
        try:
            return make()
        except UsageError as error:
            self.problems += error.problems
            return instead

    def refuse(self, check: Callable[[], object]) -> None:
        """Raise UsageError with the collected problems and those that `check` finds.

        `check` must not change anything.  Does nothing if no problems were collected: the flow then checks
        everything.
        """
        if not self.problems:
            return
        try:
            check()
        except ClusterError as error:
            self.problems += error.problems if isinstance(error, UsageError) else as_problems([str(error)])
        raise UsageError(self.problems)


def number(text: str, field: str, *, least: int | None = None) -> int:
    """The integer that the user typed for a field.  Raises UsageError if it is invalid or below `least`."""
    try:
        found = int(text)
    except ValueError:
        raise UsageError(
            Problem("", field, f"{named(field)} must be an integer, got {shown(text)}")
        ) from None
    if least is not None and found < least:
        raise UsageError(Problem("", field, f"{named(field)} must be at least {least}, got {found}"))
    return found


def number_for(cluster: Cluster, text: str, field: str, *, least: int | None = None) -> int:
    """The same for a command on a cluster: raises also the cluster's problem if it does not exist."""
    typed = Typed()
    found = typed.number(text, field, least=least)
    typed.refuse(cluster.spec)
    return found


def index_or_any(cluster: Cluster, text: str) -> int | None:
    """A node's index, or None for any.  Raises UsageError as number_for() does."""
    return None if text in ("", "any") else number_for(cluster, text, "on")


def request(
    task: str,
    name: str,
    arguments: Mapping[str, Any],
    finish: Callable[[Request], Request] = lambda parsed: parsed,
) -> Request:
    """The request that the arguments of a task describe, by parameter; they must include `provider`.

    `finish` adds the provider's defaults.  Raises UsageError with every problem if a value cannot be parsed
    or `finish` finds a problem; the flow checks the rest.
    """
    typed = Typed()
    values = {}
    for flag in flags.of_task(task):
        argument = arguments[flag.parameter]
        if argument is False or not is_stated(argument):
            continue
        if flag.option.key in values:
            typed.problem(flag.option.name, "is switched both on and off: leave one of the two out")
        values[flag.option.key] = _value(flag, argument, typed)

    parsed = new_request(name, {**values, "provider": arguments["provider"]})
    if typed.problems and task == "adhoc.create":  # it cannot be checked without its hosts
        raise UsageError(typed.problems)
    typed.refuse(lambda: require_valid(finish(parsed).wanted))
    return finish(parsed)


def _value(flag: flags.Flag, argument: Any, typed: Typed) -> Any:
    """The value of a flag that was typed; None if it is invalid."""
    option = flag.option
    if flag.sets is False:
        return False
    if option.singular:
        return tuple(argument)
    if option.is_list:
        return comma_separated(argument)
    if option.type is int:
        return typed.value(lambda: number(argument, option.name), instead=None)
    return option.respelled(argument) if option.type is str else argument


def comma_separated(text: str) -> tuple[str, ...]:
    """The items of `a,b` or `a, b`."""
    items = [item.strip() for item in text.split(",")]
    return tuple(item for item in items if item)


def service(given: Mapping[str, Any], typed: Typed) -> Service:
    """The service that a task's parameters describe, without invalid values; `typed` gets their problems."""
    values: dict[str, Any] = {}
    for name, field in OPTIONS.items():
        value = given.get(parameter(field), untyped(field))
        if value != untyped(field):
            values[name] = value
        if value and field.type is bool:
            values[name] = "no" if field.default is True else "yes"
    for name in ("env", "build_env"):
        values[name] = _with_values(values.get(name, ()), name, typed)
    found, problems = typed_service(values.pop("id"), values)
    typed.problems += problems
    return found


def _with_values(words: Iterable[str], field: str, typed: Typed) -> list[str]:
    """Each as KEY=VALUE.  A KEY without a value takes it from the environment, not from the command line."""
    variables = []
    for word in words:
        if "=" in word or not word.isidentifier():
            variables.append(word)
        elif word in os.environ:
            variables.append(f"{word}={os.environ[word]}")
        else:
            text = f"expects KEY=VALUE, got {shown(word)}, and no environment variable has that name"
            typed.problem(field, text)
    return variables


def moment(typed: Typed, time: str) -> datetime | None:
    """The value of --time, which is in this host's time zone unless it names another."""
    if not time:
        return None
    now = datetime.now().astimezone()
    with suppress(ValueError, OverflowError):
        parsed = datetime.fromisoformat(time).astimezone()
        if parsed <= now:
            return parsed
    typed.problem("time", f"must be a moment in the past such as '{now:%Y-%m-%d %H:%M}', got {shown(time)}")
    return None


def seconds_of(text: str, field: str) -> int:
    """The seconds of a period, which needs a unit.  Raises UsageError, which names the option `field`."""
    if text[-1:].isalpha():
        with suppress(ValueError):
            return amounts.seconds(text)
    wanted = "must be a number with the unit s, m, h or d, such as 30m"
    raise UsageError([Problem("", field, f"{named(field)} {wanted}, got {shown(text)}")])


def past_time(typed: Typed, text: str, field: str) -> float:
    """A period before now, or a time as for --time, in seconds since 1970; 0 if it is empty."""
    if not text:
        return 0
    with suppress(UsageError):
        return max(datetime.now().timestamp() - seconds_of(text, field), 1)
    with suppress(ValueError, OverflowError):
        return max(datetime.fromisoformat(text).astimezone().timestamp(), 1)
    example = f"{datetime.now():%Y-%m-%d %H:%M}"
    typed.problem(field, f"must be a period such as 30m, or a time such as '{example}', got {shown(text)}")
    return 0
