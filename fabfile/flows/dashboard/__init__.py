"""The dashboard: a live, read-only page of a cluster.  Only its task loads the web framework."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import serve as serve


__getattr__ = loader(__name__)
