"""The variables and files around a cluster file or a services file."""

import os
from functools import cache
from itertools import islice
from pathlib import Path

from ...core.clusterfile import dotenv
from ...core.clusterfile.surroundings import Surroundings
from .. import keys
from .text import read_text, whole

_MOST_FILES = 1000


def of_file(path: str) -> Surroundings:
    """The surroundings of the file at that path, with the variables of this process."""
    folder = Path(whole(path)).parent
    environment = keys.environment()

    @cache
    def read_dotenv() -> dotenv.Dotenv:
        beside = folder / ".env"
        if not beside.exists() or beside.is_dir():  # a common name for a virtual environment, too
            return dotenv.Dotenv()
        return dotenv.parse(str(beside), read_text(str(beside)), environment)

    return Surroundings(
        environment=environment,
        dotenv=read_dotenv,
        absolute=lambda inner: whole(inner, str(folder)),
        read=read_text,
        exists=os.path.exists,
        files=_files,
    )


def _files(folder: str) -> list[str] | None:
    if not os.path.isdir(folder):
        return None
    paths = (os.path.join(parent, name) for parent, _, names in os.walk(folder) for name in names)
    return sorted(os.path.relpath(path, folder) for path in islice(paths, _MOST_FILES))
