"""The options of a service, as Service declares them, for commands, files, Python and the documentation."""

import functools
import inspect
from collections.abc import Callable, Mapping
from dataclasses import MISSING, dataclass, fields
from typing import Any, Concatenate, Final, ParamSpec, TypeVar

from .service import Ids, Option, Service, Variables

P = ParamSpec("P")
S = TypeVar("S")
R = TypeVar("R")


@dataclass(frozen=True, kw_only=True)
class Field:
    """A field of a service and its declaration.

    type      its type at run time: str, int, bool, Ids or Variables; any other type is a place
    required  whether it has no default; `default` then is None
    """

    name: str
    type: Any
    default: Any
    required: bool
    option: Option

    @property
    def word(self) -> str:
        """Its name in files: stop-timeout."""
        return self.option.word or self.name.replace("_", "-")

    @property
    def switch(self) -> bool:
        """Whether an option without a value turns it off."""
        return self.default is True

    @property
    def flag(self) -> str:
        """Its option of `fab service.add`: --stop-timeout."""
        return f"--{'no-' if self.switch else ''}{self.word}"

    @property
    def repeatable(self) -> bool:
        """Whether it has several values, each with an option of its own."""
        return self.type in (Ids, Variables)

    @property
    def shown_default(self) -> str:
        """Its default as text; empty: there is none."""
        if isinstance(self.default, bool):
            return "yes" if self.default else "no"
        if self.option.unset or self.default in (None, "", ()):
            return self.option.unset
        return str(self.default)

    @property
    def help(self) -> str:
        """The help text of its option, with the default."""
        text = self.option.negated or self.option.help
        if self.repeatable:
            form = f", as {self.option.metavar}" if self.type == Variables else ""
            form += ", or KEY to copy its value from here" if self.option.metavar == "KEY=VALUE" else ""
            return f"{text}{form}; may be repeated"
        return (
            text if self.type is bool or not self.shown_default else f"{text} (default: {self.shown_default})"
        )


def fields_of(service: type[Service]) -> dict[str, Field]:
    """The declared fields of a class of services, in order."""
    return {
        member.name: Field(
            name=member.name,
            type=member.type,
            default=None if member.default is MISSING else member.default,
            required=member.default is MISSING,
            option=member.metadata["option"],
        )
        for member in fields(service)
    }


FIELDS: Final[Mapping[str, Field]] = fields_of(Service)
# The fields that users set.
OPTIONS: Final[Mapping[str, Field]] = {
    name: field for name, field in FIELDS.items() if not field.option.derived
}
# The key of each field in files; the id is the key of the entry itself.
WORDS: Final[Mapping[str, str]] = {name: field.word for name, field in OPTIONS.items() if name != "id"}
# Options that refer to other services: `--after=db`, or `after: [db]` in a file.
RELATIONS: Final[Mapping[str, str]] = {
    name: field.word for name, field in OPTIONS.items() if field.option.relation
}


def table(options: Mapping[str, Field] = OPTIONS) -> list[tuple[str, str, str, str]]:
    """A row for each option: its typed form, its key in a file, its default, its description."""
    rows = []
    for field in options.values():
        typed = field.flag
        text = field.option.help
        if field.required:
            typed = field.option.metavar
        elif field.switch:
            text = f"{field.option.negated}; in a file: `{field.word}: no`"
        elif field.type is not bool:
            typed += f"={field.option.metavar}"
        if field.repeatable:
            text += "; may be repeated"
        word = "" if field.name == "id" else field.word
        rows.append((typed, word, field.shown_default, text))
    return rows


def markdown(options: Mapping[str, Field] = OPTIONS) -> str:
    """The same as a table in Markdown."""
    page = "| option | in a file | default | meaning |\n|---|---|---|---|\n"
    for typed, word, default, text in table(options):
        key = f"`{word}`" if word else "the key"
        page += f"| `{typed}` | {key} | {default} | {text} |\n"
    return page


def takes(
    make: Callable[P, Service],
) -> Callable[[Callable[[S, Service], R]], Callable[Concatenate[S, P], R]]:
    """Give a method that takes a service the parameters of its class, also for type checkers and help().

    It accepts `service_id` for `id`, like the other methods.
    """

    def decorate(method: Callable[[S, Service], R]) -> Callable[Concatenate[S, P], R]:
        @functools.wraps(method)
        def call(self: S, /, *args: P.args, **kwargs: P.kwargs) -> R:
            if "service_id" in kwargs:
                kwargs["id"] = kwargs.pop("service_id")
            return method(self, make(*args, **kwargs))

        signature = inspect.signature(method)
        first = next(iter(signature.parameters.values()))
        parameters = [first, *inspect.signature(make).parameters.values()]
        call.__signature__ = signature.replace(parameters=parameters)  # type: ignore[attr-defined]
        return call

    return decorate
