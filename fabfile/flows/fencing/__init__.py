"""Fencing: its setup, its status and its tests."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import stopped as stopped
    from . import views as views


__getattr__ = loader(__name__)
