"""The host of a quorum device, in a specification."""

from typing import Final

from ..errors import Problem, named, shown
from .host import is_login

# Stands for the machine of the Puppet master.
OWN: Final = "own"
EXPECTED: Final = f"{OWN}, for the machine of the Puppet master, or [user@]host[:port]"


def is_valid(text: str) -> bool:
    """Whether a text names the host of a quorum device."""
    return text == OWN or is_login(text)


def format_problems(text: str, field: str) -> list[Problem]:
    """Why a text cannot name the host of a quorum device; `field` is its option."""
    if is_valid(text):
        return []
    return [Problem("", field, f"{named(field)} must be {EXPECTED}, got {shown(text)}")]
