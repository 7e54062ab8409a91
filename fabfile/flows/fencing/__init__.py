"""Fencing: set up, status, tests, and its switch."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import setup as setup
    from . import stopped as stopped
    from . import views as views


__getattr__ = loader(__name__)
