"""Files of variables, as in "Env_file format" of the Compose Specification.

python-dotenv reads another dialect: it replaces variables in single quotes, and knows neither `$NAME` nor
`${NAME:?}`.  As in the cluster file, and unlike in Compose, a variable that is not set is an error.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from .. import limits
from ..errors import Problem, UsageError
from .variables import TOO_LARGE, Unset, expand

_NAME = re.compile(r"[\w.\[\]-]+")
_BLANK = r"[^\S\n]"
_END = rf"{_BLANK}*(?:\#.*)?$"
_ENTRY = re.compile(
    rf"""(?:export{_BLANK}+)?(?P<name>{_NAME.pattern}){_BLANK}*+
    (?:$ | [=:]{_BLANK}*+
        (?: '(?P<single>(?:[^'\\]|\\[\s\S])*+)'{_END}
          | "(?P<double>(?:[^"\\]|\\[\s\S])*+)"{_END}
          | (?P<unclosed>['"]).*
          | (?P<plain>.*)
    ))""",
    re.MULTILINE | re.VERBOSE,
)
_LINE = re.compile(".*")
_NEXT = re.compile(r"(?:\s|#.*)*+")
_CURLY_QUOTES = tuple("\u2018\u2019\u201a\u201c\u201d\u201e")
# In double quotes.  `$$` is the dollar sign of expand().
_ESCAPES = dict(zip('abfnrtv"\\', '\a\b\f\n\r\t\v"\\', strict=True)) | {"$": "$$"}


@dataclass
class Dotenv:
    """The contents of a file.

    problems  of the lines that cannot be read, by the variables that these may have meant to set
    allows_unset  whether a variable that is not set is empty, as in Compose
    unset         the place and a sentence for each such variable
    has_secrets   whether its values are secrets, in which nobody would see a mistake
    """

    values: dict[str, str] = field(default_factory=dict, repr=False)
    problems: dict[str, Problem] = field(default_factory=dict)
    allows_unset: bool = False
    has_secrets: bool = False
    unset: list[tuple[str, str]] = field(default_factory=list)

    def get(self, name: str) -> str | None:
        """The value of a variable; None if it has none.  Raises UsageError if its line cannot be read."""
        if name in self.problems:
            raise UsageError(self.problems[name])
        return self.values.get(name)


def parse(
    path: str,
    text: str,
    environment: Mapping[str, str],
    *,
    allows_unset: bool = False,
    has_secrets: bool = False,
) -> Dotenv:
    """The variables of a text with Unix line ends; `path` is what problems call it.  They show no value.

    Values may refer to `environment`, and else to earlier lines.  Raises UsageError if they grow too large.
    """
    dotenv = Dotenv(allows_unset=allows_unset, has_secrets=has_secrets)
    position = 0
    line = 1
    length = 0
    while True:
        start = _end_of(_NEXT, text, position)
        if start == len(text):
            return dotenv
        line += text.count("\n", position, start)
        place = f"{path}:{line}"

        if entry := _ENTRY.match(text, start):
            position = entry.end()
            _add(dotenv, place, entry, environment)
            length += len(dotenv.values.get(entry["name"], ""))
            if length > limits.FILE:
                raise UsageError(Problem(place, "", TOO_LARGE))
        else:
            position = _end_of(_LINE, text, start)
            problem = Problem(place, "", "expected NAME=VALUE, with a name that has no spaces")
            names = _NAME.findall(text[start:position].partition("=")[0])
            dotenv.problems |= dict.fromkeys(names or [""], problem)
        line += text.count("\n", start, position)


def _end_of(pattern: re.Pattern[str], text: str, start: int) -> int:
    match = pattern.match(text, start)
    return match.end() if match else start


def _add(dotenv: Dotenv, place: str, entry: re.Match[str], environment: Mapping[str, str]) -> None:
    def lookup(name: str) -> str | None:
        return environment[name] if name in environment else dotenv.get(name)

    name = entry["name"]
    errors: list[str] = []
    try:
        if entry["unclosed"]:
            value = None
            errors.append("its value must end with the quote that it starts with")
        elif entry["single"] is not None:
            value = _unescaped(entry["single"], {"'": "'"})
        elif entry["double"] is not None:
            value = expand(_unescaped(entry["double"], _ESCAPES), lookup, errors)
        elif entry["plain"] is not None:
            value = expand(entry["plain"].partition(" #")[0].rstrip(), lookup, errors)
        else:
            value = environment.get(name)
    except UsageError as error:  # of an earlier line that it refers to
        dotenv.problems[name] = error.problems[0]
        return

    if dotenv.allows_unset:
        dotenv.unset += [(place, f"{name}: {error}") for error in errors if isinstance(error, Unset)]
        errors = [error for error in errors if not isinstance(error, Unset)]
    if dotenv.has_secrets and value is not None:
        errors += _secret_errors(entry, value)
    if errors:
        dotenv.problems[name] = Problem(place, "", f"{name}: {errors[0]}")
    elif value is not None:
        dotenv.values[name] = value
        dotenv.problems.pop(name, None)


def _secret_errors(entry: re.Match[str], value: str) -> list[str]:
    """Why a value is unlikely to be the secret that was meant, or cannot be one."""
    errors = []
    if entry["plain"] is not None:
        written = entry["plain"].partition(" #")[0].rstrip()
        follows_blank = entry.string[entry.start("plain") - 1].isspace()
        if follows_blank and written.startswith("#"):
            errors.append("it has a comment, but no value. Write the value, in quotes if it starts with #")
        elif re.search(r"\s#", written):
            errors.append("a comment needs a space before its #. If the # belongs to the value, add quotes")
        elif written.startswith(_CURLY_QUOTES):
            errors.append("its value starts with a curly quote. Use ' or \" instead")
    if predicate := limits.secret_problem(value):
        errors.append(f"its value {predicate}")
    return errors


def _unescaped(text: str, escapes: Mapping[str, str]) -> str:
    return re.sub(r"\\(.)", lambda match: escapes.get(match[1], match[0]), text)


def write(values: Mapping[str, str]) -> str:
    """The text from which parse() reads these values."""
    escapes = str.maketrans({value: f"\\{letter}" for letter, value in (_ESCAPES | {"$": "$"}).items()})
    return "".join(f'{name}="{value.translate(escapes)}"\n' for name, value in values.items())
