"""The values of `cap-drop` and `cap-add`: capabilities(7).  The checks return predicates of their option."""

from collections.abc import Collection

from ...node.shared.contract import ALL_CAPABILITIES, CAPABILITIES
from ..errors import shown


def added_problems(names: tuple[str, ...]) -> list[str]:
    return _problems(names, CAPABILITIES)


def dropped_problems(names: tuple[str, ...]) -> list[str]:
    return _problems(names, (ALL_CAPABILITIES, *CAPABILITIES))


def _problems(names: tuple[str, ...], known: Collection[str]) -> list[str]:
    return [
        f"cannot have {shown(name)}, which is no capability of a container. Known: {', '.join(known)}"
        for name in names
        if name not in known
    ]
