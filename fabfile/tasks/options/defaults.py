"""Defaults of the EC2 options: from the environment, else from the project's fabric.yaml."""

import difflib
import os
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from ...console.failures import files_of
from ...core.errors import Problem, UsageError, named, shown
from ...core.files.yaml import load
from ...core.spec.cluster import validate
from ...core.spec.ec2 import EC2_OPTIONS, KEEP_QUORUM, Ec2Options, ec2_problems
from ...core.spec.request import Request
from ...effects.files.text import whole
from .parse import comma_separated

# Variables that the first sirikata-cluster read.
VARIABLES = {"BASE_AMI": "ami", "INSTANCE_TYPE": "instance_type", "SECURITY_GROUP": "group"}
_FIELDS = {option.name: option for option in EC2_OPTIONS}
_SECTION = "sirikata_cluster"  # in fabric.yaml


def with_ec2(c: Any, request: Request, *, only: bool = False) -> Request:
    """The request with its EC2 options: as typed, else from the environment, else from fabric.yaml.

    `only`: the typed options apply to EC2 alone.  Raises UsageError with every problem, and the source of
    each value.
    """
    spec = request.wanted
    values = {option.name: option.value_in(spec) for option in request.options if option.section == "ec2"}
    problems: list[Problem] = []
    if spec.provider == "ec2":
        values, problems = _with_defaults(c, values)
    elif only and values:
        options = " and ".join(map(named, values))
        verb, them = ("applies", "it") if len(values) == 1 else ("apply", "them")
        text = f"{options} {verb} to machines on EC2: leave {them} out, or add {named('provider')}=ec2"
        problems.append(Problem("", "provider", text))
    if problems:
        raise UsageError([*validate(spec), *problems])
    return replace(request, wanted=replace(spec, ec2=_options(values)))


def _with_defaults(c: Any, typed: Mapping[str, Any]) -> tuple[dict[str, Any], list[Problem]]:
    """The typed options and the defaults of the others, by name; and the problems of these defaults."""
    defaults, problems = _document(c)
    sources = dict.fromkeys(defaults, f"fabric.yaml, {_SECTION}.ec2")
    for variable, field in VARIABLES.items():
        if os.environ.get(variable):
            defaults[field] = os.environ[variable]
            sources[field] = variable

    for field, value in defaults.items():
        if field in typed:
            continue
        alone = _options({"spot": field == "max_price", field: value})
        for problem in ec2_problems(alone):
            problems.append(replace(problem, text=f"{problem.text} (from {sources[field]})"))

    values = {**defaults, **typed}
    if not values.get("spot") and "max_price" not in typed:
        values.pop("max_price", None)  # a default for spot instances only
    return values, problems


def region(c: Any, typed: str) -> str:
    """The region as typed, else from fabric.yaml; empty: boto3 chooses it.  Raises UsageError."""
    document, problems = ({}, []) if typed else _document(c)
    chosen = Ec2Options(region=typed or str(document.get("region", "")))
    if problems := problems + ec2_problems(chosen):
        raise UsageError(problems)
    return chosen.region


def _options(found: Mapping[str, Any]) -> Ec2Options:
    # The specification is also used from other directories.
    return Ec2Options(**{**found, "pem": whole(found.get("pem", ""))})


def _document(c: Any) -> tuple[dict[str, Any], list[Problem]]:
    """The EC2 options in the project's fabric.yaml, and what is wrong there."""
    found: dict[str, Any] = {}
    section = c.config.get(_SECTION, {})
    values = section.get("ec2", {}) if isinstance(section, Mapping) else None
    if _SECTION not in c.config and (near := difflib.get_close_matches(_SECTION, map(str, c.config), n=1)):
        wrong = [f"the section {near[0]!r} is ignored. Did you mean {_SECTION!r}?"]
    elif not isinstance(values, Mapping):
        example = f"{_SECTION}: {{ec2: {{ami: …}}}}"
        wrong = [f"{_SECTION} must contain a mapping 'ec2', for example {example}"]
    else:
        ignored = "which is ignored: EC2 options belong below its key 'ec2'"
        wrong = [f"{_SECTION} has {key!r}, {ignored}" for key in section if key != "ec2"]
        known = f"choose one of {', '.join(_FIELDS)}"
        wrong += [f"ec2 has no option {key!r}: {known}" for key in values if key not in _FIELDS]
        for field in _FIELDS:
            is_switch = isinstance(_FIELDS[field].default, bool)
            value = values.get(field) if is_switch else _as_typed(c.config, (_SECTION, "ec2", field))
            try:
                if value not in (None, "", []):
                    found[field] = _value(field, value)
            except ValueError as error:
                wrong.append(f"ec2.{field} must be {error}, got {shown(value)}")
    return found, [Problem("fabric.yaml", "", text) for text in wrong]


def _as_typed(settings: Any, names: Sequence[str]) -> Any:
    """A setting with its texts as they are written in the file: YAML would turn 0042 into 34.

    Values that come from several files, or from the environment, are returned as Invoke parsed them.
    """
    value = _at(settings, names)
    for path in reversed(files_of(settings)):
        if value is not None and path.endswith((".yaml", ".yml")):
            text = Path(path).read_text(encoding="utf-8")
            if _at(yaml.safe_load(text), names) == value:
                return _at(load(text).value, names)
    return value


def _at(found: Any, names: Sequence[str]) -> Any:
    for name in names:
        found = found.get(name) if hasattr(found, "get") else None
    return found


def _value(field: str, value: Any) -> Any:
    """A value of fabric.yaml as the option takes it.

    Raises ValueError, whose text names the valid values.
    """
    if field == "spot":
        if value not in (True, False, KEEP_QUORUM):
            raise ValueError(f"true, false or {KEEP_QUORUM}")
        return value
    option = _FIELDS[field]
    if option.type is bool:
        if not isinstance(value, bool):
            raise ValueError("true or false")
        return value
    if option.type is int:
        if not str(value).isdecimal():
            raise ValueError("an integer")
        return int(value)
    if option.is_list:
        if field == "tags" and isinstance(value, Mapping):
            value = [f"{key}={text}" for key, text in value.items()]
        if isinstance(value, str) and not option.singular:
            return comma_separated(value)
        words = [value] if isinstance(value, str) else value
        if not isinstance(words, list) or not all(isinstance(word, str) for word in words):
            raise ValueError(f"a list of {field}")
        return tuple(words)
    if isinstance(value, bool) or not isinstance(value, (str, int, float)):
        raise ValueError("a single word")
    return str(value)
