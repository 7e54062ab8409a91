"""Variables in the values of a cluster file, as in "Interpolation" of the Compose Specification.

Unlike there, a variable that is not set is an error.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any

from ...node.shared.placeholders import PORT
from .. import limits
from ..files.yaml import Document, Path

_NAME = r"[A-Za-z_][A-Za-z0-9_]*"
_PLAIN = re.compile(rf"\$({_NAME})")
_BRACED = re.compile(rf"({_NAME})(?:(:?[-?+])(.*))?", re.DOTALL)
_DEEPEST = 10  # defaults within defaults
# Anything else after a dollar sign may be the end of a password, so messages do not show it.
_MEANT_AS_VARIABLE = re.compile(r"""(?<![^\s=:/"'])\$[A-Z_][A-Z0-9_]*\b""")

TOO_LARGE = f"with its variables, the file exceeds the limit of {limits.FILE >> 20} MiB"

# Returns the value of a variable, or None if it is not set.
Lookup = Callable[[str], str | None]


class Unset(str):
    """The error of a variable that has no value, for which Compose would take an empty one."""


def substitute(document: Document, lookup: Lookup) -> list[tuple[int, str]]:
    """Replace the variables in all values of a document, once.  Returns the errors, each with its line."""
    located: list[tuple[int, str]] = []
    length = 0

    def walk(value: Any, path: Path) -> Any:
        nonlocal length
        if isinstance(value, dict):
            return {key: walk(item, (*path, key)) for key, item in value.items()}
        if isinstance(value, list):
            return [walk(item, (*path, index)) for index, item in enumerate(value)]
        if not isinstance(value, str) or length > limits.FILE:
            return value
        errors: list[str] = []
        text = expand(value, lookup, errors)
        length += len(text)
        if length > limits.FILE:
            errors.append(TOO_LARGE)
        located.extend((document.line(path), error) for error in errors)
        if text != value:
            document.substituted.add(text.strip())
        return text

    document.value = walk(document.value, ())
    return located


def inserted(document: Document) -> list[tuple[int, str]]:
    """The line and the name of each variable whose value substitute() would put into a document."""

    def walk(value: Any, path: Path) -> Iterator[tuple[int, str]]:
        if isinstance(value, dict | list):
            for key, item in value.items() if isinstance(value, dict) else enumerate(value):
                yield from walk(item, (*path, key))
        elif isinstance(value, str) and "$" in value:
            marked = expand(value, lambda name: f"\0{name}\0", [])
            yield from ((document.line(path), name) for name in re.findall(f"\0({_NAME})\0", marked))

    return list(walk(document.value, ()))


def expand(text: str, lookup: Lookup, errors: list[str], depth: int = 0) -> str:
    """The text with the values of its variables; `errors` gets a sentence for each one that has none."""
    parts = []
    position = 0
    length = 0
    while (start := text.find("$", position)) >= 0:
        parts.append(text[position:start])
        if text.startswith("${", start):
            position = _closing(text, start) + 1
            if not position or depth >= _DEEPEST:
                errors.append("'${' lacks its '}', or is nested too deeply. For a dollar sign, write $$")
                return "".join(parts)
            parts.append(_value(text[start + 2 : position - 1], lookup, errors, depth))
        elif plain := _PLAIN.match(text, start):
            position = plain.end()
            if _MEANT_AS_VARIABLE.match(text, start) or lookup(plain[1]) is not None:
                parts.append(_value(plain[1], lookup, errors, depth))
            else:
                errors.append(
                    Unset("a $ in this value starts a variable that is not set. For a dollar sign, write $$")
                )
        else:
            position = start + (2 if text.startswith("$$", start) else 1)
            parts.append("$")
        length += len(parts[-1])
        if length > limits.FILE:
            errors.append(f"with its variables, this value exceeds the limit of {limits.FILE >> 20} MiB")
            return ""
    return "".join(parts) + text[position:]


def _closing(text: str, start: int) -> int:
    """The position of the brace that closes the variable at `start`; -1 if there is none.

    The braces of a default count in pairs, as those of JSON.  Without pairs, only those of variables count.
    """
    for tokens in (r"[{}]", r"\$\$|\$\{|\}"):
        depth = 0
        for token in re.compile(tokens).finditer(text, start):
            if token[0].endswith("{"):
                depth += 1
            elif token[0] == "}":
                depth -= 1
            if depth == 0:
                return token.start()
    return -1


def _value(expression: str, lookup: Lookup, errors: list[str], depth: int) -> str:
    """The value of what stands between the braces of a variable."""
    match = _BRACED.fullmatch(expression)
    if match is None:
        forms = "${NAME} or ${NAME:-default}; for a dollar sign, write $$"
        errors.append(f"what follows '${{' is not a variable: use {forms}")
        return ""
    name = match[1]
    operator = match[2] or ""
    argument = match[3] or ""
    value = lookup(name)
    if operator.startswith(":") and not value:
        value = None

    if operator.endswith("+"):
        return "" if value is None else expand(argument, lookup, errors, depth + 1)
    if value is not None:
        return value
    if operator.endswith("-"):
        return expand(argument, lookup, errors, depth + 1)
    if argument:
        errors.append(f"the variable {name} is not set: {argument}")
    else:
        remedy = f"Export it, or write ${{{name}:-default}}; for a variable on the nodes, write $${{{name}}}"
        if name == PORT:
            remedy += f". For the port of 'port: auto', write {PORT} without $"
        error = f"the variable {name} is not set. {remedy}"
        errors.append(error if operator else Unset(error))
    return ""


def escape(value: Any) -> Any:
    """Mappings, lists and texts from which substitute() makes this value."""
    if isinstance(value, dict):
        return {key: escape(item) for key, item in value.items()}
    if isinstance(value, list):
        return [escape(item) for item in value]
    return value.replace("$", "$$") if isinstance(value, str) else value
