"""What the manual of the last release shows is still there: interface.json names it; more is welcome."""

import inspect
import json
from collections.abc import Iterator
from itertools import zip_longest
from typing import Any

from tests.paths import ROOT

from .record import INTERFACE, offered
from .surface import Surface


def test_what_the_last_release_offered_is_still_there() -> None:
    assert not list(losses(json.loads(INTERFACE.read_text()), json.loads(offered(ROOT))))


def losses(then: Surface, now: Surface) -> Iterator[str]:
    """A sentence for each thing that a command line or a program used and no longer finds."""
    for name, text in then["tasks"].items():
        if name not in now["tasks"]:
            yield f"there is no task {name}"
        else:
            yield from (f"{name} {lack}" for lack in _untyped(text.split(), now["tasks"][name].split()))
    for name, text in then["calls"].items():
        if name not in now["calls"]:
            yield f"there is no {name}"
        elif text.startswith("("):
            yield from (f"{name}(): {lack}" for lack in _uncallable(text, now["calls"][name]))
    for name, text in then["attributes"].items():
        missing = set(text.split()) - set(now["attributes"].get(name, "").split())
        yield from (f"{name} has no {each}" for each in sorted(missing))


def _untyped(then: list[str], now: list[str]) -> Iterator[str]:
    """Which arguments a task no longer takes as they were typed."""
    places, places_now = ([word for word in words if word[0] != "-"] for words in (then, now))
    for number, (old, new) in enumerate(zip_longest(places, places_now), start=1):
        if old != new:
            yield f"has {new or 'nothing'} as argument {number}, not {old or 'nothing'}"
    yield from (f"has no {option}" for option in then if option[0] == "-" and option not in now)


def _uncallable(then: str, now: str) -> Iterator[str]:
    """Why calls fail: with all arguments by place, with all by name, with as few as possible."""
    old, new = _signature(then), _signature(now)
    by_place = [
        each
        for each in old.parameters.values()
        if each.kind in (each.POSITIONAL_ONLY, each.POSITIONAL_OR_KEYWORD)
    ]
    by_name = [each for each in old.parameters.values() if each.kind is each.KEYWORD_ONLY]
    named = [each for each in by_place if each.kind is each.POSITIONAL_OR_KEYWORD] + by_name
    needed = [each for each in by_place if each.default is each.empty]
    more = {each.name: each.name for each in by_name}
    least = {each.name: each.name for each in by_name if each.default is each.empty}
    unnamed = [each.name for each in by_place if each not in named]
    for places, names in (
        ([each.name for each in by_place], more),
        (unnamed, {each.name: each.name for each in named}),
        ([each.name for each in needed], least),
    ):
        try:
            bound = new.bind(*places, **names).arguments
        except TypeError as error:
            yield str(error)
            return
        for parameter, value in bound.items():
            if isinstance(value, str) and value != parameter:
                yield f"{parameter} has the place of {value}"
                return


def _signature(text: str) -> inspect.Signature:
    function: Any = eval(f"lambda {text[1:-1]}: 0")
    return inspect.signature(function)


def test_a_loss_is_named() -> None:
    then: Surface = {
        "tasks": {"up": "NAME --size= --json", "down": "NAME", "run": "NAME COMMAND"},
        "calls": {
            "a": "(x, y=..., *, z=...)",
            "b": "(x)",
            "c": "(x)",
            "d": "(x, y)",
            "e": "()",
            "ns": "a value",
        },
        "attributes": {"Node": "name running state"},
    }
    now: Surface = {
        "tasks": {"up": "NAME --size= --more", "run": "COMMAND NAME PLACE"},
        "calls": {"a": "(x, y=..., *, more=...)", "b": "(x, more)", "c": "(x=..., *more)", "d": "(y, x)"},
        "attributes": {"Node": "state more"},
    }
    assert list(losses(then, now)) == [
        "up has no --json",
        "there is no task down",
        "run has COMMAND as argument 1, not NAME",
        "run has NAME as argument 2, not COMMAND",
        "run has PLACE as argument 3, not nothing",
        "a(): got an unexpected keyword argument 'z'",
        "b(): missing a required argument: 'more'",
        "d(): y has the place of x",
        "there is no e",
        "there is no ns",
        "Node has no name",
        "Node has no running",
    ]
    assert not list(losses(then, then))
