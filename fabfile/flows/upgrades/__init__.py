"""The phases that convert what an earlier version has left in a running cluster."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import postgresql_agent as postgresql_agent


__getattr__ = loader(__name__)
