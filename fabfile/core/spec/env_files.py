"""Which variables of a service have come from an `env-file`.  An export names that file in their place."""

from dataclasses import dataclass


@dataclass(frozen=True, kw_only=True)
class EnvFiles:
    """The key `env-file` of one service.

    paths      as its cluster file has them, so that they hold in any checkout
    variables  the names of those that the files have set
    """

    service: str
    paths: tuple[str, ...]
    variables: tuple[str, ...]
