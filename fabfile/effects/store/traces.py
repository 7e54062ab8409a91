"""The names of deleted objects, so that a repeated command succeeds, while a mistyped name is an error.

`removed.json` contains the ids of the last deleted objects, by kind and name.
"""

from dataclasses import dataclass, field

from ...core.errors import StoreError
from . import files
from .home import home

_MOST = 200  # of the entries, those that were added last


@dataclass(frozen=True, kw_only=True)
class Removed:
    """Ids by kind and name: `cluster web`."""

    ids: dict[str, str] = field(default_factory=dict)


def leave(kind: str, name: str, removed_id: str) -> None:
    """Remember that this is about to be removed.  Whether it was, is for its own place to say.

    Without an id, forget what was removed under that name: it is about to exist again.
    """
    ids = {key: each for key, each in _removed().items() if key != f"{kind} {name}"}
    if removed_id:
        ids[f"{kind} {name}"] = removed_id
    files.write_document(home() / "removed.json", Removed(ids=dict([*ids.items()][-_MOST:])))


def find(kind: str, name: str) -> str:
    """The id of what was removed last under that name; empty if nothing was."""
    return _removed().get(f"{kind} {name}", "")


def _removed() -> dict[str, str]:
    try:
        return files.read_document(home() / "removed.json", Removed).ids
    except FileNotFoundError, StoreError:  # without it a note is an error again, and nothing else
        return {}
