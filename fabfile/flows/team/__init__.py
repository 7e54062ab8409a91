"""Several operators of one cluster: its lock, its record, and their keys."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import discovery as discovery
    from . import lock as lock
    from . import operators as operators
    from . import turns as turns


__getattr__ = loader(__name__)
