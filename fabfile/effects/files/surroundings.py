"""The variables and files around a cluster file or a services file."""

from functools import cache
from pathlib import Path

from ...core.clusterfile import dotenv
from ...core.clusterfile.surroundings import Surroundings
from .. import keys
from .text import read_text, whole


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
        exists=lambda inner: Path(inner).exists(),
    )
