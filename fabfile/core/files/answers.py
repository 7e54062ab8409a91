"""What many scripts print: lines of key=value, among them the checksums of files."""

import hashlib
from collections import defaultdict
from collections.abc import Mapping, Sequence

from .contents import Files


def parse(output: str) -> defaultdict[str, list[str]]:
    """The values of each key that are not empty."""
    values = defaultdict(list)
    for line in output.splitlines():
        key, _, value = line.partition("=")
        if value:
            values[key].append(value)
    return values


def checksums(lines: Sequence[str]) -> dict[str, str]:
    """The output of sha256sum, by path."""
    return {line[66:]: line[:64] for line in lines}


def outdated(present: Mapping[str, str], wanted: Files) -> list[str]:
    """The paths of the files that are missing or differ; `present` has checksums."""
    expected = {path: hashlib.sha256(text.encode()).hexdigest() for path, (text, _) in wanted.items()}
    return [path for path, checksum in expected.items() if present.get(path) != checksum]
