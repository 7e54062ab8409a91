"""The options of Sirikata's programs: --NAME=VALUE or --NAME VALUE.  One that is repeated aborts them."""

from collections import Counter
from collections.abc import Sequence

from ...node.shared import words
from ..errors import Problem, named, shown

# The options on which the cluster's checks rely, and why.
_RESERVED = {
    "--daemon": "the cluster runs the program in the foreground",
    "--command.commander": "the cluster checks the program through its HTTP commander",
    "--command.commander-options": "the commander's port is an option of this task",
}


def setting(command: str, name: str) -> str:
    """The value of an option in a service's command line: the program's, or else that of what runs it."""
    split = words.split(command)
    start = split.index("--") + 1 if "--" in split else 0
    ordered = [*split[start:], *split[:start]]
    for word, following in zip(ordered, [*ordered[1:], ""], strict=True):
        if word.startswith(f"--{name}="):
            return word.removeprefix(f"--{name}=")
        if word == f"--{name}":
            return following
    return ""


def with_extra(command: Sequence[str], extra: Sequence[str]) -> list[str]:
    """A command line with more options, which replace those of the program that have the same names."""
    start = command.index("--") + 1 if "--" in command else 0
    replaced = {_name(option) for option in _options(extra)}
    merged = list(command[:start])
    for option in _options(command[start:]):
        if _name(option) not in replaced:
            merged += option
    return [*merged, *extra]


def extra_problems(subject: str, extra: Sequence[str]) -> list[Problem]:
    """The options that would abort the program, or hide it from the cluster."""
    texts = []
    for name, count in Counter(_name(option) for option in _options(extra)).items():
        if name in _RESERVED:
            texts.append(f"cannot set {name}: {_RESERVED[name]}")
        elif count > 1:
            texts.append(f"has {shown(name)} {count} times, which aborts Sirikata: keep one")
    for option in _options(extra):
        if option == [f"{_name(option)}="]:
            texts.append(f"has {shown(option[0])}, which aborts Sirikata: write {_name(option)} ''")
    return [Problem(subject, "extra", f"{named('extra')} {text}") for text in texts]


def _options(arguments: Sequence[str]) -> list[list[str]]:
    """The words of each option; any other word is alone in its list."""
    options: list[list[str]] = []
    awaits_value = False
    for word in arguments:
        if awaits_value:
            options[-1].append(word)
            awaits_value = False
        else:
            options.append([word])
            awaits_value = word.startswith("--") and "=" not in word
    return options


def _name(option: Sequence[str]) -> str:
    return option[0].partition("=")[0]
