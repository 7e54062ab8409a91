"""How an option is declared: as a field of a dataclass such as Service, made by option()."""

import re
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import MISSING, dataclass, field, fields
from typing import Any, Final, get_origin

from ..errors import Problem, named, shown

# The tasks that can create a cluster, with the providers of their clusters.
TASKS: Final = {
    "up": ("local", "ec2", "adhoc"),
    "cluster.create": ("local", "ec2"),
    "local.create": ("local",),
    "adhoc.create": ("adhoc",),
}


@dataclass(frozen=True)
class Form:
    """The check of a text by a regular expression for all of it.  `wanted`: the valid texts in words."""

    pattern: str
    wanted: str

    def __call__(self, text: str) -> list[str]:
        return [] if re.fullmatch(self.pattern, text) else [f"must be {self.wanted}, got {shown(text)}"]


@dataclass(frozen=True, kw_only=True)
class Option:
    """An option of a cluster, a service, a database, a volume or a Redis.

    From its field:
    name      its name in Python
    section   the field of Specification that contains it: `ec2`; empty: it is a field of Specification
    type      tasks parse str, int, bool and tuple[str, ...]; they pass any other type on as text
    default   None if it is `required`
    word      its key in files; by default its name, with dashes

    How it is described:
    help      its description, without the default
    unset     the default in words, if its value does not say it: "a separate machine"
    label     its name in `cluster.show`, which shows options without a label only if they are set
    metavar   the placeholder of its value in the documentation: SECONDS
    negated   of a service: the help of the flag that turns it off, if it is on by default

    Where it is accepted:
    provider  the only provider that accepts it; empty: all do
    tasks     the tasks that have a flag for it, as far as they serve its provider
    singular  the flag of a list, which is repeated for each item; empty: commas separate the items
    off       the word that sets it back to its default
    flag      of a database: its name in commands and problems, if that is not `name`

    How it changes on an existing cluster; by default, it cannot:
    in_place  whether `up` changes it
    command   otherwise, the command that changes it; `{name}` is the cluster's name
    pinned    whether the user's environment decides it at the creation, if it is not set

    Which values are valid, for each item of a list; the default is always valid:
    choices   all valid values
    pattern   a regular expression for the whole value
    valid     a function that accepts the value
    convert   turns another spelling into its value, or raises ValueError: amounts.py
    expected  the valid values in words, for the error of `pattern` and `valid`
    hint      returns the end of that error, for a value that is a common mistake
    secret    whether it names a secret.  That error then omits the value, which may be the secret itself
    check     of a service, instead of the above: returns the problems of the whole value, as predicates

    What an option of a service is to Pacemaker:
    parameter  whether it is a parameter of the resource agent, which restarts the service when it changes
    meta       whether it is a meta attribute of the resource, which changes without a restart
    split      whether it is split into words as a shell would
    relation   whether it names other services
    derived    whether this tool computes it, so that commands and files do not have it

    What the resource agent knows of a parameter, by node/service/declared.py:
    agent_default  its value if the resource lacks it; by default, `default`
    agent_check    the values with which a service may start; by default any text, or any number.  It must
                   accept all values that any version has written, since a running cluster keeps them
    """

    name: str
    section: str
    type: Any
    default: Any
    required: bool
    word: str

    help: str
    unset: str = ""
    label: str = ""
    metavar: str = ""
    negated: str = ""

    provider: str = ""
    tasks: tuple[str, ...] = tuple(TASKS)
    singular: str = ""
    off: str = ""
    flag: str = ""

    in_place: bool = False
    command: str = ""
    pinned: bool = False

    choices: tuple[str, ...] = ()
    pattern: str = ""
    valid: Callable[[Any], bool] | None = None
    convert: Callable[[str], str | int] | None = None
    expected: str = ""
    hint: Callable[[Any], str] | None = None
    secret: bool = False
    check: Callable[[Any], list[str]] = lambda value: []

    parameter: bool = True
    meta: bool = False
    split: bool = False
    relation: bool = False
    derived: bool = False

    agent_default: str = ""
    agent_check: Form | None = None

    @property
    def key(self) -> str:
        """Its path in a specification: `size`, `ec2.ttl`."""
        return f"{self.section}.{self.name}" if self.section else self.name

    @property
    def is_list(self) -> bool:
        return get_origin(self.type) is tuple

    @property
    def is_mapping(self) -> bool:
        """Whether it is a list of names with their texts."""
        return bool(self.type == tuple[tuple[str, str], ...])

    @property
    def shown_default(self) -> str:
        """Its default as text; empty: there is none."""
        if self.unset or self.default in (None, "", ()):
            return self.unset
        return as_text(self.default)

    def applies_to(self, provider: str) -> bool:
        """Whether clusters of that provider have it."""
        return self.provider in ("", provider)

    def value_in(self, spec: object) -> Any:
        """Its value in a specification; a list that a program passed is returned as a tuple."""
        owner = getattr(spec, self.section) if self.section else spec
        value = getattr(owner, self.name)
        return tuple(value) if isinstance(value, list) else value

    def accepts(self, value: Any) -> bool:
        """Whether a value, or an item of a list, is valid."""
        if self.choices and value not in self.choices:
            return False
        if self.pattern and not re.fullmatch(self.pattern, value):
            return False
        return self.valid is None or self.valid(value)

    def converted(self, text: str) -> str:
        """The result of `convert`; the text itself if there is none."""
        if self.convert:
            with suppress(ValueError):
                return str(self.convert(text))
        return text

    def respelled(self, text: str) -> str:
        """The documented spelling of a value.  An invalid text stays, so that its error can show it."""
        if self.type is str and self.accepts(text):
            return text
        word = text.lower().replace(" ", "")
        if word in self.choices:
            return word
        converted = self.converted(text)
        return converted if self.type is int or self.accepts(converted) else text


def option(default: Any, text: str, **details: Any) -> Any:
    """A dataclass field that is an option, with its default and help; `details` are fields of Option."""
    return field(default=default, metadata=described(text, **details))


def described(text: str, **details: Any) -> dict[str, Any]:
    """The `metadata` of such a field.  With field() itself, type checkers see that an option is required."""
    return {"option": {"help": text, **details}}


def declared(owner: type, section: str = "") -> list[Option]:
    """The options among the fields of a dataclass, in order."""
    options = []
    for member in fields(owner):
        if "option" not in member.metadata:
            continue
        required = member.default is MISSING
        details = {
            "type": member.type,
            "default": None if required else member.default,
            "word": member.name.replace("_", "-"),
            **member.metadata["option"],
        }
        options.append(Option(name=member.name, section=section, required=required, **details))
    return options


def value_problems(owner: object, options: Iterable[Option], verb: str = "must be") -> list[Problem]:
    """A problem for each value of a dataclass that the declaration of its option does not accept."""
    problems = []
    for declaration in options:
        value = getattr(owner, declaration.name)
        if value == declaration.default:
            continue
        items = value if declaration.is_list else [value]
        problems += [_invalid(declaration, item, verb) for item in items if not declaration.accepts(item)]
    return problems


def _invalid(declaration: Option, value: object, verb: str) -> Problem:
    expected = declaration.expected or f"one of {', '.join(declaration.choices)}"
    name = declaration.flag or declaration.name
    text = f"{named(name)} {verb} {expected}"
    if not declaration.secret:
        text += f", got {shown(value)}"
    if declaration.hint:
        text += declaration.hint(value)
    return Problem("", name, text)


def as_text(value: object) -> str:
    """The value of an option, for the user to read."""
    if value is None:
        return ""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, tuple):
        return " ".join(value)
    return str(value)
