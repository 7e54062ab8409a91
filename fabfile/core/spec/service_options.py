"""The options of a service, as Service declares them, for commands, files, Python and the documentation."""

import functools
import inspect
from collections.abc import Callable, Mapping
from typing import Concatenate, Final

from .options import Option
from .service import SERVICE_OPTIONS, Service

FIELDS: Final[Mapping[str, Option]] = {option.name: option for option in SERVICE_OPTIONS}
# The fields that users set.
OPTIONS: Final[Mapping[str, Option]] = {name: field for name, field in FIELDS.items() if not field.derived}
# The key of each field in files; the id is the key of the entry itself.
WORDS: Final[Mapping[str, str]] = {name: field.word for name, field in OPTIONS.items() if name != "id"}
# Options that refer to other services: `--after=db`, or `after: [db]` in a file.
RELATIONS: Final[Mapping[str, str]] = {name: field.word for name, field in OPTIONS.items() if field.relation}


def flag(option: Option) -> str:
    """The flag of `fab service.add`: --stop-timeout, --no-failover."""
    return f"--{'no-' if option.default is True else ''}{option.word}"


def flag_help(option: Option) -> str:
    """The help text of that flag, with the default."""
    text = option.negated or option.help
    if option.is_list:
        form = f", as {option.metavar}" if option.is_mapping else ""
        form += ", or KEY to copy its value from here" if option.metavar == "KEY=VALUE" else ""
        return f"{text}{form}; may be repeated"
    if option.type is bool or not option.shown_default:
        return text
    return f"{text} (default: {option.shown_default})"


def table(options: Mapping[str, Option] = OPTIONS) -> list[tuple[str, str, str, str]]:
    """A row for each option: its typed form, its key in a file, its default, its description."""
    rows = []
    for field in options.values():
        typed = flag(field)
        text = field.help
        if field.required:
            typed = field.metavar
        elif field.default is True:
            text = f"{field.negated}; in a file: `{field.word}: no`"
        elif field.type is not bool:
            typed += f"={field.metavar}"
        if field.is_list:
            text += "; may be repeated"
        word = "" if field.name == "id" else field.word
        rows.append((typed, word, field.shown_default, text))
    return rows


def markdown(options: Mapping[str, Option] = OPTIONS) -> str:
    """The same as a table in Markdown."""
    page = "| option | in a file | default | meaning |\n|---|---|---|---|\n"
    for typed, word, default, text in table(options):
        key = f"`{word}`" if word else "the key"
        page += f"| `{typed}` | {key} | {default} | {text} |\n"
    return page


def takes[**P, S, R](
    make: Callable[P, Service],
) -> Callable[[Callable[[S, Service], R]], Callable[Concatenate[S, P], R]]:
    """Give a method that takes a service the parameters of its class, also for type checkers and help()."""

    def decorate(method: Callable[[S, Service], R]) -> Callable[Concatenate[S, P], R]:
        @functools.wraps(method)
        def call(self: S, /, *args: P.args, **kwargs: P.kwargs) -> R:
            return method(self, make(*args, **kwargs))

        signature = inspect.signature(method)
        first = next(iter(signature.parameters.values()))
        parameters = [first, *inspect.signature(make).parameters.values()]
        call.__signature__ = signature.replace(parameters=parameters)  # type: ignore[attr-defined]
        return call

    return decorate
