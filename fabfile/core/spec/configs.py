"""The values of `configs`: the file on the operator's computer for each path in the service."""

import posixpath
import re
from collections import Counter
from collections.abc import Callable, Collection, Mapping
from typing import Final

from .. import limits
from ..errors import shown
from . import mounts, references

# Before a file whose references are filled in.  Before the version of such a file, too.
TEMPLATE: Final = "template:"
LARGEST: Final = 256 * 1024  # bytes

Configs = tuple[tuple[str, str], ...]


def problems(configs: Configs) -> list[str]:
    """As predicates of the option."""
    found = []
    for path, file in configs:
        is_file = path.rpartition("/")[2] not in ("", ".")
        if not (mounts.PATH.fullmatch(path) and is_file) or ".." in path.split("/"):
            found.append(f"must start with the path in the service, such as /etc/app.ini, got {shown(path)}")
        if not file.removeprefix(TEMPLATE) or not limits.is_line(file):
            found.append(f"needs the path of a file on this computer for {shown(path)}, such as ./app.ini")
    counts = Counter(key(path) for path, _ in configs)
    return found + [f"names {path} {count} times: keep one" for path, count in counts.items() if count > 1]


def key(path: str) -> str:
    """The name of a config among the secret variables of its service, none of which has a slash."""
    return posixpath.join(".", posixpath.normpath(path))


def relocated(configs: Configs, locate: Callable[[str], str]) -> Configs:
    """The configs with other paths of their files."""
    moved = []
    for path, file in configs:
        prefix = TEMPLATE if file.startswith(TEMPLATE) else ""
        plain = file.removeprefix(prefix)
        moved.append((path, prefix + (plain and locate(plain))))
    return tuple(moved)


def used(template: str, redis_ids: Collection[str], service_ids: Collection[str]) -> list[str]:
    """The references in a template.  Other words in braces belong to the application."""
    owners = {"secret", *references.PARTS, *redis_ids}
    addresses = {f"{service_id}.address" for service_id in service_ids}
    words = dict.fromkeys(re.findall(references.IN_BRACES, template))
    return [word for word in words if word.partition(".")[0] in owners or word in addresses]


def fill(template: str, known: Mapping[str, str]) -> str:
    return re.sub(references.IN_BRACES, lambda match: known.get(match[1], match[0]), template)
