"""Services as entries of a cluster file or a services file.  core/clusterfile/ reads them."""

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ...node.shared import words
from ..files.yaml import dump
from ..spec.env_files import EnvFiles
from ..spec.family import all_as_written
from ..spec.service import Service, Variables
from ..spec.service_checks import AUTO
from ..spec.service_options import OPTIONS, WORDS


def write(
    services: Sequence[Service], comments: Sequence[str] = (), env_files: Sequence[EnvFiles] = ()
) -> str:
    """A services file of these services, by id, without defaults.  `comments`: its top lines."""
    parts = ["".join(f"# {' '.join(comment.split())}\n" for comment in comments)]
    for service in sorted(all_as_written(services), key=lambda service: service.id):
        parts.append(with_plain_on(dump({service.id: entry(service, env_files)})))
    return "\n".join(part for part in parts if part) if services else parts[0] + "{}\n"


def entry(service: Service, env_files: Sequence[EnvFiles] = ()) -> Any:
    """The value of a service in a file: its options, or its command if it has no other one.

    The variables of its `env_files` may be secrets, so it names those files instead.
    """
    own_files = next((files for files in env_files if files.service == service.id), None)
    if own_files:
        stated = tuple((name, value) for name, value in service.env if name not in own_files.variables)
        service = replace(service, env=stated)

    # Earlier versions stored words that the reader would take for shell syntax: quotes protect them.
    quoted: dict[str, Any] = {
        name: words.join(words.split(getattr(service, name)))
        for name, field in OPTIONS.items()
        if field.split and words.shell_syntax(getattr(service, name))
    }
    given = plain(replace(service, **quoted))
    if own_files:
        given["env-file"] = list(own_files.paths)
    return given["command"] if list(given) == ["command"] else given


def with_plain_on(text: str) -> str:
    """The result of dump() without quotes around the key `on`, which only YAML 1.1 reads as a boolean."""
    return re.sub(r"(?m)^( +)'on': ", r"\1on: ", text)


def plain(service: Service) -> dict[str, Any]:
    """The options of a service that are set, by their keys in the file."""
    given = {}
    for field, word in WORDS.items():
        value = getattr(service, field)
        if value not in (OPTIONS[field].default, ""):
            listed = list(value) if isinstance(value, tuple) else value
            given[word] = dict(value) if OPTIONS[field].type == Variables else listed
    if service.copies.isdecimal():
        given["copies"] = int(service.copies)
    if service.auto_port:
        given["port"] = AUTO
    return given
