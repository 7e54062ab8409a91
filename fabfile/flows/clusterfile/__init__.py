"""The cluster file: compare it with a cluster, apply it, and write it."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import apply as apply
    from . import compare as compare
    from . import text as text


__getattr__ = loader(__name__)
