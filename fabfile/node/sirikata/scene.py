"""The number of objects that an object host will load: Sirikata's liboh/plugins/csvfactory."""

import argparse
import csv
import os
import shlex
from collections.abc import Sequence

# The variable in which an object host carries that number, for objects.py.
VARIABLE = "SIRIKATA_SCENE_OBJECTS"


def size(program: str, arguments: Sequence[str]) -> int | None:
    """The objects in the scene of a program that starts in this folder; None if that is not known."""
    if os.path.basename(program) != "cppoh":
        return None
    try:
        options = _options(arguments, "object-factory", "object-factory-opts")
        factory = _options(
            shlex.split(options.get("object_factory_opts", "")), "db", "objects", "search-paths"
        )
        if options.get("object_factory", "csv") != "csv" or "search_paths" in factory:
            return None
        build = os.path.dirname(os.path.dirname(program))
        for folder in (".", "/etc/sirikata", f"{build}/share/sirikata/scenes"):
            path = os.path.join(folder, factory.get("db", "sirikata.db"))
            if os.path.isfile(path):
                meshes = _meshes(path)
                return min(meshes, int(factory.get("objects", meshes)))
    except (OSError, ValueError, csv.Error, argparse.ArgumentError):
        return None  # Sirikata says what is wrong
    return None


def _options(arguments: Sequence[str], *names: str) -> dict[str, str]:
    """The values of those options that are given, with `_` for `-` in their names."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False, exit_on_error=False)
    for name in names:
        parser.add_argument(f"--{name}", default=argparse.SUPPRESS)
    return vars(parser.parse_known_args(arguments)[0])


def _meshes(path: str) -> int:
    with open(path, encoding="utf-8", errors="replace") as file:
        rows = csv.DictReader(line for line in file if not line.startswith("#"))
        return sum(row.get("objtype") == "mesh" for row in rows)
